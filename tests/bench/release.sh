#!/usr/bin/env bash
# Compares this checkout and a commit for a tenant that is alone: three nodes of each, loaded in turn. Requires jq.
#
#   tests/bench/release.sh --commit 8e3c1824 --rounds 21 --duration 2s
#   tests/bench/release.sh --workloads create,batch,import --clients 1,16,64 --items 10000
#
# The workloads get and create run for --duration with each number of --clients. The workloads batch (100 creates each) and import
# create --items objects in a round, with --parallel calls in flight. With --clusters fresh, each run gets a new cluster. That takes
# longer, but has less noise, since the other side's compactions do not fall into it. Kept clusters of one program can differ by 2%.
#
# Prints the median of the ratios of the rounds (new / old) and their quartiles, for the throughput and for the CPU time of the nodes per
# item. WEIR_BEFORE is a program to use instead of the commit. DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

commit=HEAD~1 rounds=21 duration=2s clients=16 workloads=get,create items=10000 parallel=4 clusters=kept
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "commit rounds duration clients workloads items parallel clusters" "$@"
batches=$(((items + 99) / 100))
items=$((batches * 100))
# shellcheck source=cluster.sh
source "$here/cluster.sh"

# The old program also generates the load of both sides.
old=${WEIR_BEFORE-$DATA/old.bin}
if [[ -z ${WEIR_BEFORE-} ]]; then
	mkdir "$DATA/source"
	git -C "$here/../.." archive "$commit" | tar -x -C "$DATA/source"
	go -C "$DATA/source" build -o "$old" ./cmd/weir
fi
[[ -n ${WEIR-} ]] || go -C "$here/../.." build -o "$DATA/new.bin" ./cmd/weir

declare -A servers tokens processes

# start SIDE starts a new cluster of the old or the new program.
start() {
	local binary=${WEIR-$DATA/new.bin}
	[[ $1 == new ]] || binary=$old
	start_weir "$binary" "$1"
	servers[$1]=$(commas "${weir_urls[@]}") tokens[$1]=$WEIR_ROOT_KEY processes[$1]=$(commas "${weir_pids[@]}")
}

if [[ $clusters != fresh ]]; then
	start old
	PORT=$((PORT + 30))
	start new
fi

jq -nc '{operations: [range(100) | {op: "object.create", input: {type: "note", data: {title: "Revenue", number: .}}}]}' >"$DATA/batch.json"
jq -nc --argjson items "$items" 'range($items) | {email: "user\(.)@example.org", name: "Customer \(.)", orders: (. % 50)}' >"$DATA/rows.jsonl"

# bench FLAG... prints the calls per second of one run of weir bench, and the CPU time of the nodes per call in microseconds.
bench() {
	"$old" bench --duration "$duration" --warmup 500ms --objects 200 --watch "$watched" --output json "$@" |
		jq -c '{rate: .ops_per_second, cpu: .server_cpu_us}'
}

# ticks prints the CPU time of the nodes in clock ticks.
ticks() {
	local pid
	for pid in ${watched//,/ }; do cat "/proc/$pid/stat"; done | awk '{ sum += $14 + $15 } END { print sum }'
}

# timed COMMAND... is like bench for a command that creates the items.
timed() {
	local before began
	before=$(ticks) began=$(date +%s.%N)
	"$@" >/dev/null 2>"$DATA/errors" || { cat "$DATA/errors" >&2 && return 1; }
	jq -nc "{rate: ($items / ($(date +%s.%N) - $began)), cpu: (($(ticks) - $before) * 1e6 / $(getconf CLK_TCK) / $items)}"
}

# send_batches sends the batches to the nodes in turn.
send_batches() {
	local n urls
	IFS=, read -ra urls <<<"$WEIR_SERVER"
	for ((n = 0; n < batches; n++)); do
		((n == 0)) || echo next
		printf 'url = %s/v1/batch\nfail\noutput = /dev/null\ndata-binary = @%s\n' "${urls[n % 3]}" "$DATA/batch.json"
		printf 'header = "%s"\n' "Authorization: Bearer $WEIR_TOKEN" "Content-Type: application/json" "Expect:"
	done | curl --no-progress-meter --fail-early --parallel --parallel-immediate --parallel-max "$parallel" --config -
}

# measure SIDE WORKLOAD CLIENTS prints the result of one run.
measure() {
	local watched=${processes[$1]}
	export WEIR_SERVER=${servers[$1]} WEIR_TOKEN=${tokens[$1]}
	case $2 in
	get) bench --workload object-get --as member --clients "$3" ;;
	create) bench --workload object-create --clients "$3" ;;
	batch) timed send_batches ;;
	import) timed "$old" import "$DATA/rows.jsonl" --type customer --parallel "$3" ;;
	*) say "there is no workload $2" && return 2 ;;
	esac
}

# compare WORKLOAD CLIENTS prints a row of the table.
compare() {
	local round side order
	local -A results
	for round in $(seq "$rounds"); do
		((round % 2)) && order="old new" || order="new old"
		for side in $order; do
			[[ $clusters != fresh ]] || start "$side"
			results[$side]=$(measure "$side" "$@")
			[[ $clusters != fresh ]] || { stop_weir KILL 2>/dev/null && rm -r "$DATA/$side"[123]; }
		done
		echo "{\"old\":${results[old]},\"new\":${results[new]}}"
	done >"$DATA/rounds"
	jq -sr --arg name "$1 | $2" '
		def quantile(q): sort | .[length * q | floor];
		def medians(f): "\(map(.old | f) | quantile(0.5) | round) / \(map(.new | f) | quantile(0.5) | round)";
		def ratios(f): map((.new | f) / (.old | f) * 1000 | round / 1000) | "\(quantile(0.5)) (\(quantile(0.25)) to \(quantile(0.75)))";
		"| \($name) | \(medians(.rate)) | \(ratios(.rate)) | \(medians(.cpu)) | \(ratios(.cpu)) |"' "$DATA/rounds"
}

echo "| workload | clients | items/s, old / new | ratio | nodes, µs CPU/item, old / new | ratio |"
echo "| --- | ---: | ---: | ---: | ---: | ---: |"
for workload in ${workloads//,/ }; do
	[[ $workload == batch || $workload == import ]] && counts=$parallel || counts=$clients
	for count in ${counts//,/ }; do compare "$workload" "$count"; done
done
