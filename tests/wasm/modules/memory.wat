;; Grows its memory to 4 GiB in steps of 16 MiB, and traps if a step is refused.
(module
  (memory (export "memory") 0)
  (func (export "_start")
    (loop $more
      (if (i32.lt_s (memory.grow (i32.const 256)) (i32.const 0)) (then unreachable))
      (br_if $more (i32.lt_u (memory.size) (i32.const 65536))))))
