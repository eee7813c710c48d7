#!/usr/bin/env bash
# Compares creates and gets of this checkout and of a commit: three nodes of each, loaded in turn. Requires jq.
#
#   deploy/bench/release.sh --commit 8e3c1824 --rounds 21 --duration 2s
#
# Prints the median of the ratios of the rounds, and their quartiles. DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

commit=HEAD~1 rounds=21 duration=2s clients=16
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "commit rounds duration clients" "$@"
# shellcheck source=cluster.sh
source "$here/cluster.sh"

mkdir "$DATA/source"
git -C "$here/../.." archive "$commit" | tar -x -C "$DATA/source"
go -C "$DATA/source" build -o "$DATA/old.bin" ./cmd/weir
[[ -n ${WEIR-} ]] || go -C "$here/../.." build -o "$DATA/new.bin" ./cmd/weir

declare -A servers tokens
for side in old new; do
	[[ $side == old ]] && binary=$DATA/old.bin || binary=${WEIR-$DATA/new.bin}
	start_weir "$binary" "$side"
	servers[$side]=$(commas "${weir_urls[@]}") tokens[$side]=$WEIR_ROOT_KEY PORT=$((PORT + 30))
done

# rate SIDE FLAG... prints the calls per second of one run. The load generator is the same for both sides.
rate() {
	WEIR_TOKEN=${tokens[$1]} "$DATA/old.bin" bench --server "${servers[$1]}" --clients "$clients" --duration "$duration" --warmup 500ms \
		--objects 200 --output json "${@:2}" | jq .ops_per_second
}

for workload in "object-get --as member" "object-create"; do
	for round in $(seq "$rounds"); do
		((round % 2)) && order="old new" || order="new old"
		declare -A rates
		for side in $order; do
			# shellcheck disable=SC2086 # several words
			rates[$side]=$(rate "$side" --workload $workload)
		done
		jq -n "${rates[new]} / ${rates[old]}"
	done | jq -sr --arg name "$workload" 'sort | map(. * 1000 | round / 1000) |
		"\($name): \(.[length / 2 | floor]) (\(.[length / 4 | floor]) to \(.[length * 3 / 4 | floor]))"'
done
