;; Grows a table by 100 million entries, and traps if that is refused.
(module
  (table $table 1 funcref)
  (func (export "_start")
    (if (i32.lt_s (table.grow $table (ref.null func) (i32.const 100000000)) (i32.const 0)) (then unreachable))))
