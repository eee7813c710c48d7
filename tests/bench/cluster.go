package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/load"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
)

// patience is the time limit of a start, and of a result that the nodes produce in the background.
const patience = 5 * time.Minute

// scratch returns the folder for the files of this run, which is removed at the end.
var scratch = sync.OnceValue(func() string {
	dir := fatal.Must(filepath.Abs(fatal.Must(os.MkdirTemp(os.Getenv("DATA"), "weir-bench."))))
	fatal.AtExit(func() error { return os.RemoveAll(dir) })
	kind := output(exec.Command("stat", "-f", "-c", "%T", dir))
	fatal.Require(kind != "tmpfs" && kind != "ramfs", "%s is in memory, where a sync costs nothing; set DATA to a directory on a disk", dir)
	return dir
})

func newFolder() string { return fatal.Must(os.MkdirTemp(scratch(), "")) }

// program returns the path of the measured program, which it builds unless WEIR is set.
var program = sync.OnceValue(func() string {
	if path := os.Getenv("WEIR"); path != "" {
		return fatal.Must(filepath.Abs(fatal.Must(exec.LookPath(path))))
	}
	path := filepath.Join(scratch(), "weir")
	output(exec.Command("go", "build", "-o", path, "github.com/weir-store/weir/cmd/weir"))
	return path
})

// output runs a command and returns its standard output.
func output(c *exec.Cmd) string {
	c.Stderr = os.Stderr
	out, err := c.Output()
	fatal.Require(err == nil, "%v: %v", c, err)
	return strings.TrimSpace(string(out))
}

// cluster is a group of nodes on loopback, which run until the end of the program.
type cluster struct {
	*nemesis.Processes
	dir string
	// root is the first administrator.
	root principal
}

// startCluster starts three nodes of the measured program, with further environment variables.
func startCluster(env ...string) *cluster { return launch(nemesis.Options{Env: env}) }

// startEarlier starts three nodes of the program WEIR_BEFORE.
func startEarlier() *cluster {
	fatal.Require(os.Getenv("WEIR_BEFORE") != "", "this measurement compares with an earlier program; set WEIR_BEFORE to its path")
	return launch(nemesis.Options{Binary: os.Getenv("WEIR_BEFORE")})
}

// launch starts a cluster and waits until it is ready. The defaults are three nodes of the measured program in a new folder.
func launch(o nemesis.Options) *cluster {
	o.Nodes = cmp.Or(o.Nodes, 3)
	if o.Binary == "" {
		o.Binary = program()
	}
	if o.Dir == "" {
		o.Dir = newFolder()
	}
	o.Env = append(o.Env, "WEIR_LOG_LEVEL=warn", "WEIR_OUTBOUND_ALLOW=127.0.0.1/32")
	flags := make([][]string, o.Nodes)
	for i := range flags {
		flags[i] = strings.Fields(os.Getenv("WEIR_SERVE_FLAGS"))
		if o.Flags != nil {
			flags[i] = append(flags[i], o.Flags[i]...)
		}
	}
	o.Flags = flags
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	nodes, err := nemesis.Launch(ctx, o)
	c := &cluster{Processes: nodes, dir: o.Dir}
	fatal.Require(err == nil, "%v\n%s", err, c.logTail(0))
	fatal.AtExit(c.Close)
	c.root = principal{cluster: c, urls: c.Nodes(), token: c.Root}
	return c
}

// listenFlags returns a flag with a free address for each of three nodes.
func listenFlags(name string) (flags [][]string) {
	for _, address := range fatal.Must(process.FreeAddresses(3)) {
		flags = append(flags, []string{name, address})
	}
	return flags
}

func (c *cluster) logTail(node int) string {
	return process.New(c.Name(node), "", filepath.Join(c.dir, c.Name(node)+".log")).Tail()
}

func (c *cluster) leader() int {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	return fatal.Must(c.Leader(ctx))
}

// transferTo makes a follower the leader.
func (c *cluster) transferTo(ctx context.Context, node int) {
	fatal.Must(system.Transfer.Call(ctx, c.root.client(), system.TransferInput{NodeID: c.Name(node)}))
}

// resume starts nodes that were stopped, all together, and waits until they are ready.
func (c *cluster) resume(nodes ...int) {
	for _, node := range nodes {
		fatal.Check(c.Start(node))
	}
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for _, node := range nodes {
		fatal.Check(c.Ready(ctx, node))
	}
}

// configure changes settings of the cluster.
func (c *cluster) configure(format string, args ...any) {
	c.root.call("PATCH /v1/cluster/limits", format, args...)
}

// metric returns the value of a node's metric without labels, or 0 if it has none.
func (c *cluster) metric(node int, name string) (value float64) {
	_, rest, _ := strings.Cut(string(c.root.on(node).get("/metrics")), "\n"+name+" ")
	_, _ = fmt.Sscan(rest, &value) // some metrics appear only after their first use
	return value
}

// logEntries returns the length of the Raft log.
func (c *cluster) logEntries() float64 { return c.metric(0, "raft_commit_index") }

// term returns the Raft term, which grows with each election.
func (c *cluster) term() float64 { return c.metric(0, "raft_term") }

// cpuUse waits, and returns the CPU time that each node has used meanwhile, in percent of a core.
func (c *cluster) cpuUse(d time.Duration) (percent []float64) {
	before := slicesx.Map(c.PIDs(), func(pid int) time.Duration { return fatal.Must(load.CPUTime(pid)) })
	time.Sleep(d)
	for i, pid := range c.PIDs() {
		percent = append(percent, 100*(fatal.Must(load.CPUTime(pid))-before[i]).Seconds()/d.Seconds())
	}
	return percent
}

// memory returns the anonymous memory of each node in MiB. Mapped files do not count.
func (c *cluster) memory() (mib []int) {
	for _, pid := range c.PIDs() {
		_, rest, _ := strings.Cut(string(fatal.Must(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))), "RssAnon:")
		var kib int
		fatal.Must(fmt.Sscan(rest, &kib))
		mib = append(mib, kib>>10)
	}
	return mib
}
