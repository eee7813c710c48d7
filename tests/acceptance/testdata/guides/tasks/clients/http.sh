echo "invoices: $(api 'objects/count?type=invoice' | jq .count)"
# Each order that the reference names is accepted in both directions.
sorts() {
	local list=$1 order
	for order in "${@:2}"; do
		api "$list?order=$order" | jq -e 'has("status") | not' > /dev/null
		api "$list?order=-$order" | jq -e 'has("status") | not' > /dev/null
		echo "$order"
	done
}
sorts objects id type owner_id version created_at updated_at created_by data.customer.name 'lower(data.title)'
sorts "objects/$id/versions" version
sorts scopes created_at name
sorts principals id
sorts events sequence timestamp
sorts audit/entries sequence timestamp
sorts "temporal/object/$id/history" sequence
sorts audit/checkpoints size
