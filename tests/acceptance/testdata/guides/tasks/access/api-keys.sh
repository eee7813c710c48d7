weir key create "$backup" --name all --scopes 'key.create,object.*' -o jsonpath=.token > all.key
weir key create "$backup" --name get --scopes object.get --token-file all.key -o name && echo 'object.* covers object.get'
weir key create "$backup" --name read --scopes key.create,object.read -o jsonpath=.token > read.key
weir key create "$backup" --name get --scopes object.get --token-file read.key || echo 'object.read does not'
