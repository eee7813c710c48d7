package sandbox

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/internal/timerslack"
)

func TestChildProcess(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	if err := p.Warm(t.Context(), named("allow")); err != nil {
		t.Fatal(err)
	}
	pid := p.slots[0].process.pid
	read := func(path string) string {
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		return string(data)
	}
	if variables := len(read(fmt.Sprintf("/proc/%d/environ", pid))); variables > 0 {
		t.Errorf("the environment has %d bytes", variables)
	}
	own, err := unix.Getpriority(unix.PRIO_PROCESS, 0)
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	if err != nil || len(threads) == 0 {
		t.Fatal(threads, err)
	}
	for _, thread := range threads {
		if !slices.Contains(Missing(), "seccomp") && !strings.Contains(read(thread+"/status"), "Seccomp:\t2") {
			t.Errorf("%s has no filter", thread)
		}
		if got, want := strings.Fields(read(thread + "/stat"))[18], fmt.Sprint(min(19, 20-own+niceness)); got != want {
			t.Errorf("%s has the niceness %s, want %s", thread, got, want)
		}
	}
}

func TestChildLacksTheTimerSlackOfTheNode(t *testing.T) {
	before, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err := errors.Join(err, timerslack.Set(time.Duration(before)+time.Millisecond)); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(t.TempDir(), "slack")
	p := New(Config{Command: []string{"/bin/sh", "-c", `read slack </proc/self/timerslack_ns; echo "$slack" >"$0"`, file}})
	defer p.Close()
	ended := p.Warm(t.Context(), named("allow"))
	got, err := os.ReadFile(file)
	if err := errors.Join(err, timerslack.Set(time.Duration(before))); err != nil || string(got) != fmt.Sprintln(before) {
		t.Errorf("the child has the slack %q, want %d: %v; it has ended with %v", got, before, err, ended)
	}
}

// A loop without a time limit holds the only core. The hook of another tenant runs, and the kernel reports a stop of the loop.
func TestLoopIsPreempted(t *testing.T) {
	t.Parallel()
	p := newPool(t)
	s := &slot{key: key{tenant: "a"}}
	if err := p.prepare(t.Context(), s, named("loop"), func(err error) { t.Error(err) }); err != nil {
		t.Fatal(err)
	}
	loop := s.process
	await := func(state int) { // fails if the child has exited
		t.Helper()
		if err := unix.Waitid(unix.P_PID, loop.pid, new(unix.Siginfo), state, nil); err != nil {
			t.Fatal(err)
		}
	}
	await(unix.WSTOPPED) // an idle process is paused
	done := make(chan error, 1)
	go func() { _, err := loop.run(t.Context(), &Run{}, time.Hour); done <- err }()
	await(unix.WCONTINUED)
	mustAllow(t, p, named("allow"))
	rival := &task{tenant: "b", pause: func(bool) {}}
	p.cores.begin(rival)
	await(unix.WSTOPPED)
	p.cores.leave(rival)
	loop.kill()
	if err := <-done; reason(err) != "crashed" {
		t.Errorf("the loop ended with %v", err)
	}
}

// A process that the machine never runs reaches only the limit on the clock. The next call gets a new process.
func TestStarvedRunIsNotATimeout(t *testing.T) {
	t.Parallel()
	p, m := newPool(t), named("allow")
	mustAllow(t, p, m)
	pidOf(t, p, m, before)
	starved := p.slots[0].process
	if err := unix.Waitid(unix.P_PID, starved.pid, new(unix.Siginfo), unix.WSTOPPED, nil); err != nil {
		t.Fatal(err)
	}
	starved.clockFactor, starved.task.pause = 1, func(bool) {}
	if _, err := p.Run(t.Context(), Run{Module: m}); !errors.Is(err, ErrOverloaded) {
		t.Errorf("error %v", err)
	}
	mustAllow(t, p, m)
}

// The caller gives up while its module computes, and the process stays for the other callers.
func TestAbandonedRunKeepsItsProcess(t *testing.T) {
	t.Parallel()
	p, m := newPool(t), named("allow")
	mustAllow(t, p, m)
	pid := pidOf(t, p, m, before)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	task := &p.slots[0].process.task
	pause := task.pause
	task.pause = func(paused bool) { // the run has begun when it gets a core
		cancel()
		pause(paused)
	}
	if _, err := p.Run(ctx, Run{Module: m}); err != nil && !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	mustAllow(t, p, m)
	if now := pidOf(t, p, m, before); now != pid {
		t.Errorf("the process %d was replaced by %d", pid, now)
	}
}

func TestPausedChildEndsWithNode(t *testing.T) {
	t.Parallel()
	node := exec.CommandContext(t.Context(), os.Args[0], "node")
	out, err := node.StdoutPipe()
	if err := errors.Join(err, node.Start()); err != nil {
		t.Fatal(err)
	}
	var pid int
	if _, err := fmt.Fscan(out, &pid); err != nil {
		t.Fatal(err)
	}
	child, err := unix.PidfdOpen(pid, 0)
	if err := errors.Join(err, node.Process.Kill()); err != nil {
		t.Fatal(err)
	}
	_ = node.Wait() // reports the signal
	n, err := 0, error(unix.EINTR)
	for errors.Is(err, unix.EINTR) {
		n, err = unix.Poll([]unix.PollFd{{Fd: int32(child), Events: unix.POLLIN}}, 60_000)
	}
	if err := errors.Join(err, unix.Close(child)); n != 1 || err != nil {
		t.Errorf("the child has not ended: %v", err)
	}
}

func TestResidentMemoryOfCompilation(t *testing.T) {
	t.Parallel()
	// The only function declares 268 million local variables.
	const module = "\x00asm\x01\x00\x00\x00\x01\x04\x01\x60\x00\x00\x03\x02\x01\x00\x0a\x09\x01\x07\x01\xff\xff\xff\x7f\x7f\x0b"
	p := newPool(t)
	if err := p.Check(t.Context(), "a", []byte(module)); reason(err) != "memory" {
		t.Errorf("error %v", err)
	}
}
