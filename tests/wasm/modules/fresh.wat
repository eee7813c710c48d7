;; Traps if it finds the marks that an earlier run left in a global or in the memory.
(module
  (memory (export "memory") 1)
  (global $mark (mut i32) (i32.const 0))
  (func (export "_start")
    (drop (memory.grow (i32.const 1)))
    (if (i32.or (global.get $mark) (i32.or (i32.load (i32.const 0)) (i32.load (i32.const 131068)))) (then unreachable))
    (global.set $mark (i32.const 1))
    (i32.store (i32.const 0) (i32.const 1))
    (i32.store (i32.const 131068) (i32.const 1))))
