#!/usr/bin/env bash
# Lets a self-registered user try to fill the disks of three nodes with default limits, while another tenant creates and reads objects.
# It prints the growth of the state and the latency of that tenant, and takes a minute longer than --seconds.
#
#   deploy/bench/abuse.sh --seconds 600
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

seconds=600
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "seconds" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
(cd "$here" && go build -o "$DATA/abuse" ./abuse)
export WEIR_OUTBOUND_ALLOW=127.0.0.1/32 WEIR_DEV_EXPOSE_TOKENS=true
start_weir "$binary"
WEIR_TOKEN=$WEIR_ROOT_KEY "$DATA/abuse" -duration "${seconds}s" -data "$DATA/weir1/data" "${weir_urls[@]}"
