cat checkpoint.txt
# A rejected read is recorded shortly after its response.
await denied weir audit entries --target-id "$record" --columns actor_name,outcome
