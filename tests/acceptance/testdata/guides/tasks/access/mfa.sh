# totp prints the current code of an authenticator app for a secret in base32 (RFC 6238).
totp() {
	local key counter mac
	key=$(printf %s "$1" | base32 -d | od -An -v -tx1 | tr -d ' \n')
	counter=$(printf %016x $(($(date +%s) / 30)) | sed 's/../\\x&/g')
	mac=$(printf "$counter" | openssl dgst -sha1 -mac HMAC -macopt "hexkey:$key" -r)
	printf '%06d\n' $(((0x${mac:0x${mac:39:1} * 2:8} & 0x7fffffff) % 1000000))
}
totp "$(jq -r .secret factor.json)" | weir mfa confirm "$(jq -r .id factor.json)" --code - --token-file ann.token -o json > codes.json
echo "$(jq '.recovery_codes | length' codes.json) recovery codes"
weir auth login --identifier ann@example.com --password @password.txt -o json | tee challenge.json
jq -r '.recovery_codes[0]' codes.json | weir mfa verify "$(jq -r .challenge_id challenge.json)" --type recovery --code - -o jsonpath=.access_token > ann.token
echo "recovered: $(weir auth me --token-file ann.token -o jsonpath=.email)"
weir session revoke-of Bob
weir mfa remove-of Ann
echo "password alone: $(weir auth login --identifier ann@example.com --password @password.txt -o jsonpath=.access_token)"
