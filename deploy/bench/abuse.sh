#!/usr/bin/env bash
# Lets a self-registered user try to fill the disks of three nodes with default limits, while another tenant creates and reads objects.
# It prints the growth of the state and the latency of that tenant, and takes a minute longer than --seconds.
#
#   deploy/bench/abuse.sh --seconds 600
#   deploy/bench/abuse.sh --loads all --seconds 20
#   WEIR_BEFORE=/tmp/old/weir deploy/bench/abuse.sh --loads deployments,large-16 --nodes 1
#
# With --loads, it prints a table instead: the creates of the other tenant, 50 a second, alone and beside each load. Their latency counts
# from the planned start, and those without a response 2 s after the end have failed. Each load gets a new cluster. It requires jq.
#
#   large-N       a user without a write budget creates objects of 250 kB on N connections; all has 1, 16 and 64
#   deployments   a self-registered user sends 40 batches at once, each with 99 deployments of 500 objects with 20 gates
#   rollbacks     likewise, with 99 dry runs of a rollback of 500 objects
#   promotions    likewise, with 99 dry runs of a promotion of 200 objects
#
# The last item of each batch fails; a batch that gets that far counts as completed. The greedy tenant honours Retry-After.
#
# --nodes is 1 or 3. The program WEIR_BEFORE, if set, founds the cluster, which then keeps its feature level.
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

seconds='' loads='' nodes=3
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "seconds loads nodes" "$@"
[[ $loads != all ]] || loads=large-1,large-16,large-64,deployments,rollbacks,promotions
[[ $nodes == [13] ]] || { echo "--nodes must be 1 or 3" >&2 && exit 2; }

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
(cd "$here" && go build -o "$DATA/abuse" ./abuse)
export WEIR_OUTBOUND_ALLOW=127.0.0.1/32 WEIR_DEV_EXPOSE_TOKENS=true WEIR_SHUTDOWN_DELAY=0
weir_nodes=$nodes

# start starts a new cluster.
start() {
	start_weir "${WEIR_BEFORE-$binary}"
	export WEIR_TOKEN=$WEIR_ROOT_KEY
	if [[ -n ${WEIR_BEFORE-} ]]; then
		stop_weir TERM
		run_weir "$binary"
	fi
}

# count_ended prints the number of nodes that have ended, and reports their last messages.
count_ended() {
	local n ended=0
	for n in $(seq "$nodes"); do
		if ! kill -0 "${weir_pids[n - 1]}" 2>/dev/null; then
			ended=$((ended + 1))
			tail -n 2 "$DATA/weir$n/log" >&2
		fi
	done
	echo "$ended"
}

if [[ -z $loads ]]; then
	start
	"$DATA/abuse" -duration "${seconds:-600}s" -data "$DATA/weir1/data" "${weir_urls[@]}"
	exit
fi

echo "| load | nodes | level | alone: p50 / p99 / slowest ms | failed | beside: p50 / p99 / slowest ms | failed | p50 ratio | p99 ratio" \
	"| greedy: completed | 422 | 429 | other | nodes ended |"
echo "| --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: | ---: |"
for load in ${loads//,/ }; do
	start
	level=$("$binary" cluster status --server "${weir_urls[0]}" --output json | jq .level)
	cells=$("$DATA/abuse" -load "$load" -duration "${seconds:-20}s" "${weir_urls[@]}")
	echo "| $load | $nodes | $level | $cells | $(count_ended) |"
	stop_weir KILL
	rm -r "$DATA"/weir[123]
done
