;; Never ends its start function, which runs when an instance is created.
(module
  (func $loop (loop $again (br $again)))
  (start $loop)
  (func (export "_start")))
