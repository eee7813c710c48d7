// Package work contains the commands weir job work and weir deployment work: workers that run a program for each job.
package work

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client/jobs"
	"github.com/weir-store/weir/cmd/weir/child"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	maxConcurrency = 1000
	// maxGrace is the longest timeout of a job, in seconds.
	maxGrace = 7 * 24 * 3600
)

type flags struct {
	queue, exec                         string
	names                               []string
	max, concurrency, visibility, grace int
}

// Command returns the command.
func Command(target *remote.Target) *cobra.Command {
	var f flags
	c := &cobra.Command{
		Use: "work", Short: "Run a command for each job of a queue",
		Long: "Work reserves jobs and starts the command for each, with the payload on standard input. It extends the lease while the\n" +
			"command runs, and prints a line for each outcome.\n\n" +
			"Exit status 0 completes the job, and JSON on standard output is its result. Status 100 makes the job dead. Any other\n" +
			"status retries it. The last 4 KiB of standard error are the error text.\n\n" +
			"The command gets WEIR_JOB_ID, WEIR_JOB_NAME, WEIR_JOB_ATTEMPT, WEIR_LEASE_TOKEN and WEIR_SERVER, and for the job of a\n" +
			"schedule WEIR_JOB_SCHEDULE_ID and WEIR_JOB_SCHEDULED_FOR. WEIR_TOKEN is the token of the job's grant, if it has one.\n" +
			"The command never gets the worker's token, and WEIR_CONTEXTS=false makes weir ignore saved logins. It can still read\n" +
			"the files of the worker's user.\n\n" +
			"A command gets SIGTERM, and 10 s later SIGKILL, if its job is cancelled, loses its lease, or exceeds timeout_seconds.\n" +
			"After a timeout, the attempt fails with the code timeout.\n\n" +
			"After SIGTERM, SIGHUP or Ctrl-C the worker takes no more jobs, and stops the commands that outlast --grace-seconds. A second\n" +
			"signal kills them at once. Unfinished jobs return to the queue without losing an attempt.",
		Example: "  weir job work --queue reports --exec ./render.sh --concurrency 4\n" +
			"  weir job work --queue mail --name mail.welcome --exec 'python3 send.py' --max 10",
	}
	c.Flags().StringVar(&f.queue, "queue", "", "queue to take jobs from (required)")
	c.Flags().StringSliceVar(&f.names, "name", nil, "only jobs with one of these names, separated by commas")
	c.Flags().IntVar(&f.concurrency, "concurrency", 1, "number of jobs that run at a time")
	f.addShared(c)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if f.queue == "" {
			return &failure.UsageError{Key: "--queue", Problem: "is required", Fix: "name the queue; weir queue list shows those with jobs"}
		}
		return run(c, target, &f, func(_ op.Runner, _ remote.Endpoint, p *program) (string, jobs.Handler, error) {
			return f.queue, p.run, nil
		})
	}
	return c
}

// addShared adds the flags of both commands.
func (f *flags) addShared(c *cobra.Command) {
	c.Flags().StringVar(&f.exec, "exec", "", "program to run, or a command line for /bin/sh (required)")
	c.Flags().IntVar(&f.max, "max", 0, "exit after this many jobs; by default the worker runs until it is stopped")
	c.Flags().IntVar(&f.visibility, "visibility-seconds", 0, "how soon the jobs run again if this worker dies; by default as the jobs define")
	c.Flags().IntVar(&f.grace, "grace-seconds", 20, "how long running jobs can continue after SIGTERM or Ctrl-C")
}

func (f *flags) check() error {
	switch {
	case f.max < 0:
		return &failure.UsageError{Key: "--max", Problem: "is negative", Fix: "use a number of jobs, or omit it"}
	case f.grace < 0 || f.grace > maxGrace:
		return &failure.UsageError{Key: "--grace-seconds", Problem: "is out of range", Fix: fmt.Sprintf("use a number from 0 to %d", maxGrace)}
	case f.concurrency < 1 || f.concurrency > maxConcurrency:
		return &failure.UsageError{Key: "--concurrency", Problem: "is out of range", Fix: fmt.Sprintf("use a number from 1 to %d", maxConcurrency)}
	}
	return nil
}

