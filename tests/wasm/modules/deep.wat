;; Calls itself until the stack is full.
(module
  (func $deeper (export "_start") (call $deeper)))
