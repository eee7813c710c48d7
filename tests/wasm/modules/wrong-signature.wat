;; Is invalid: it imports a function of WASI with other parameters.
(module
  (import "wasi_snapshot_preview1" "fd_write" (func))
  (func (export "_start")))
