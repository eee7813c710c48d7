echo "without the phrase: $(weir object count --owned-only --search 'printer -"on fire"' -o jsonpath=.count)"
weir object count --type ticket --owned-only --group-by data.status
weir unique create ticket title --paths data.title --per cluster --ignore-case
weir object create --type ticket --data '{"title":"printer on fire"}' || echo taken
