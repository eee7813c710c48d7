echo "undone: $(weir object get "$ticket" -o jsonpath=.data)"
weir agent create --name second --branch -o name
weir export tickets.csv --type ticket --with-id
sed s/Printer/Scanner/ tickets.csv > edited.csv
weir import edited.csv --by-id --branch second
(echo n; seq 3) > rows.csv
weir import rows.csv --type row --branch second
weir file put "$(weir object list --type row --branch second -o jsonpath='.items[0].id')" rows.csv --branch second
echo '{"operations":[{"op":"object.patch","input":{"id":"'$ticket'","patch":{"batch":true}}}]}' | weir batch --branch second
echo '{"jsonrpc":"2.0","id":1,"method":"tools/call","params":{"name":"update_object","arguments":{"id":"'$ticket'","patch":{"mcp":true}}}}' | weir mcp --branch second
weir export proposed.csv --type ticket --fields data.title,data.batch,data.mcp --branch second
echo "proposed: $(tail -n 1 proposed.csv)"
echo "live: $(weir object get "$ticket" -o jsonpath=.data.title) $(weir object count --type row -o jsonpath=.count)"
weir environment diff second
weir environment create --name many
(echo n; seq 450) > many.csv
weir import many.csv --type many --environment-id many
echo "promoted: $(weir environment promote many --all -o name | wc -l) $(weir object count --type many -o jsonpath=.count)"
