# The guide revokes the invitation that it sends, which can drop the message.
weir invitation create acme --identifier erin@example.com --role viewer --send --act-as Ann -o name
await 'To: erin@example.com' grep -rsh --include '*.eml' '^To:' data/mail
weir auth forgot-password --email bob@example.com
await 'To: bob@example.com' grep -rsh --include '*.eml' '^To:' data/mail
printf 'Correct-Horse-7' > password.txt
grep -hoE '^[A-Za-z0-9_-]{86}' $(grep -l '^To: bob@' data/mail/*.eml) | weir auth reset-password --token - --password @password.txt
echo "Bob logs in: $(weir auth login --identifier bob@example.com --password @password.txt -o jsonpath=.session_id)"
