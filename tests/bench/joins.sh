#!/usr/bin/env bash
# Starts PostgreSQL from the Debian package postgresql, and runs the measurement joins with it. That fails if the two stores return
# different rows. go run ./tests/bench joins --help describes the flags.
#
#   tests/bench/joins.sh --lines 100000 --votes 50000
#
# DATA, PORT, WEIR and WEIR_SERVE_FLAGS are as for compare.sh.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

# shellcheck source=flags.sh
source "$here/flags.sh"
flags "lines votes seconds rounds" "$@"

# shellcheck source=cluster.sh
source "$here/cluster.sh"
measure_with_postgres "$DATA" joins "$@"
