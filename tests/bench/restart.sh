#!/usr/bin/env bash
# Creates objects, and measures the time until a follower is ready: first after SIGKILL, and then as a replacement with
# an empty data directory. It fails if the node is ready without a vote, or without the last write.
#
#   tests/bench/restart.sh --creates 100000
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

creates=100000
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "creates" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
start_weir "$binary"
export WEIR_TOKEN=$WEIR_ROOT_KEY

status() { "$binary" cluster status --server "$1" --output json; }

created=0
while ((created < creates)); do
	more=$("$binary" bench --workload object-create --server "$(commas "${weir_urls[@]}")" --clients 64 \
		--warmup 0s --duration 2s --output json | jq .operations)
	created=$((created + more))
done

leader=$(status "${weir_urls[0]}" | jq -r .leader_id)
leader=${leader#node}
follower=$((leader % 3 + 1))
revision=$(status "${weir_urls[leader - 1]}" | jq .revision)

kill_follower() {
	kill -KILL "${weir_pids[follower - 1]}"
	wait "${weir_pids[follower - 1]}" 2>/dev/null || true
}

# measure WHAT starts the follower, and prints the time until it is ready.
measure() {
	local begin=${EPOCHREALTIME//[.,]/} url=${weir_urls[follower - 1]}
	start_weir_node "$binary" weir "$follower"
	await "weir$follower" "${weir_pids[follower - 1]}" get "$url/readyz"
	echo "$1, $created objects: ready after $(((${EPOCHREALTIME//[.,]/} - begin) / 1000)) ms"

	status "$url" | jq -e --arg id "node$follower" --argjson revision "$revision" \
		'.nodes[] | select(.id == $id) | .role != "learner" and .revision >= $revision' >/dev/null || {
		say "the node is ready without a vote, or without revision $revision"
		exit 1
	}
}

kill_follower
measure "restart after SIGKILL"

kill_follower
"$binary" cluster remove "node$follower" --yes --server "${weir_urls[leader - 1]}" >/dev/null
rm -rf -- "$DATA/weir$follower/data"
measure "replacement"
