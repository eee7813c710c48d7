package process_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/weir-store/weir/internal/process"
)

// asNode makes the test binary run as a node that listens on this address, or fails without one.
const asNode = "TEST_PROCESS_AS_NODE"

func TestMain(m *testing.M) {
	if address, ok := os.LookupEnv(asNode); ok {
		os.Exit(run(address))
	}
	os.Exit(m.Run())
}

// run is a node that is ready at the third request, and exits on SIGTERM.
func run(address string) int {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer stop()
	l, err := net.Listen("tcp", address)
	if err != nil || address == "" {
		fmt.Fprintln(os.Stderr, "no address")
		return 2
	}
	asked := 0
	go func() {
		_ = http.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			asked++
			if asked < 3 {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
	}()
	<-ctx.Done()
	return 0
}

func newNode(t *testing.T) (n *process.Node, address string) {
	t.Helper()
	addresses, err := process.FreeAddresses(2)
	if err != nil || len(addresses) != 2 || addresses[0] == addresses[1] {
		t.Fatalf("%v, %v", addresses, err)
	}
	n = process.New("n1", "http://"+addresses[0], filepath.Join(t.TempDir(), "n1.log"))
	t.Cleanup(func() { _ = n.Kill() })
	return n, addresses[0]
}

func start(t *testing.T, n *process.Node, address string) {
	t.Helper()
	program, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(program)
	cmd.Env = append(os.Environ(), asNode+"="+address)
	if err := n.Start(cmd); err != nil {
		t.Fatal(err)
	}
}

func TestStartAndStop(t *testing.T) {
	n, address := newNode(t)
	for _, end := range []struct {
		by   func() error
		fine bool
	}{{n.Kill, false}, {n.Stop, true}} {
		start(t, n, address)
		if err := n.Ready(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := end.by(); err != nil {
			t.Error(err)
		}
		if err := n.Wait(); (err == nil) != end.fine {
			t.Errorf("the process exited with %v", err)
		}
	}
	if err := n.Signal(os.Interrupt); err != nil {
		t.Errorf("a signal to an exited process: %v", err)
	}
}

func TestExitBeforeReady(t *testing.T) {
	n, _ := newNode(t)
	start(t, n, "")
	if err := n.Ready(t.Context()); err == nil || !strings.Contains(err.Error(), "exited") {
		t.Errorf("got %v", err)
	}
	var exit *exec.ExitError
	if err := n.Wait(); !errors.As(err, &exit) || exit.ExitCode() != 2 {
		t.Errorf("got %v, want status 2", err)
	}
	if got := n.Tail(); got != "no address\n" {
		t.Errorf("the log is %q", got)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if err := process.AwaitReady(ctx, nil, n.URL, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}
