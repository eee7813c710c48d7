#!/usr/bin/env bash
# Measures queues on three nodes: idle workers, jobs enqueued in batches, jobs through enqueue, reserve and finish, and the latency of reserve with few
# and with many waiting jobs. It takes about five minutes, and fails if a call fails.
#
#   deploy/bench/jobs.sh --seconds 10 --waiting 1000000
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

seconds=10 waiting=1000000
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "seconds waiting" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
binary=${WEIR-$DATA/weir}
[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$binary" ./cmd/weir)
(cd "$here" && go build -o "$DATA/jobs" ./jobs)
start_weir "$binary"
WEIR_TOKEN=$WEIR_ROOT_KEY "$DATA/jobs" -duration "${seconds}s" -waiting "$waiting" -pids "$(commas "${weir_pids[@]}")" "${weir_urls[@]}"
