# Changes are accepted again after the maintenance.
weir object create --type note --data '{}' -o name
