// Bench runs one measurement on clusters that it starts on this machine, and prints its figures. Without arguments it lists the
// measurements. DESIGN.md in the parent folder describes how to add one.
package main

import (
	"context"
	"embed"
	"errors"
	"flag"
	"fmt"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/weir-store/weir/tests/bench/fatal"
)

// measurement is a command of this program. Its function declares its flags and calls parseFlags first.
type measurement struct {
	name    string
	run     func(ctx context.Context)
	summary string
}

func measurements() []measurement {
	return []measurement{
		{"abuse", abuse, "the growth of the state, and the latency of another tenant, while a self-registered user tries to fill the disks"},
		{"branches", branches, "gets and queries in a branch with 1,000 drafts and outside of it, its diff and its merge"},
		{"erasure", erasureTime, "the time to erase a person with many objects"},
		{"fairness", fairness, "the creates of a tenant, alone and beside one that writes large objects or sends costly batches"},
		{"federation", federation, "a connector between two clusters: delay, throughput, backlog, comparison, lease, idle cost, revocation"},
		{"files", files, "a large upload and download, small uploads, and lists of files"},
		{"hooks", hooks, "the time that a before-hook adds, and the latency of creates beside misbehaving plugins"},
		{"jobs", jobs, "idle workers, the throughput of queues, and the latency of reserve with few and many waiting jobs"},
		{"joins", joins, "steps and an order by referrers, compared with PostgreSQL; it requires joins.sh"},
		{"mail", mail, "the time to send the e-mails of notifications to a local server"},
		{"memory", callMemory, "the memory of a node for 2 GiB under floods of large calls, beside another tenant"},
		{"notifications", notify, "the delay of a notification, and the time for an event with many recipients"},
		{"plugins", pluginRates, "creates of a type without hooks, relative to WEIR_BEFORE"},
		{"python", python, "the Python client, its adapters, and the first example of their guide"},
		{"query", query, "queries and searches of tickets; query.sh adds the comparison with PostgreSQL"},
		{"quotas", quotaRates, "creates that count towards quotas, relative to WEIR_BEFORE"},
		{"redaction", redactionRates, "gets and lists with and without redaction rules, relative to WEIR_BEFORE"},
		{"schedules", schedules, "the lateness of schedules that are due together"},
		{"sealing", sealingRates, "gets and creates with sealing, relative to those without"},
		{"sealing-backlog", sealingBacklog, "the time to seal earlier objects, and the rate of creates meanwhile"},
		{"secrets", secretCosts, "creates, resolves, starts and changes of the leader, with and without secrets"},
		{"settings", settings, "reads of settings and evaluations of flags"},
		{"shop", shop, "the changes a second of one object, and a sale during which the leader is killed"},
		{"sustained", sustained, "the CPU time and the disk space of 1,000,000 creates, plain and sealed, relative to WEIR_BEFORE if it is set"},
		{"usage", usage, "recording usage events, and reading a month of hours"},
		{"watches", watches, "the CPU time and the queries that a write costs a node with 1,000 watches"},
		{"webhooks", webhooks, "the delay and the rate of deliveries, and their effect on creates"},
	}
}

const variables = `
Variables:
  DATA              the directory for data, which must not be in memory
  WEIR              a program to use instead of building one
  WEIR_BEFORE       an earlier program, for the measurements that compare with one
  WEIR_SERVE_FLAGS  further flags of weir serve
`

func main() {
	all := measurements()
	if len(os.Args) == 1 || os.Args[1] == "-h" || os.Args[1] == "--help" {
		fmt.Print("Usage: go run ./tests/bench NAME [flags]; NAME --help lists the flags.\n\n")
		for _, m := range all {
			fmt.Printf("  %-16s %s\n", m.name, m.summary)
		}
		fmt.Print(variables)
		return
	}
	i := slices.IndexFunc(all, func(m measurement) bool { return m.name == os.Args[1] })
	fatal.Require(i >= 0, "unknown measurement %q; run without arguments for a list", os.Args[1])
	flag.CommandLine = flag.NewFlagSet(all[i].name, flag.ExitOnError)
	go fatal.ExitOnSignal()
	all[i].run(context.Background())
	fatal.Exit(nil)
}

func parseFlags() {
	fatal.Check(flag.CommandLine.Parse(os.Args[2:]))
	fatal.Require(flag.NArg() == 0, "unexpected argument %q; see --help", flag.Arg(0))
}

// countFlag declares a flag for a number that has a minimum.
func countFlag(name string, value, least int, usage string) *int {
	flag.Func(name, fmt.Sprintf("%s (default %d)", usage, value), func(text string) (err error) {
		value, err = strconv.Atoi(text)
		if err != nil || value < least {
			return fmt.Errorf("must be a whole number of at least %d", least)
		}
		return nil
	})
	return &value
}

// secondsFlag declares a flag for a duration in seconds.
func secondsFlag(name string, value time.Duration, usage string) *time.Duration {
	flag.Func(name, fmt.Sprintf("%s (default %g)", usage, value.Seconds()), func(text string) (err error) {
		value, err = time.ParseDuration(text + "s")
		if err != nil || value <= 0 {
			return errors.New("must be a positive number of seconds")
		}
		return nil
	})
	return &value
}

//go:embed figures.py query.sql
var scripts embed.FS

func embedded(name string) string { return string(fatal.Must(scripts.ReadFile(name))) }

// report prints one result.
func report(label, format string, args ...any) {
	fmt.Printf("%-36s %s\n", label+":", fmt.Sprintf(format, args...))
}
