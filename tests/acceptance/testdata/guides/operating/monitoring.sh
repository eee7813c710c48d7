# A busy machine can make the node report a slow disk for a while.
await '{"status":"ok"}' curl -s http://127.0.0.1:8420/readyz
await 'leader  alive' weir cluster status
