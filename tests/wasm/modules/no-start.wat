;; Is invalid: it is not a command.
(module
  (func (export "main")))
