# A key with a space and non-ASCII letters works in a download and in a link.
weir file get $doc 'Größe 1.txt' --to -
curl -sS "$(weir file link $doc --key 'Größe 1.txt' -o jsonpath=.url)"
