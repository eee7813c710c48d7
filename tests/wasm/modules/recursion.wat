;; Makes 2^60 calls without a loop, so only the end of its process stops it.
(module
  (func $twice (param $depth i32)
    (if (local.get $depth)
      (then
        (call $twice (i32.sub (local.get $depth) (i32.const 1)))
        (call $twice (i32.sub (local.get $depth) (i32.const 1))))))
  (func (export "_start") (call $twice (i32.const 60))))
