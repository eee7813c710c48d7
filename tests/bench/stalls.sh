#!/usr/bin/env bash
# Creates objects without a pause, and reports throughput and latency of each window of 5 seconds: flushes, compactions and other work in
# the background must not be noticeable.
#
#   tests/bench/stalls.sh --creates 300000 --clients 64
#
# The last line compares the slowest window with the median. DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

creates=300000 clients=64
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "creates clients" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
start_weir "$binary"
export WEIR_TOKEN=$WEIR_ROOT_KEY

# bench WARMUP DURATION prints the result of one run as a line of JSON.
bench() {
	"$binary" bench --workload object-create --server "$(commas "${weir_urls[@]}")" --clients "$clients" --warmup "$1" --duration "$2" \
		--watch "$(commas "${weir_pids[@]}")" --output json
}

bench 2s 1s >/dev/null
done=0
while ((done < creates)); do
	bench 0s 5s >>"$DATA/windows"
	done=$(jq -s 'map(.operations) | add' "$DATA/windows")
	tail -n 1 "$DATA/windows" | jq -r --argjson done "$done" '"\($done) creates: \(.ops_per_second | floor)/s, p99 \(.p99_ms) ms, \(.server_cpu_us | floor) us of CPU each"'
done
jq -rs '(map(.ops_per_second) | sort) as $r | "slowest window \($r[0] / $r[length / 2 | floor] * 100 | floor) % of the median; greatest p99 \(map(.p99_ms) | max) ms"' "$DATA/windows"
