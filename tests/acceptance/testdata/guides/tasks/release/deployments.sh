cat index.html
weir deployment create web -o name
await deployment.created weir notification list --token-file ann.key -o json
echo '{"number":3,"objects":[{"data":{"html":"late"}}]}' | ./deploy.sh || echo "status $?"
cat site/current/index.html
secret=$(head -c 18 /dev/urandom | base64)
echo "$secret" > value.txt
weir secret create --name upload --value @value.txt -o name
weir target update web --config "{\"password\":\"$secret\"}" || echo refused
curl -s 127.0.0.1:8420/metrics | grep deployments
