#!/usr/bin/env bash
# Measures events on three nodes: the delay until a receiver and a stream get them, losses, the rate after a pause, and the throughput of
# creates with and without webhooks, in turn. It takes about two minutes, and fails if an event is missing.
#
#   deploy/bench/webhooks.sh --seconds 5 --rounds 3
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

seconds=5 rounds=3
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "seconds rounds" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
(cd "$here" && go build -o "$DATA/webhooks" ./webhooks)
export WEIR_OUTBOUND_ALLOW=127.0.0.1/32
start_weir "$binary"
WEIR_TOKEN=$WEIR_ROOT_KEY "$DATA/webhooks" -duration "${seconds}s" -rounds "$rounds" "${weir_urls[@]}"
