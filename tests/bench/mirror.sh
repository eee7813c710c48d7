#!/usr/bin/env bash
# Measures weir mirror with three nodes and one PostgreSQL server: the first copy, a comparison that finds no change, and
# the time from a patch to its row. It needs GNU time, and the Debian package postgresql.
#
#   tests/bench/mirror.sh --rows 100000 --patches 50
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

rows=100000 patches=50
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "rows patches" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
find_postgres || { say "PostgreSQL is missing; install the Debian package postgresql" && exit 1; }

postgres_urls=() postgres_pids=()
run_postgres "$DATA/postgres" $((PORT + 84)) ""
start_weir "$binary" mirror
WEIR_SERVER=$(commas "${weir_urls[@]}") WEIR_TOKEN=$WEIR_ROOT_KEY
export WEIR_SERVER WEIR_TOKEN

awk -v rows="$rows" 'BEGIN {
	print "email,name,since,orders,balance"
	for (i = 0; i < rows; i++)
		printf "user%d@example.org,Customer %d,2026-03-%02d,%d,%d.25\n", i, i, i % 28 + 1, i % 50, i % 9000
}' >"$DATA/in.csv"
"$binary" import "$DATA/in.csv" --type customer >/dev/null
"$binary" contract set customer --schema '{"properties":{"email":{"type":"string"},"name":{"type":"string"},
	"since":{"type":"string","format":"date"},"orders":{"type":"integer"},"balance":{"type":"number"}}}' >/dev/null

mirror=("$binary" mirror --to "${postgres_urls[0]}" --type customer)
for run in "first copy" comparison; do
	env time -f "$run: %e s, %U + %S s of CPU time, %M KiB" "${mirror[@]}"
done

# A new mirror compares all rows, so the first patches arrive during a comparison.
"${mirror[@]}" --follow >/dev/null &
pids+=($!)
sql() { psql -XwAt "${postgres_urls[0]}" -c "$1"; }
id=$(sql "SELECT min(id) FROM customer")
for ((n = 1; n <= patches; n++)); do
	"$binary" object patch "$id" --patch "{\"orders\":-$n}" -o name >/dev/null 2>&1
	sql "DO \$\$ BEGIN
		WHILE NOT EXISTS (SELECT FROM customer WHERE id = '$id' AND orders = -$n) LOOP PERFORM pg_sleep(0.005); END LOOP;
	END \$\$; SELECT round(1000 * extract(epoch FROM clock_timestamp() - updated_at)) FROM customer WHERE id = '$id'" | tail -1
done | sort -n | awk '{ ms[NR] = $1 }
	END { printf "from a patch to its row: median %d ms, at most %d ms\n", ms[int((NR + 1) / 2)], ms[NR] }'
