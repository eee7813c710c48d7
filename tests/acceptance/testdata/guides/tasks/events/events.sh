weir event list --type 'custom.*' -o json
