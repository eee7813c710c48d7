# shellcheck shell=bash
# Functions that start three nodes of a store on loopback, with data on disk and default settings, for the scripts in this folder.
# PORT is the first of 90 ports, and DATA the directory for data, which must not be in memory.

PORT=${PORT-18500}
DATA=$(mktemp -d "${DATA-${TMPDIR-/tmp}}/weir-bench.XXXXXX")
pids=()
export WEIR_MIN_FREE_SHARE=${WEIR_MIN_FREE_SHARE-0} # other programs may have filled a large disk

# Stop all nodes and remove their data at the end of the script.
cleanup() {
	local p n left=("${pids[@]}")
	for p in "${pids[@]}"; do kill -TERM "$p" 2>/dev/null || true; done
	for n in {1..100}; do
		for p in "${!left[@]}"; do kill -0 "${left[p]}" 2>/dev/null || unset "left[p]"; done
		((${#left[@]})) || break
		sleep 0.1
	done
	for p in "${left[@]}"; do kill -KILL "$p" 2>/dev/null || true; done
	rm -rf -- "$DATA"
}
trap cleanup EXIT
trap 'exit 130' INT TERM

say() { printf '%s\n' "$*" >&2; }

case $(stat -f -c %T "$DATA") in
tmpfs | ramfs)
	say "$DATA is in memory, where a sync costs nothing; set DATA to a directory on a disk"
	exit 2
	;;
esac

hex() { od -An -vtx1 -N"$1" /dev/urandom | tr -d ' \n'; }

uuid() {
	local h
	h=$(hex 16)
	printf '%s4%s8%s' "${h:0:12}" "${h:13:3}" "${h:17}"
}

# await WHAT PID COMMAND... retries a command until it succeeds or the process exits.
await() {
	local what=$1 pid=$2 end=$((SECONDS + 60))
	shift 2
	until "$@" >/dev/null 2>&1; do
		if ((SECONDS >= end)) || ! kill -0 "$pid" 2>/dev/null; then
			say "$what does not answer:"
			tail -n 5 "$DATA/$what/log" >&2
			return 1
		fi
		sleep 0.1
	done
	kill -0 "$pid" # or somebody else has the port
}

get() { curl -fsS --max-time 2 "$@"; }

# commas joins its arguments.
commas() {
	local IFS=,
	echo "$*"
}

# start_weir BINARY [NAME] starts a new cluster of Weir and sets weir_urls and weir_pids. WEIR_SERVE_FLAGS contains further flags.
start_weir() {
	local n name=${2-weir}
	export WEIR_ROOT_KEY WEIR_CLUSTER_KEY
	WEIR_ROOT_KEY=weir_$(uuid)_$(hex 32)
	WEIR_CLUSTER_KEY=$(hex 32)
	weir_urls=() weir_pids=()
	for n in 1 2 3; do start_weir_node "$1" "$name" "$n"; done
	for n in 1 2 3; do await "$name$n" "${weir_pids[n - 1]}" get "${weir_urls[n - 1]}/readyz"; done
}

# start_weir_node BINARY NAME N starts node N of the last cluster, without waiting for it.
start_weir_node() {
	local n=$3 dir=$DATA/$2$3 at=$((PORT + 10 * ($3 - 1)))
	local join=127.0.0.1:$((PORT + 2)),127.0.0.1:$((PORT + 12)),127.0.0.1:$((PORT + 22))
	mkdir -p "$dir"

	# shellcheck disable=SC2086 # several words
	"$1" serve --node-id "node$n" --data "$dir/data" --listen "127.0.0.1:$at" \
		--cluster-listen "127.0.0.1:$((at + 1))" --gossip-listen "127.0.0.1:$((at + 2))" \
		--join "$join" --bootstrap-expect 3 --log-level warn ${WEIR_SERVE_FLAGS-} >"$dir/log" 2>&1 &
	pids+=($!)
	weir_pids[n - 1]=$!
	weir_urls[n - 1]=http://127.0.0.1:$at
}

# stop_weir SIGNAL ends the nodes of the last cluster, and waits for them.
stop_weir() {
	kill "-$1" "${weir_pids[@]}" 2>/dev/null || true
	wait "${weir_pids[@]}" 2>/dev/null || true
	pids=("${pids[@]:0:${#pids[@]}-${#weir_pids[@]}}")
}

# start_etcd BINARY starts etcd and sets etcd_urls and etcd_pids.
start_etcd() {
	local n at peers=()
	etcd_urls=() etcd_pids=()
	for n in 1 2 3; do peers+=("etcd$n=http://127.0.0.1:$((PORT + 21 + 10 * n))"); done
	for n in 1 2 3; do
		at=$((PORT + 20 + 10 * n))
		mkdir "$DATA/etcd$n"
		"$1" --name "etcd$n" --data-dir "$DATA/etcd$n/data" --log-level error \
			--listen-client-urls "http://127.0.0.1:$at" --advertise-client-urls "http://127.0.0.1:$at" \
			--listen-peer-urls "http://127.0.0.1:$((at + 1))" --initial-advertise-peer-urls "http://127.0.0.1:$((at + 1))" \
			--initial-cluster "$(commas "${peers[@]}")" --initial-cluster-state new >"$DATA/etcd$n/log" 2>&1 &
		pids+=($!) etcd_pids+=($!) etcd_urls+=("http://127.0.0.1:$at")
	done
	for n in 1 2 3; do await "etcd$n" "${etcd_pids[n - 1]}" get "${etcd_urls[n - 1]}/readyz"; done
}

# start_rqlite BINARY starts rqlite and sets rqlite_urls and rqlite_pids.
start_rqlite() {
	local n at join
	rqlite_urls=() rqlite_pids=()
	join=127.0.0.1:$((PORT + 61)),127.0.0.1:$((PORT + 71)),127.0.0.1:$((PORT + 81))
	for n in 1 2 3; do
		at=$((PORT + 50 + 10 * n))
		mkdir "$DATA/rqlite$n"
		"$1" -node-id "rqlite$n" -http-addr "127.0.0.1:$at" -raft-addr "127.0.0.1:$((at + 1))" -bootstrap-expect 3 -join "$join" \
			"$DATA/rqlite$n/data" >"$DATA/rqlite$n/log" 2>&1 &
		pids+=($!) rqlite_pids+=($!) rqlite_urls+=("http://127.0.0.1:$at")
	done
	for n in 1 2 3; do await "rqlite$n" "${rqlite_pids[n - 1]}" get "${rqlite_urls[n - 1]}/readyz"; done
}

# find_postgres reports whether the Debian package postgresql is installed, and adds its programs to PATH.
find_postgres() {
	local found=(/usr/lib/postgresql/*/bin/initdb)
	[[ -x ${found[-1]} ]] && PATH=${found[-1]%/*}:$PATH
}

# run_postgres DIR PORT PRIMARY SETTING... starts a server and adds it to postgres_urls and postgres_pids. Unless DIR has data, the server
# is new, or a standby of the URL PRIMARY if that is not empty. The password is exported for clients. The log is in $DATA.
run_postgres() {
	local dir=$1 url=postgresql://postgres@127.0.0.1:$2 port=$2 primary=$3 name=${1##*/} as=(env -C "$1")
	shift 3
	mkdir -p "$DATA/$name" "$dir"
	chmod 700 "$dir"
	if ((EUID == 0)); then # PostgreSQL does not start as root
		chmod 711 "$DATA"
		chown postgres: "$dir"
		as+=(setpriv --reuid postgres --regid postgres --clear-groups)
	fi
	if [[ -n $primary ]]; then
		"${as[@]}" pg_basebackup -d "$primary" -D data --checkpoint fast --no-sync --write-recovery-conf --create-slot --slot "$name"
	else
		unset "${!PG@}" # the caller's settings could select another server
		if [[ ! -d $dir/data ]]; then
			hex 16 | "${as[@]}" tee password >/dev/null
			"${as[@]}" initdb -D data -U postgres --pwfile password -A scram-sha-256 --no-sync --no-locale -E UTF8 >/dev/null
		fi
		PGPASSWORD=$(<"$dir/password")
		export PGPASSWORD
	fi
	"${as[@]}" postgres -D data -h 127.0.0.1 -p "$port" -k '' "--cluster_name=$name" "${@/#/--}" >"$DATA/$name/log" 2>&1 &
	pids+=($!) postgres_pids+=($!) postgres_urls+=("$url")
	await "$name" $! psql -Xw "$url" -c ''
}

# measure_with_postgres DIRECTORY MEASUREMENT FLAG... starts one server with its data in a directory, and runs a measurement with it.
measure_with_postgres() {
	local bench
	bench=$(dirname "${BASH_SOURCE[0]}")
	export DATA
	[[ -n ${WEIR-} ]] || go -C "$bench/../.." build -o "$DATA/weir" ./cmd/weir
	go -C "$bench" build -o "$DATA/bench" .
	find_postgres || { say "PostgreSQL is missing; install the Debian package postgresql" && exit 1; }
	# The settings suit a server whose data fit into memory.
	run_postgres "$1/postgres" $((PORT + 60)) '' shared_buffers=3GB effective_cache_size=8GB work_mem=128MB maintenance_work_mem=1GB \
		random_page_cost=1.1 jit=off wal_level=minimal max_wal_senders=0 max_wal_size=8GB
	WEIR=${WEIR-$DATA/weir} "$DATA/bench" "$2" --postgres "${postgres_urls[0]}" "${@:3}"
}

# start_postgres starts a primary and two standbys, and sets postgres_urls and postgres_pids. A commit waits until the primary and one
# standby have synced it.
start_postgres() {
	local n
	postgres_urls=() postgres_pids=()
	for n in 1 2 3; do
		run_postgres "$DATA/postgres$n" $((PORT + 83 + n)) "${postgres_urls[0]-}" 'synchronous_standby_names=ANY 1 (postgres2, postgres3)' \
			fsync=on synchronous_commit=on max_connections=1100 shared_buffers=1GB max_wal_size=8GB checkpoint_timeout=30min \
			deadlock_timeout=10s random_page_cost=1.1 jit=off
	done
	await postgres1 "${postgres_pids[0]}" has_standbys
}

has_standbys() { [[ $(psql -XwAt "${postgres_urls[0]}" -c "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'") == 2 ]]; }
