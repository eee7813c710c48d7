package work

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"syscall"

	"github.com/weir-store/weir/client/jobs"
	"github.com/weir-store/weir/cmd/weir/child"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// exitPermanent is the exit status that makes a job dead.
	exitPermanent = 100
	// maxOutput is the part of standard output that is read. Indented JSON is longer than the result that is stored.
	maxOutput    = 1 << 20
	maxErrorText = 4 << 10
)

// commandLine returns the arguments for the value of --exec. A program runs without a shell, which a container may not have.
// A missing one is an error, because it would spend the attempts of all jobs.
func commandLine(text string) ([]string, error) {
	text = strings.TrimSpace(text)
	_, err := exec.LookPath(text)
	switch {
	case text == "":
		return nil, errors.New("is required")
	case err == nil:
		return []string{text}, nil
	case !strings.ContainsAny(text, " \t\n;|&<>()$`'\"\\*?~"):
		return nil, fmt.Errorf("can't be run: %w", errors.Unwrap(err))
	}
	return []string{"/bin/sh", "-c", text}, nil
}

// program runs a process for each job.
type program struct {
	arguments   []string
	environment environment
	// notes receives the output of the processes that is not a result.
	notes io.Writer
	// kill is closed when interrupted processes get no more time to stop.
	kill <-chan struct{}
	// exclusive processes must not outlast their lease or the worker, since the next job changes the same system.
	exclusive bool
	log       *slog.Logger
}

// run implements jobs.Handler.
func (p *program) run(ctx context.Context, j *job.Lease) (any, error) {
	return p.runWith(ctx, j, j.Payload)
}

// runWith runs the process of a job with a standard input.
func (p *program) runWith(ctx context.Context, j *job.Lease, input []byte) (any, error) {
	c := exec.CommandContext(ctx, p.arguments[0], p.arguments[1:]...)
	c.Env = p.environment.of(j)
	stdout, stderr := &tail{limit: maxOutput}, &tail{limit: maxErrorText}
	c.Stdin, c.Stdout, c.Stderr = bytes.NewReader(input), stdout, io.MultiWriter(stderr, p.notes)
	c.SysProcAttr, c.WaitDelay = child.Attributes(), child.KillDelay // if the worker dies, another one runs the job
	c.SysProcAttr.Setsid = true                                      // without a terminal, a prompt fails instead of stopping the process for good
	running, ended := context.WithCancel(context.WithoutCancel(ctx))
	var cancelled child.Tree
	c.Cancel = func() error {
		cancelled = child.TreeOf(c.Process.Pid)
		// ErrTimeout matches ErrLeaseLost, but the lease outlasts the timeout by more than child.KillDelay.
		if cause := context.Cause(ctx); p.exclusive && errors.Is(cause, jobs.ErrLeaseLost) && !errors.Is(cause, jobs.ErrTimeout) {
			cancelled.Signal(syscall.SIGKILL)
			return nil
		}
		go func() {
			if sleep.Until(running, p.kill) {
				cancelled.Signal(syscall.SIGKILL)
			}
		}()
		cancelled.Signal(syscall.SIGTERM)
		return nil
	}
	err := p.execute(c)
	ended()
	if c.ProcessState == nil {
		return nil, &jobs.Error{Code: "start-failed", Err: err}
	}
	if ctx.Err() != nil {
		append(child.Tree{-c.Process.Pid}, cancelled...).Signal(syscall.SIGKILL) // usually no process is left
	}
	result := bytes.TrimSpace(bytes.TrimPrefix(stdout.bytes(), []byte("\uFEFF")))
	succeeded := c.ProcessState.Success() && !errors.Is(context.Cause(ctx), jobs.ErrTimeout)
	if succeeded && !stdout.truncated && json.Valid(result) {
		return json.RawMessage(result), nil
	}
	if len(result) > 0 {
		_, _ = fmt.Fprintf(p.notes, "%s\n", result) // the outcome of the job does not depend on it
	}
	if succeeded {
		return nil, nil
	}
	return nil, failureOf(c.ProcessState, stderr.bytes())
}

// execute starts a process and waits for it.
func (p *program) execute(c *exec.Cmd) error {
	if err := c.Start(); err != nil {
		return err
	}
	if p.exclusive {
		if release, err := child.GuardGroup(c.Process.Pid); err != nil {
			p.log.Warn("failed to guard the processes of a command; they can outlast the worker", "error", err)
		} else {
			defer release()
		}
	}
	return c.Wait()
}

func failureOf(ended *os.ProcessState, stderr []byte) error {
	e := &jobs.Error{Code: "exit-" + strconv.Itoa(ended.ExitCode()), Permanent: ended.ExitCode() == exitPermanent}
	if status, ok := ended.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		e.Code = "signal-" + strconv.Itoa(int(status.Signal()))
	}
	e.Err = errors.New(cmp.Or(strings.TrimSpace(strings.ToValidUTF8(string(stderr), "")), ended.String()))
	return e
}

// tail keeps the last bytes that are written to it.
type tail struct {
	limit     int
	kept      []byte
	truncated bool
}

func (t *tail) Write(p []byte) (int, error) {
	t.kept = append(t.kept, p...)
	t.truncated = t.truncated || len(t.kept) > t.limit
	if len(t.kept) > 2*t.limit {
		t.kept = append(t.kept[:0], t.bytes()...)
	}
	return len(p), nil
}

func (t *tail) bytes() []byte { return t.kept[max(len(t.kept)-t.limit, 0):] }
