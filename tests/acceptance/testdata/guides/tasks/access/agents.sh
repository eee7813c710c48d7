echo "notes: $(weir object list --type note -o name | wc -l)"
weir object list --token-file agent.key || echo "revoked: $?"
