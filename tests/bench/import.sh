#!/usr/bin/env bash
# Measures weir import and weir export on three nodes with a table of 10 columns: rows per second, and the peak memory of the command. The baseline is
# object.create_many with as many such objects, the same number of calls in flight, and idempotency keys. It needs GNU time.
#
#   tests/bench/import.sh --rows 1000000 --parallel 4
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

rows=1000000 parallel=4
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "rows parallel" "$@"
batches=$(((rows + 499) / 500))
rows=$((batches * 500))

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)

awk -v rows="$rows" 'BEGIN {
	print "email,name,street,zip,city,phone,since,orders,balance,active"
	for (i = 0; i < rows; i++)
		printf "user%d@example.org,Customer %d,\"Main Street %d, floor 2\",%05d,Köln,+49221%07d,2026-03-%02d,%d,%d.%02d,%s\n",
			i, i, i % 200, i % 99999, i, i % 28 + 1, i % 50, i % 9000, i % 100, i % 2 ? "true" : "false"
}' >"$DATA/in.csv"

# measure NAME COMMAND... prints the rate and the peak memory of a command, and sets rate.
measure() {
	local name=$1 seconds kib
	shift
	env time -f '%e %M' -o "$DATA/time" "$@" >/dev/null 2>"$DATA/errors" || { cat "$DATA/errors" >&2 && return 1; }
	read -r seconds kib <"$DATA/time"
	rate=$(awk -v n="$rows" -v s="$seconds" 'BEGIN { printf "%d", n / (s > 0 ? s : 0.01) }')
	printf '%-20s %8d rows/s %5d MiB\n' "$name" "$rate" $((kib / 1024))
}

# start NAME starts an empty cluster for the commands that follow.
start() {
	start_weir "$binary" "$1"
	WEIR_SERVER=$(commas "${weir_urls[@]}") WEIR_TOKEN=$WEIR_ROOT_KEY
	export WEIR_SERVER WEIR_TOKEN
}

start import
measure "import" "$binary" import "$DATA/in.csv" --type customer --parallel "$parallel"
imported=$rate
measure "export .csv" "$binary" export "$DATA/out.csv" --type customer
measure "export .jsonl" "$binary" export "$DATA/out.jsonl" --type customer
(($(wc -l <"$DATA/out.csv") == rows + 1)) || { say "the export does not have $rows rows" && exit 1; }
kill "${weir_pids[@]}"
wait "${weir_pids[@]}" || true

start baseline
sed -n '2,501s/.*"data":\({[^}]*}\).*/{"type":"customer","data":\1}/p' "$DATA/out.jsonl" | paste -sd, | sed 's/.*/{"items":[&]}/' >"$DATA/batch.json"
for ((n = 0; n < batches; n++)); do
	((n == 0)) || echo next
	printf 'url = %s/v1/objects/bulk\nfail\noutput = /dev/null\ndata-binary = @%s\n' "${weir_urls[0]}" "$DATA/batch.json"
	printf 'header = "%s"\n' "Authorization: Bearer $WEIR_TOKEN" "Content-Type: application/json" "Idempotency-Key: baseline-of-import-$n" "Expect:"
done >"$DATA/calls"
measure "object.create_many" curl --no-progress-meter --fail-early --parallel --parallel-immediate --parallel-max "$parallel" --config "$DATA/calls"
awk -v a="$imported" -v b="$rate" 'BEGIN { printf "import / object.create_many: %.2f\n", a / b }'
