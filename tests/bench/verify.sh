#!/bin/bash
# Compares the CPU time of verifying a backup with that of restoring it.
#
#   tests/bench/verify.sh [objects] [port]      150000 objects, on 8490 and the next two ports, when left out
#
# Each call creates one object. With SEALED=1 the cluster seals content. With SHARED=1 the objects belong to an
# organization and are shared into ten scopes, and every fifth one has four versions.
# WORK is the directory for data (default: a temporary one); a backup in it is used again. WEIR is a binary to use
# instead of building one, and ROUNDS the number of measurements (default 3).
set -euo pipefail
objects=${1:-150000} port=${2:-8490}
cd "$(dirname "$0")/../.."
work=${WORK:-$(mktemp -d)}
mkdir -p "$work"
url=http://127.0.0.1:$port
node= token=

stop() {
	[ -z "$node" ] || { kill "$node" && wait "$node"; } || true
	node=
}
trap 'stop; [ -n "${WORK:-}" ] || rm -rf "$work"' EXIT
[ -n "${WEIR:-}" ] || { WEIR=$work/weir; go build -o "$WEIR" ./cmd/weir; }

start() {
	head -c 32 /dev/urandom | base64 >"$work/cluster.key"
	"$WEIR" serve --node-id n1 --data "$work/data" --bootstrap-expect 1 --cluster-key-file "$work/cluster.key" \
		--listen "127.0.0.1:$port" --cluster-listen "127.0.0.1:$((port + 1))" --gossip-listen "127.0.0.1:$((port + 2))" \
		--min-free-share 0 --shutdown-delay 0s >"$work/log" 2>&1 &
	node=$!

	for _ in $(seq 300); do
		curl -sf --max-time 1 "$url/readyz" >/dev/null && [ -s "$work/data/root.key" ] && break
		sleep 0.2
	done

	# The token is passed in a file, because other users can see arguments.
	printf 'header = "Authorization: Bearer %s"\n' "$(cat "$work/data/root.key")" >"$work/auth"
}

weir() { WEIR_TOKEN=${token:-$(cat "$work/data/root.key")} "$WEIR" "$@" --server "$url"; }

# send calls each path of its input with one body, and prints the replies.
send() { # method, body
	sed "s|.*|url = \"$url&\"|" | curl --silent --show-error --no-progress-meter --fail --parallel --parallel-max 64 \
		--config "$work/auth" --config - --request "$1" --header 'Content-Type: application/json' --data-binary "$2"
}

create() { # count, further members of the input
	seq "$1" | sed 's|.*|/v1/objects|' | send POST "{\"type\":\"note\",\"data\":$data$2}"
}

fill_shared() {
	local token=
	user=$(weir principal create --kind user --output 'jsonpath={.id}')
	token=$(weir key create "$user" --name bench --output 'jsonpath={.token}')
	org=$(weir org create --name Bench --slug bench --owns-objects --output name)
	printf 'header = "Authorization: Bearer %s"\nheader = "Weir-Org: %s"\n' "$token" "$org" >"$work/auth"

	for n in $(seq 10); do
		scope=$(weir scope create --name "Team $n" --parent-id "$org" --output name)
		create $((objects / 10)) ",\"scope_id\":\"$scope\""
	done | grep -o '"id":"obj_[0-9a-f]*' | sed 's|.*"|/v1/objects/|' | awk 'NR % 5 == 0' >"$work/updated"

	for n in 2 3 4; do
		send PATCH "{\"data\":{\"edit\":$n}}" <"$work/updated" >/dev/null
	done
}

if [ ! -d "$work/backup" ]; then
	data="{\"text\":\"$(head -c 180 /dev/urandom | base64 | tr -d '\n')\"}"
	start
	[ -z "${SEALED:-}" ] || weir cluster configure --seal-content --keyring-copied >/dev/null
	if [ -n "${SHARED:-}" ]; then fill_shared; else create "$objects" "" >/dev/null; fi
	weir backup create "$work/backup" >/dev/null
	stop
fi

# cpu prints the CPU seconds of weir backup with some arguments.
cpu() {
	local TIMEFORMAT='%U %S'
	{ time "$WEIR" backup "$@" "$work/backup" --keyring "$work/data/keyring" >"$work/output" 2>&1; } 2>"$work/time" ||
		{ cat "$work/output" >&2; return 1; }
	awk '{ print $1 + $2 }' "$work/time"
}

printf 'restore\tverify\tratio\n'
for _ in $(seq "${ROUNDS:-3}"); do
	rm -rf "$work/restored"
	restore=$(cpu restore --data "$work/restored" --node-id n1)
	verify=$(cpu verify --scratch "$work")
	awk -v r="$restore" -v v="$verify" 'BEGIN { printf "%.2f\t%.2f\t%.1f\n", r, v, v / r }'
done
rm -rf "$work/restored"
