#!/usr/bin/env bash
# Starts PostgreSQL from the Debian package postgresql, and runs the measurement query with it. That fails if the two stores return different
# tickets. go run ./tests/bench query --help describes the flags; here the default of --phases includes postgres.
#
#   tests/bench/query.sh --tickets 20000 --seconds 2
#   tests/bench/query.sh --keep /var/tmp/tickets --phases postgres --questions medium --seconds 30
#
# The user postgres must be able to enter the directory of --keep. DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

keep='' phases=start,latency,postgres,pages,purge,growth,alone,rolling,paths,creates
# shellcheck source=flags.sh
source "$here/flags.sh"
flags "tickets scopes content seconds rounds through keep questions phases" "$@"
[[ -z $keep ]] || { mkdir -p "$keep" && keep=$(realpath "$keep") && DATA=$keep; }

# shellcheck source=cluster.sh
source "$here/cluster.sh"
measure_with_postgres "${keep:-$DATA}" query --phases "$phases" "$@"
