#!/usr/bin/env bash
# Measures all workloads of Weir with several numbers of clients, through the leader and through all three nodes.
#
#   tests/bench/self.sh --rounds 3 --duration 4s --clients 1,16,64,256 --out /tmp/self
#   tests/bench/self.sh --workloads object-create,check --ways leader
#
# Writes runs.jsonl with a line per run, and table.md with medians. DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

rounds=3 duration=4s warmup=1s clients=1,16,64,256 out=. ways=leader,three objects=1000
workloads=object-create,object-update,object-get,check,list,query,search,mixed
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "rounds duration warmup clients out ways workloads objects" "$@"
mkdir -p "$out"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
start_weir "$binary"
export WEIR_TOKEN=$WEIR_ROOT_KEY

# leader prints the URL of the leader.
leader() {
	local id
	id=$("$binary" cluster status --server "${weir_urls[0]}" --output json | sed -n 's/.*"leader_id":"node\([123]\)".*/\1/p')
	echo "${weir_urls[id - 1]}"
}

: >"$out/runs.jsonl"
for ((round = 1; round <= rounds; round++)); do
	for workload in ${workloads//,/ }; do
		for way in ${ways//,/ }; do
			as=member
			[[ $workload == object-create ]] && as=owner
			urls=$(commas "${weir_urls[@]}")
			[[ $way == leader ]] && urls=$(leader)
			say "round $round: $workload as $as, $way"
			"$binary" bench --workload "$workload" --as "$as" --clients "$clients" --duration "$duration" --warmup "$warmup" \
				--objects "$objects" --server "$urls" --watch "$(commas "${weir_pids[@]}")" --output json |
				sed "s/^{/{\"round\":$round,\"way\":\"$way\",/" >>"$out/runs.jsonl"
		done
	done
done

# table prints the medians: calls per second, latency percentiles, and CPU time of the nodes per call.
table() {
	awk '
	function field(name,   text) {
		if (!match($0, "\"" name "\":[^,}]*")) return 0
		text = substr($0, RSTART + length(name) + 3, RLENGTH - length(name) - 3)
		gsub(/"/, "", text)
		return text
	}
	function median(kind, name,   i, j, n, v, swap) {
		n = count[kind]
		for (i = 1; i <= n; i++) v[i] = value[kind, name, i]
		for (i = 1; i <= n; i++) for (j = i + 1; j <= n; j++) if (v[j] < v[i]) { swap = v[i]; v[i] = v[j]; v[j] = swap }
		spread = v[int((n + 1) / 2)] > 0 ? 50 * (v[n] - v[1]) / v[int((n + 1) / 2)] : 0
		return n % 2 ? v[(n + 1) / 2] : (v[n / 2] + v[n / 2 + 1]) / 2
	}
	{
		kind = field("workload") " | " field("way") " | " field("clients")
		if (!count[kind]++) order[++kinds] = kind
		split("ops_per_second p50_ms p99_ms server_cpu_us generator_cpu_us errors", names, " ")
		for (i in names) value[kind, names[i], count[kind]] = field(names[i]) + 0
	}
	END {
		print "| workload | servers | clients | calls/s | p50 ms | p99 ms | nodes, µs CPU/call | generator, µs CPU/call | errors |"
		print "| --- | --- | ---: | ---: | ---: | ---: | ---: | ---: | ---: |"
		for (k = 1; k <= kinds; k++) {
			kind = order[k]
			ops = median(kind, "ops_per_second")
			printf "| %s | %.0f ±%.0f%% |", kind, ops, spread
			printf " %.2f | %.2f |", median(kind, "p50_ms"), median(kind, "p99_ms")
			printf " %.0f | %.0f | %.0f |\n", median(kind, "server_cpu_us"), median(kind, "generator_cpu_us"), median(kind, "errors")
		}
	}' "$out/runs.jsonl"
}
table | tee "$out/table.md"