// selector returns the queue of a worker, and the handler that runs the program for one of its jobs.
type selector func(r op.Runner, e remote.Endpoint, p *program) (queue string, h jobs.Handler, err error)

func run(c *cobra.Command, target *remote.Target, f *flags, choose selector) error {
	if err := f.check(); err != nil {
		return err
	}
	arguments, err := commandLine(f.exec)
	if err != nil {
		return &failure.UsageError{Key: "--exec", Problem: err.Error(), Fix: "name an executable file, such as ./work.sh, or give a command line in quotes"}
	}
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}
	environment, err := newEnvironment(endpoint)
	if err != nil {
		return err
	}
	out, notes := &lockedWriter{w: c.OutOrStdout()}, &lockedWriter{w: c.ErrOrStderr()}
	log := slog.New(slog.NewTextHandler(notes, nil))
	if err := child.HideProcess(); err != nil {
		log.Warn("failed to hide the memory and the environment of the worker from its commands", "error", err)
	}
	second, stop := secondSignal()
	defer stop()
	p := &program{arguments: arguments, environment: environment, notes: notes, log: log, kill: second}
	renewing := target.Renewing(runner, endpoint)
	queue, handler, err := choose(renewing, endpoint, p)
	if err != nil {
		return err
	}
	ctx := c.Context()
	if !signal.Ignored(syscall.SIGHUP) { // a closed terminal must not leave commands running without their leases
		ctx, stop = signal.NotifyContext(ctx, syscall.SIGHUP)
		defer stop()
	}
	defer context.AfterFunc(ctx, func() {
		_, _ = fmt.Fprintf(notes, "stopping; running jobs have %d s to finish, and a second signal kills them\n", f.grace) // only a hint
	})()
	err = jobs.Work(ctx, renewing, queue, handler,
		jobs.GracePeriod(time.Duration(f.grace)*time.Second), jobs.Interrupt(second),
		jobs.Names(f.names...), jobs.Max(f.max), jobs.Concurrency(f.concurrency), jobs.Visibility(f.visibility), jobs.Logger(log),
		jobs.OnFinish(func(j job.Job) {
			if err := show(out, target.Output, &j); err != nil {
				log.Warn("failed to print the outcome of a job", "job", j.ID, "error", err)
			}
		}))
	if err != nil {
		return &failure.CallError{Err: err, Flags: map[string]string{"queue": "--queue", "names": "--name", "visibility_seconds": "--visibility-seconds"}}
	}
	return nil
}

// secondSignal returns a channel that is closed at the second SIGTERM or Ctrl-C. The third one ends the program.
func secondSignal() (<-chan struct{}, context.CancelFunc) {
	signals := make(chan os.Signal, 2)
	signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		defer cancel()
		defer signal.Stop(signals)
		for range 2 {
			sleep.Until(ctx, signals)
		}
	}()
	return ctx.Done(), cancel
}

// show prints a job after an attempt.
func show(w io.Writer, format output.Format, j *job.Job) error {
	if !format.ForPeople() {
		return output.Print(w, format, j)
	}
	line := fmt.Sprintf("%s  %s  %s  %s  attempts %d of %d", time.Now().Format(time.TimeOnly), j.ID, j.Name, j.Status, j.Attempts, j.MaxAttempts)
	if j.Error != nil {
		line += "  " + j.Error.Code
	}
	_, err := fmt.Fprintln(w, output.Clean(line))
	return err
}

// lockedWriter lets concurrent jobs share a writer.
type lockedWriter struct {
	mu sync.Mutex
	w  io.Writer
}

func (l *lockedWriter) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.w.Write(p)
}
