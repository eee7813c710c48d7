;; Is invalid: it imports a global.
(module
  (import "env" "base" (global i32))
  (func (export "_start")))
