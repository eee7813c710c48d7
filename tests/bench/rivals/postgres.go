package main

import (
	"bytes"
	"context"
	"embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/postgres"
	"github.com/weir-store/weir/tests/bench/sample"
)

//go:embed postgres
var scripts embed.FS

// variables returns the arguments that define the variables of the scripts, with the flag of psql or of pgbench.
func variables(flag string) []string {
	return []string{flag, fmt.Sprint("things=", things), flag, `data={"text":"` + strings.Repeat("x", size-len(`{"text":""}`)) + `"}`}
}

// session connects to a database of the primary as a caller under row-level security.
func session(s *store, database, caller string) postgres.Session {
	return postgres.Session{URL: s.urls[0] + "/" + database, Options: "-c role=app -c app.caller=" + caller}
}

func script(name string) string { return string(fatal.Must(scripts.ReadFile("postgres/" + name))) }

// postgresThings creates the databases plain and chained, and checks the policy.
func postgresThings(ctx context.Context, s *store) {
	admin := postgres.Session{URL: s.urls[0] + "/postgres"}
	fatal.Must(admin.SQL(ctx, "CREATE DATABASE plain;\n\\c plain\n"+script("schema.sql")+
		"CREATE DATABASE chained TEMPLATE plain;\n\\c chained\n"+script("chain.sql"), variables("-v")...))
	for caller, want := range map[string]int{"member": things, "stranger": 0} {
		got := fatal.Must(session(s, "plain", caller).SQL(ctx, "SELECT count(*) FROM objects"))
		fatal.Require(got == strconv.Itoa(want), "row-level security shows %s objects to a %s instead of %d", got, caller, want)
	}
}

// pgbench measures a script with prepared statements on the primary. A failed statement ends the comparison.
func pgbench(name, database, caller string) runner {
	return func(ctx context.Context, s *store, p *plan, _, clients int) figures {
		if !s.prepared {
			postgresThings(ctx, s)
			s.prepared = true
		}
		logs := fatal.Must(os.MkdirTemp("", "pgbench"))
		fatal.AtExit(func() error { return os.RemoveAll(logs) })
		// -T counts whole seconds and includes connecting, so its alarm is sent from here.
		args := append(variables("-D"), "-T", "86400", "-c", strconv.Itoa(clients), "-j", strconv.Itoa(min(clients, runtime.NumCPU())))
		c := session(s, database, caller).Bench(ctx, script(name), logs, args...)
		fatal.Check(c.Start())
		fatal.AtExit(func() error {
			if err := c.Process.Kill(); !errors.Is(err, os.ErrProcessDone) {
				return err
			}
			return nil
		})
		var running sync.WaitGroup
		running.Go(func() { fatal.Require(c.Wait() == nil, "pgbench has failed") })
		// The warmup starts when each client has had a response.
		for seen := map[int64]bool{}; len(seen) < clients; {
			time.Sleep(100 * time.Millisecond)
			fatal.Check(postgres.Transactions(logs, func(client int64, _, _ time.Time) { seen[client] = true }))
		}
		time.Sleep(p.warmup)
		from := readCPUTimes(s.processes, c.Process.Pid)
		time.Sleep(p.duration)
		to := readCPUTimes(s.processes, c.Process.Pid)
		fatal.Check(c.Process.Signal(syscall.SIGALRM))
		running.Wait()
		result := summarize(logs, from, to)
		fatal.Check(os.RemoveAll(logs))
		return result
	}
}

// cpuTimes has the CPU time that the servers and pgbench have used until a moment.
type cpuTimes struct {
	at                 time.Time
	servers, generator time.Duration
}

// readCPUTimes reads /proc. The time of a server includes its running and exited children, since each connection has a process.
func readCPUTimes(servers []int, generator int) cpuTimes {
	s := cpuTimes{at: time.Now(), generator: fatal.Must(load.CPUTime(generator))}
	for _, name := range fatal.Must(filepath.Glob("/proc/[0-9]*/stat")) {
		stat, err := os.ReadFile(name)
		if err != nil {
			continue // the process has exited
		}
		// The fields of proc_pid_stat(5) from the third on.
		fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:]))
		pid, parent := fatal.Must(strconv.Atoi(filepath.Base(filepath.Dir(name)))), fatal.Must(strconv.Atoi(fields[1]))
		if slices.Contains(servers, pid) || slices.Contains(servers, parent) {
			for _, ticks := range fields[11:15] {
				s.servers += time.Duration(fatal.Must(strconv.Atoi(ticks))) * 10 * time.Millisecond
			}
		}
	}
	return s
}

// summarize returns the figures of the transactions that ended during the measurement.
func summarize(logs string, from, to cpuTimes) figures {
	var latencies sample.Sample
	fatal.Check(postgres.Transactions(logs, func(_ int64, began, ended time.Time) {
		if !ended.Before(from.at) && ended.Before(to.at) {
			latencies = append(latencies, sample.Milliseconds(ended.Sub(began)))
		}
	}))
	calls := float64(len(latencies))
	fatal.Require(calls > 0, "pgbench completed no transaction; increase --duration")
	return figures{
		rate: calls / to.at.Sub(from.at).Seconds(), p50: latencies.At(50), p99: latencies.At(99), p999: latencies.At(99.9),
		servers: float64((to.servers - from.servers).Microseconds()) / calls, generator: float64((to.generator - from.generator).Microseconds()) / calls,
	}
}
