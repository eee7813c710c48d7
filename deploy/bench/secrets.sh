#!/usr/bin/env bash
# Measures secrets on three nodes: creates of objects with and without secrets to look for, resolves with their audit entries, and the start of a
# node and a change of the leader with and without references. It fails if a call fails, or if a resolve has no entry.
#
#   deploy/bench/secrets.sh --seconds 10 --rounds 3 --secrets 10000 --references 1000000
#
# --short gives the other cluster as many secrets that are too short to be looked for, to tell the cost of the scan from the cost of a larger store.
# --references 0 omits the last part. --settle is the time in seconds for the leak scan after new secrets. DATA and WEIR are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

seconds=10 rounds=3 secrets=10000 references=100000 settle=90 short=0
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "seconds rounds secrets references settle short" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
(cd "$here" && go build -o "$DATA/secrets" ./secrets)
"$DATA/secrets" -weir "$binary" -dir "$DATA" -duration "${seconds}s" -settle "${settle}s" -rounds "$rounds" -secrets "$secrets" -references "$references" -short "$short"
