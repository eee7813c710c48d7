await '"object.updated","status":"delivered"' weir webhook deliveries notes -o json
last=$(weir webhook test notes -o jsonpath=.event_id)
await "$last"'","event_type":"webhook.test","status":"delivered"' weir webhook deliveries notes -o json
