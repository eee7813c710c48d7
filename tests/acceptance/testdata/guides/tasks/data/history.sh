weir object patch "$plan" --patch '{"budget":1}'
entry=$(weir audit entries --target-id "$plan" --entity object --action update --order -sequence --limit 1 -o name)
weir object patch "$plan" --patch '{"budget":2}'
weir rollback create --entry-id "$entry" || echo conflict
weir rollback create --entry-id "$entry" --mode overwrite
weir object get "$plan" -o jsonpath=.data
