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
export DATA
[[ -n ${WEIR-} ]] || go -C "$here/../.." build -o "$DATA/weir" ./cmd/weir
go -C "$here" build -o "$DATA/bench" .
find_postgres || { say "PostgreSQL is missing; install the Debian package postgresql" && exit 1; }
# The settings suit a server whose data fit into memory.
run_postgres "${keep:-$DATA}/postgres" $((PORT + 60)) '' shared_buffers=3GB effective_cache_size=8GB work_mem=128MB maintenance_work_mem=1GB \
	random_page_cost=1.1 jit=off wal_level=minimal max_wal_senders=0 max_wal_size=8GB
WEIR=${WEIR-$DATA/weir} "$DATA/bench" query --postgres "${postgres_urls[0]}" --phases "$phases" "$@"
