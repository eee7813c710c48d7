weir event tail --type 'object.*' --since 1h > followed &
await object.updated cat followed > /dev/null
echo followed:
cat followed
