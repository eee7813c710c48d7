package acceptance_test

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/built"
)

// cluster is the three nodes that tests share; dir holds their data and logs.
var (
	cluster *nemesis.Processes
	dir     string
)

func TestMain(m *testing.M) {
	flag.Parse()
	if testing.Short() {
		fmt.Println("acceptance: not run with -short, as it starts processes")
		return
	}
	var err error
	if dir, err = os.MkdirTemp("", "weir-acceptance-"); err == nil {
		err = withServices(func(options nemesis.Options) error { return run(m, options) })
	}
	if err == nil {
		err = os.RemoveAll(dir)
	}
	if err != nil {
		fmt.Fprintf(os.Stderr, "%v\nlogs and data of the nodes are kept in %s\n", err, dir)
		os.Exit(1)
	}
}

// run builds the program, starts the nodes, runs the tests and ends the nodes.
func run(m *testing.M, options nemesis.Options) (err error) {
	var tags []string
	if options.Failpoints {
		tags = []string{"failpoints"}
	}
	options.Dir, options.Nodes = dir, 3
	if options.Binary, err = built.Weir(dir, tags...); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	if cluster, err = nemesis.Launch(ctx, options); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, cluster.Close(), planted.search(dir)) }()
	if err := watched.open(ctx, cluster.Nodes()[0]); err != nil {
		return fmt.Errorf("the document of the nodes: %w", err)
	}
	key, err := os.ReadFile(filepath.Join(dir, "cluster.key"))
	if err != nil {
		return err
	}
	for kind, secret := range map[string]string{"root key": cluster.Root, "host key": cluster.Host, "cluster key": strings.TrimSpace(string(key))} {
		planted.add(kind, secret)
	}
	if m.Run() != 0 {
		err = errors.New("tests failed")
	}
	err = errors.Join(err, keepMetrics())
	for _, wrong := range watched.findings() {
		err = errors.Join(err, fmt.Errorf("not as the document says: %s", wrong))
	}
	return err
}

// keepMetrics saves the metrics of the nodes beside their logs.
func keepMetrics() error {
	for node := range 3 {
		a, err := send(context.Background(), node, "", "GET", "/metrics", nil, nil)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, cluster.Name(node)+".metrics"), a.body, 0o600)
		}
		if err != nil {
			return fmt.Errorf("metrics of %s: %w", cluster.Name(node), err)
		}
	}
	return nil
}

// awaitLeader waits until the shared cluster has a leader, and returns it.
func awaitLeader(t *testing.T) (node int) {
	t.Helper()
	until(t, "a leader", func(ctx context.Context) (ok bool) { node, ok = leader(ctx); return ok })
	return node
}

func leader(ctx context.Context) (int, bool) {
	for node := range 3 {
		try, cancel := context.WithTimeout(ctx, 2*time.Second)
		a, err := send(try, node, cluster.Root, "GET", "/v1/cluster", nil, nil)
		cancel()
		var status struct {
			LeaderID string `json:"leader_id"`
		}
		if err != nil || a.status != 200 || json.Unmarshal(a.body, &status) != nil {
			continue
		}
		if i := cluster.Index(status.LeaderID); i >= 0 {
			return i, true
		}
	}
	return -1, false
}

// sameHeads verifies the audit trail on all nodes up to the same entry and compares the
// results.
func sameHeads(t *testing.T) {
	t.Helper()
	to := string(root().must(t, "GET", "/v1/audit/verify", nil)["last"].(json.Number))
	var heads []string
	for node := range 3 {
		v := root().at(t, node, "GET", "/v1/audit/verify?to="+to, nil).good(t)
		if v["valid"] != true || v["last"] != json.Number(to) || v["checked"] != json.Number(to) {
			t.Errorf("node %d: %v", node, v)
		}
		heads = append(heads, v["head"].(string))
	}
	if heads[0] != heads[1] || heads[1] != heads[2] {
		t.Errorf("the heads at %s are %v", to, heads)
	}
}
