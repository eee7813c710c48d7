#!/bin/sh
# Measures the memory and latencies of one node with many objects.
#
#   tests/bench/sizes.sh [objects] [port]      1000000 objects, on 8490, when left out
#
# Each call creates 500 objects. The output is a table separated by tabs: number of objects, metric, value.
# WORK is the directory for data (default: a temporary one), WEIR a binary to use
# instead of building one, and FIRST the number of objects at the first measurement (default 10000), which
# then grows tenfold. IDLE is the number of seconds before the memory of the idle node is measured.
set -eu
objects=${1:-1000000} port=${2:-8490}
cd "$(dirname "$0")/../.."
work=${WORK:-$(mktemp -d)}
mkdir -p "$work"
url=http://127.0.0.1:$port

[ -n "${WEIR:-}" ] || { WEIR=$work/weir; go build -o "$WEIR" ./cmd/weir; }
"$WEIR" dev --data "$work/data" --listen "127.0.0.1:$port" --min-free-share 0 --min-free-bytes 2GiB >"$work/log" 2>&1 &
node=$!
trap 'kill "$node" 2>/dev/null || true; wait "$node" || true; [ -n "${WORK:-}" ] || rm -rf "$work"' EXIT INT TERM
for _ in $(seq 300); do
	curl -sf --max-time 1 "$url/readyz" >/dev/null && break
	sleep 0.2
done

# The token is passed in files, because other users can see arguments.
printf 'header = "Authorization: Bearer %s"\n' "$(cat "$work/data/root.key")" >"$work/auth"
text=$(printf '%0240d' 0)
{
	printf '{"items":[{"type":"note","data":{"text":"%s"}}' "$text"
	for _ in $(seq 499); do printf ',{"type":"note","data":{"text":"%s"}}' "$text"; done
	printf ']}'
} >"$work/items"

row() { printf '%s\t%s\t%s\n' "$1" "$2" "$3"; }
kib() { awk -v name="$1:" '$1 == name { print $2 }' "/proc/$node/status"; }
ticks() { awk '{ print $14 + $15 }' "/proc/$node/stat"; }
memory() { # after how many objects, when
	row "$1" "anonymous MiB, $2" $(($(kib RssAnon) / 1024))
	row "$1" "files MiB, $2" $(($(kib RssFile) / 1024))
}

# fill creates objects, and prints the CPU time of the node per object.
fill() {
	calls=$((($2 - $1) / 500)) before=$(ticks)
	for _ in $(seq "$calls"); do printf 'url = "%s/v1/objects/bulk"\noutput = "/dev/null"\n' "$url"; done >"$work/urls"
	curl --silent --no-progress-meter --show-error --fail --parallel --parallel-max 2 --config "$work/auth" --config "$work/urls" \
		--header 'Content-Type: application/json' --data-binary "@$work/items"
	row "$2" "cpu us for each object created" $((($(ticks) - before) * 10000 / (calls * 500)))
}

# pages lists 100 objects repeatedly, and prints the median time in ms.
pages() {
	for _ in $(seq 101); do printf 'url = "%s/v1/objects?limit=100%s"\noutput = "/dev/null"\n' "$url" "$1"; done >"$work/urls"
	curl --silent --show-error --fail --config "$work/auth" --config "$work/urls" --write-out '%{time_starttransfer}\n' |
		sort -n | awk '{ t[NR] = $1 } END { printf "%.2f\n", t[int((NR + 1) / 2)] * 1000 }'
}

# bench prints the calls per second of a workload of weir bench, and the CPU time of the node per call.
bench() { # after how many objects, workload
	line=$(WEIR_TOKEN=$(cat "$work/data/root.key") "$WEIR" bench --server "$url" --workload "$2" --clients 16 --duration 5s --output json)
	row "$1" "$2, calls/s at 16 clients" "$(printf '%s' "$line" | sed 's/.*"ops_per_second":\([0-9.]*\).*/\1/')"
	row "$1" "$2, p50 ms" "$(printf '%s' "$line" | sed 's/.*"p50_ms":\([0-9.]*\).*/\1/')"
}

have=0 size=${FIRST:-10000}
while [ "$size" -le "$objects" ]; do
	fill "$have" "$size"
	have=$size
	row "$size" "disk, bytes for each object" $(($(du -sk "$work/data" | cut -f1) * 1024 / size))
	memory "$size" "under load"
	for workload in object-create object-get check; do bench "$size" "$workload"; done
	row "$size" "page of 100, first, ms" "$(pages "")"
	row "$size" "page of 100, newest first, ms" "$(pages "&order=-created_at")"
	memory "$size" "after calls"
	sleep "${IDLE:-220}"
	memory "$size" "idle"
	size=$((size * 10))
done
