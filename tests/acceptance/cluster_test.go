//go:build e2e

package acceptance_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/nemesis"
)

// cluster is the three nodes that all tests share; dir holds their data and logs.
var (
	cluster *nemesis.Processes
	dir     string
)

func TestMain(m *testing.M) {
	flag.Parse()
	if testing.Short() {
		fmt.Println("acceptance: not run with -short, as it starts processes")
		os.Exit(0)
	}
	code, err := run(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		code = 1
	}
	os.Exit(code)
}

// run builds the program, starts the nodes, runs the tests and ends the nodes.
// What the nodes wrote is kept if something failed.
func run(m *testing.M) (code int, err error) {
	if dir, err = os.MkdirTemp("", "weir-acceptance-"); err != nil {
		return 1, err
	}
	defer func() {
		if code != 0 || err != nil {
			fmt.Fprintln(os.Stderr, "logs and data of the nodes are kept in", dir)
			return
		}
		err = os.RemoveAll(dir)
	}()
	binary := filepath.Join(dir, "weir")
	build := []string{"build", "-o", binary}
	if *crash {
		build = append(build, "-tags", "failpoints")
		for name, value := range crashSettings {
			if err := os.Setenv(name, value); err != nil {
				return 1, err
			}
		}
	}
	if out, err := exec.Command("go", append(build, "github.com/weir-store/weir/cmd/weir")...).CombinedOutput(); err != nil {
		return 1, fmt.Errorf("build: %w\n%s", err, out)
	}
	if err := errors.Join(steal(filepath.Join(dir, "stolen")), openSite(), openSink(filepath.Join(dir, "certificates"))); err != nil {
		return 1, err
	}
	defer sink.Close()
	server, err := post.open()
	if err != nil {
		return 1, err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	collector, err := traced.open(filepath.Join(dir, "traces"))
	if err != nil {
		return 1, err
	}
	defer collector.Close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	options := nemesis.Options{Binary: binary, Dir: dir, Nodes: 3, Failpoints: *crash}
	if *large != "" {
		options.Spare = 1
	}
	if cluster, err = nemesis.Launch(ctx, options); err != nil {
		return 1, err
	}
	defer func() {
		if err = errors.Join(err, cluster.Close(), planted.search(dir)); err != nil {
			code = 1
		}
	}()
	if err := watched.open(ctx, cluster.Nodes()[0]); err != nil {
		return 1, fmt.Errorf("the document of the nodes: %w", err)
	}
	key, err := os.ReadFile(filepath.Join(dir, "cluster.key"))
	if err != nil {
		return 1, err
	}
	for kind, secret := range map[string]string{
		"root key": cluster.Root, "host key": cluster.Host, "cluster key": strings.TrimSpace(string(key)), "key of the collector": collectorKey,
		"password of the mail server": mailPassword,
	} {
		planted.add(kind, secret)
	}
	code = m.Run()
	if err := keepMetrics(); err != nil {
		return 1, err
	}
	for _, wrong := range watched.findings() {
		fmt.Fprintln(os.Stderr, "not as the document says:", wrong)
		code = 1
	}
	return code, nil
}
