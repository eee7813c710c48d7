package host

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	seccomp "github.com/elastic/go-seccomp-bpf"
	ll "github.com/landlock-lsm/go-landlock/landlock/syscall"
	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/skip"
)

func TestMain(m *testing.M) {
	switch {
	case len(os.Args) == 2 && os.Args[1] == "exit":
	case len(os.Args) == 5 && os.Args[1] == "probe":
		os.Exit(probe(os.Args[2], os.Args[3], os.Args[4]))
	default:
		m.Run()
	}
}

// probe applies a protection and prints the attempts that succeed. Each runs on a thread that existed before, and on a new one.
func probe(protection, file, address string) int {
	attempts := func() (possible []string) {
		try := func(name string, err error) {
			if err == nil {
				possible = append(possible, name)
			}
		}
		_, err := os.ReadFile(file)
		try("read", err)
		try("write", os.WriteFile(file+".new", nil, 0o600))
		_, err = os.ReadDir(filepath.Dir(file))
		try("list", err)
		_, err = loopback.Dial(context.Background(), "tcp", address)
		try("connect", err)
		_, err = unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
		try("socket", err)
		_, err = os.StartProcess(os.Args[0], []string{os.Args[0], "exit"}, &os.ProcAttr{})
		try("exec", err)
		try("kill", unix.Kill(os.Getppid(), 0)) // signal 0 only checks the permission
		try("tgkill", unix.Tgkill(os.Getppid(), os.Getppid(), 0))
		return possible
	}
	runtime.LockOSThread()
	locked, results := make(chan bool), make(chan []string)
	thread := func() {
		runtime.LockOSThread()
		locked <- true
		<-locked
		results <- attempts()
		select {} // keeps the thread in use
	}
	go thread()
	<-locked
	if err := map[string]func() error{"none": func() error { return nil }, "Landlock": denyFiles, "seccomp": denySystemCalls, "all": confine}[protection](); err != nil {
		fmt.Println(err)
		return 1
	}
	locked <- true
	fmt.Println(<-results)
	for range 10 {
		go thread()
		<-locked
		locked <- true
		fmt.Println(<-results)
	}
	return 0
}

func TestConfinement(t *testing.T) {
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, []byte("text"), 0o600); err != nil {
		t.Fatal(err)
	}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = listener.Close() }()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	version, _ := ll.LandlockGetABIVersion()
	all := []string{"read", "write", "list", "connect", "socket", "exec", "kill", "tgkill"}
	for _, c := range []struct {
		protection      string
		available       bool
		allowed, denied []string
	}{
		{"none", true, all, nil},
		{"Landlock", version > 0, nil, []string{"read", "write", "list", "exec"}},
		{"seccomp", seccomp.Supported(), nil, all},
		{"all", seccomp.Supported(), nil, all},
	} {
		t.Run(c.protection, func(t *testing.T) {
			if !c.available {
				skip.Unsupported(t, "Landlock and seccomp", "the kernel lacks this protection")
			}
			out, err := exec.CommandContext(t.Context(), self, "probe", c.protection, file, listener.Addr().String()).CombinedOutput()
			if err != nil || strings.Count(string(out), "\n") != 11 {
				t.Fatalf("%v\n%s", err, out)
			}
			for line := range strings.Lines(string(out)) {
				possible := strings.Fields(strings.Trim(line, "[]\n"))
				for _, attempt := range all {
					if ok := slices.Contains(possible, attempt); ok && slices.Contains(c.denied, attempt) || !ok && slices.Contains(c.allowed, attempt) {
						t.Errorf("%s is possible: %v", attempt, ok)
					}
				}
			}
		})
	}
}
