echo "notes: $(weir object list --type note -o name | wc -l)"
echo "restored: $(tail -n +2 restored.csv | sort | tr -d '\r' | tr '\n' ' ')"
echo "prices: $(weir object count --type price --environment-id prices -o jsonpath=.count) $(weir object count --type price -o jsonpath=.count)"
weir object create --type memo --data '{}' --share Team
(echo n; seq 600) > many.csv
weir import many.csv --type row --environment-id prices
weir environment restore prices --snapshot imported > /dev/null
echo "rows: $(weir object count --type row --environment-id prices -o jsonpath=.count)"
