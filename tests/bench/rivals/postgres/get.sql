-- \gset fails unless there is exactly one row.
\set n random(1, :things)
SELECT * FROM objects WHERE id = :n \gset object_
