# A second copy is resumed and the first restarted: the partner, which does not know their keys, must refuse no further
# connection. Then another plain restore also resumes the connector and sends a change, which the original must replace.
refused() { curl -sf 127.0.0.1:8430/metrics | sed -n /^weir_federation_refused/p; }
updates() { grep object.updated $1 | cut -d' ' -f3 | sort -u | wc -l; }
before=$(refused)
weir backup restore backups --data second --node-id s1 --keyring Acme/keyring --as-copy
serve second
staging cluster resume
staging object update $invoice --data '{"total":997}' -o name
kill $node; wait $node
serve staging
staging connector doctor Beta || true
staging object update $invoice --data '{"total":998}' -o name
await 2 updates tests.log
after=$(refused)
[ "$before" = "$after" ]
kill $node; wait $node
until [ $(updates production.log) -ge 2 ]; do sleep 0.2; done
echo "updates: $(updates production.log)"

weir backup restore backups --data again --node-id s1 --keyring Acme/keyring
serve again
staging cluster resume
staging connector resume Beta
staging object update $invoice --data '{"total":777}' -o name
await '"total":777' beta object get $imported
kill $node; wait $node
acme connector identity -o json > identity.json
beta connector repin Acme identity.json --words "$(acme connector identity -o jsonpath=.words)"
acme connector reclaim Beta
await '"total":3' beta object get $imported
await 'verdict  healthy' acme connector doctor Beta
