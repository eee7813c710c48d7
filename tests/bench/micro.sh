#!/bin/sh
# Runs the micro-benchmarks (codec, table, entry, row cache, decision, audit trail, apply and floods of partners) and compares
# the results with earlier ones.
#
#   tests/bench/micro.sh -keep     save the results in bin/micro.txt
#   tests/bench/micro.sh           compare with the saved results, if there are any
#
# COUNT is the number of runs of each benchmark (default 6). Use an idle machine; otherwise compare only allocations
# and cpu-ns.
set -eu
cd "$(dirname "$0")/../.."
kept=bin/micro.txt
new=$(mktemp)
trap 'rm -f "$new"' EXIT INT TERM

bench() { # packages, then the pattern
	go test -run '^$' -bench "$2" -count "${COUNT:-6}" -benchtime "${TIME:-0.3s}" -benchmem "./$1" | tee -a "$new"
}
bench core/state 'Codec|Table'
bench core/objects 'Version|Answer'
bench core/canon 'Canonical|Record'
bench fsm/entry Entry
bench storage/rowcache Find
bench core/access 'Decide/of_1000$'
bench core/audit 'Append|VerifyStored'
bench tests/catalog 'Apply|ObjectCreate|ObjectGet'
bench federation/protocol Flood

if [ "${1:-}" = -keep ] || [ ! -e "$kept" ]; then
	mkdir -p "$(dirname "$kept")"
	cp "$new" "$kept"
	go tool -modfile=internal/tools/go.mod benchstat "$kept"
else
	go tool -modfile=internal/tools/go.mod benchstat "$kept" "$new"
fi
