# The view that the guide builds in the console.
view=(--type ticket --filter "data.status = 'open' AND data.priority = 'urgent'")
weir object list "${view[@]}" --order data.due -o jsonpath='{range .items[*]}{.data.title}{";"}{end}'
weir object count "${view[@]}" --sum data.hours -o json | tr -d ' \n'
