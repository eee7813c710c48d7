#!/usr/bin/env bash
# Compares Weir with etcd, rqlite and PostgreSQL: three nodes of each on this machine, loaded alternately for a few seconds, so that other
# load affects all alike. Requires Go, curl, and access to a Go module proxy for the first run. rqlite is left out without a C compiler,
# and PostgreSQL without the Debian package postgresql.
#
#   tests/bench/compare.sh --rounds 5 --duration 4s --clients 1,16,64,256 --out /tmp/compare
#   tests/bench/compare.sh --cases weir-create,etcd-put-json --rounds 9
#   STORES=weir WEIR_BEFORE=/tmp/old/weir tests/bench/compare.sh
#
# PostgreSQL has a primary and two standbys, one of which must sync each commit. pgbench loads it with the scripts in rivals/postgres.
# It does less than Weir: no HTTP, no authentication of requests, and no reads that stay linearizable through a failover.
#
# Flags are passed to the program in rivals; see --help. Variables: DATA is the directory for data, which the user postgres must be able to
# enter, PORT the first of 90 ports, STORES the stores to start (weir etcd rqlite postgres), WEIR a binary to use instead of building one,
# WEIR_BEFORE a second binary to compare it with, and WEIR_SERVE_FLAGS further flags of weir serve.
set -euo pipefail
here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)

ETCD=v3.6.7    # go.etcd.io/etcd/server/v3
RQLITE=v8.36.3 # github.com/rqlite/rqlite/v8

if [[ ${1-} == -h || ${1-} == --help ]]; then
	sed -n '2,/^set /{/^#/s/^# \{0,1\}//p}' "${BASH_SOURCE[0]}"
	cd "$here/rivals" && GOWORK=off exec go run . --help
fi

cache=${XDG_CACHE_HOME-$HOME/.cache}/weir-bench
mkdir -p "$cache"
# shellcheck source=cluster.sh
source "$here/cluster.sh"

# build NAME MODULE VERSION PACKAGE builds another store with the module versions in its go.mod. go install rejects modules whose
# go.mod contains replacements.
build() {
	local to=$cache/$1-$3 mod
	[[ -x $to ]] && return
	say "building $1 $3"
	mkdir "$DATA/build"
	mod=$(cd "$DATA/build" && go mod init build 2>/dev/null && go mod download -json "$2@$3" | sed -n 's/^\t"GoMod": "\(.*\)",$/\1/p')
	(
		cd "$DATA/build"
		# Replacements by folders beside it are other modules of the same release.
		sed -e 's/^module .*/module build/' -e '/=> *\.\.\?\//d' "$mod" >go.mod
		go mod edit -require="$2@$3"
		GOWORK=off GOFLAGS=-mod=mod CGO_ENABLED=1 go build -o "$to" "$4"
	)
	chmod -R u+w "$DATA/build" && rm -r "$DATA/build"
}

stores=${STORES-weir etcd rqlite postgres}
if [[ " $stores " == *" rqlite "* ]] && ! command -v "$(go env CC)" >/dev/null; then
	say "no C compiler: rqlite is left out"
	stores=${stores/rqlite/}
fi

if [[ " $stores " == *" postgres "* ]] && ! find_postgres; then
	say "the Debian package postgresql is not installed: PostgreSQL is left out"
	stores=${stores/postgres/}
fi

args=()
if [[ -n ${WEIR_BEFORE-} ]]; then
	PORT=$((PORT + 5)) start_weir "$WEIR_BEFORE" before
	export BEFORE_ROOT_KEY=$WEIR_ROOT_KEY
	args+=(--before "$(commas "${weir_urls[@]}")" --before-watch "$(commas "${weir_pids[@]}")")
fi
for store in $stores; do
	case $store in
	weir)
		[[ -n ${WEIR-} ]] || (cd "$here/../.." && go build -o "$DATA/weir" ./cmd/weir)
		start_weir "${WEIR-$DATA/weir}"
		args+=(--weir "$(commas "${weir_urls[@]}")" --weir-watch "$(commas "${weir_pids[@]}")")
		;;
	etcd)
		build etcd go.etcd.io/etcd/server/v3 "$ETCD" go.etcd.io/etcd/server/v3
		start_etcd "$cache/etcd-$ETCD"
		args+=(--etcd "$(commas "${etcd_urls[@]}")" --etcd-watch "$(commas "${etcd_pids[@]}")")
		;;
	rqlite)
		build rqlite github.com/rqlite/rqlite/v8 "$RQLITE" github.com/rqlite/rqlite/v8/cmd/rqlited
		start_rqlite "$cache/rqlite-$RQLITE"
		args+=(--rqlite "$(commas "${rqlite_urls[@]}")" --rqlite-watch "$(commas "${rqlite_pids[@]}")")
		;;
	postgres)
		start_postgres
		args+=(--postgres "$(commas "${postgres_urls[@]}")" --postgres-watch "$(commas "${postgres_pids[@]}")")
		;;
	*)
		say "there is no store $store"
		exit 2
		;;
	esac
done

(cd "$here/rivals" && GOWORK=off go build -o "$DATA/rivals" .)
"$DATA/rivals" "${args[@]}" "$@"
