;; Is invalid: it imports a function that WASI does not have.
(module
  (import "env" "system" (func))
  (func (export "_start")))
