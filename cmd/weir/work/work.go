// Package work is the command weir job work: a worker that runs a program for each job.
package work

import (
	"fmt"
	"io"
	"log/slog"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client/jobs"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/scheduling/job"
)

const maxConcurrency = 1000

type flags struct {
	queue, exec                  string
	names                        []string
	max, concurrency, visibility int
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
			"The command gets WEIR_JOB_ID, WEIR_JOB_NAME, WEIR_JOB_ATTEMPT, WEIR_LEASE_TOKEN and WEIR_SERVER. WEIR_TOKEN is the token\n" +
			"of the job's grant, if it has one; the command never gets the worker's token.\n\n" +
			"After SIGTERM or Ctrl-C the commands get SIGTERM, and 10 s later SIGKILL. Unfinished jobs return to the queue without\n" +
			"losing an attempt. A command is stopped in the same way if its job is cancelled or its lease is lost.",
		Example: "  weir job work --queue reports --exec ./render.sh --concurrency 4\n" +
			"  weir job work --queue mail --name mail.welcome --exec 'python3 send.py' --max 10",
	}
	c.Flags().StringVar(&f.queue, "queue", "", "queue to take jobs from (required)")
	c.Flags().StringVar(&f.exec, "exec", "", "program to run, or a command line for /bin/sh (required)")
	c.Flags().StringSliceVar(&f.names, "name", nil, "only jobs with one of these names, separated by commas")
	c.Flags().IntVar(&f.max, "max", 0, "exit after this many jobs; by default the worker runs until it is stopped")
	c.Flags().IntVar(&f.concurrency, "concurrency", 1, "number of jobs that run at a time")
	c.Flags().IntVar(&f.visibility, "visibility-seconds", 0, "how soon the jobs run again if this worker dies; by default as the jobs define")
	c.RunE = func(c *cobra.Command, _ []string) error { return run(c, target, &f) }
	return c
}

func (f *flags) check() error {
	switch {
	case f.queue == "":
		return &failure.UsageError{Key: "--queue", Problem: "is required", Fix: "name the queue; weir queue list shows those with jobs"}
	case f.max < 0:
		return &failure.UsageError{Key: "--max", Problem: "is negative", Fix: "use a number of jobs, or omit it"}
	case f.concurrency < 1 || f.concurrency > maxConcurrency:
		return &failure.UsageError{Key: "--concurrency", Problem: "is out of range", Fix: fmt.Sprintf("use a number from 1 to %d", maxConcurrency)}
	}
	return nil
}

func run(c *cobra.Command, target *remote.Target, f *flags) error {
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
	out, notes := &lockedWriter{w: c.OutOrStdout()}, &lockedWriter{w: c.ErrOrStderr()}
	log := slog.New(slog.NewTextHandler(notes, nil))
	err = jobs.Work(c.Context(), target.Renewing(runner, endpoint), f.queue, newProgram(arguments, endpoint.Servers, notes).run,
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
