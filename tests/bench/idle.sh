#!/usr/bin/env bash
# Reports the CPU time, memory and new log entries of three idle nodes with a few objects. --streams keeps that many event streams open,
# spread over the nodes.
#
#   tests/bench/idle.sh --seconds 60 --streams 1000
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

seconds=60 streams=0
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "seconds streams" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
start_weir "$binary"
export WEIR_TOKEN=$WEIR_ROOT_KEY
"$binary" bench --server "${weir_urls[0]}" --clients 4 --warmup 0s --duration 1s >/dev/null

# The shell holds the connections without reading them: their buffers have room for hours of heartbeats.
((streams == 0)) || ulimit -n $((streams + 1024))
for ((i = 0; i < streams; i++)); do
	if ((i % 20 == 0)); then
		"$binary" principal create --server "${weir_urls[0]}" --id "reader$i" --kind user --output json >/dev/null
		token=$("$binary" key create --server "${weir_urls[0]}" "reader$i" --name idle --output 'jsonpath={.token}')
	fi
	exec {connection}<>"/dev/tcp/127.0.0.1/${weir_urls[i % 3]##*:}"
	printf 'GET /v1/events/stream HTTP/1.1\r\nHost: weir\r\nAuthorization: Bearer %s\r\n\r\n' "$token" >&"$connection"
	read -r status <&"$connection"
	[[ $status == *" 200 "* ]] || { say "failed to open stream $i: $status" && exit 1; }
done
# Sign the checkpoint that these changes would cause later.
"$binary" audit checkpoint --server "${weir_urls[0]}" >/dev/null
sleep 10 # work that was postponed while the cluster was busy

# ticks PID prints the CPU time of a process in clock ticks.
ticks() { sed 's/.*) //' "/proc/$1/stat" | awk '{print $12 + $13}'; }

# metric NODE NAME prints the value of a metric.
metric() { curl -fsS "${weir_urls[$1]}/metrics" | awk -v name="$2" '$1 == name {v = $2} END {printf "%d", v}'; }

index=$(metric 0 raft_commit_index)
before=()
for pid in "${weir_pids[@]}"; do before+=("$(ticks "$pid")"); done
sleep "$seconds"
for n in 0 1 2; do
	pid=${weir_pids[n]}
	awk -v n=$((n + 1)) -v t=$(($(ticks "$pid") - before[n])) -v hz="$(getconf CLK_TCK)" -v s="$seconds" \
		-v kb="$(awk '/RssAnon/ {print $2}' "/proc/$pid/status")" \
		'BEGIN {printf "node %d: %.2f %% of a core, %d MiB of anonymous memory\n", n, 100 * t / hz / s, kb / 1024}'
done
open=0
for n in 0 1 2; do open=$((open + $(metric "$n" 'http_server_inflight_requests{route="/v1/events/stream"}'))); done
echo "$(($(metric 0 raft_commit_index) - index)) new log entries, $open open streams"
