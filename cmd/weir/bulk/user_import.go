package bulk

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/datafile"
)

// userImport is one run of weir user import.
type userImport struct {
	read              datafile.Options
	report            userReport
	dryRun, noSuspend bool
	command           *cobra.Command
	progress          *terminal.Bar
}

// UserImport returns weir user import.
func UserImport(target *remote.Target) *cobra.Command {
	var u userImport
	c := &cobra.Command{
		Use: "import FILE", Short: "Create users with their addresses and password hashes from a CSV, XLSX or JSON file.",
		Long: "Import creates a user from each row, and reports the former and the new ID. It reads the columns id, email, password_hash\n" +
			"and display_name, and exports of Django's auth_user and Supabase's auth.users. The addresses count as verified, and no e-mail\n" +
			"is sent. It needs the key of a host or a cluster administrator; - reads the standard input.\n\n" +
			"A row that fails does not stop the others, and the exit status is then 1. Repeat the command after a failure or an\n" +
			"interruption: rows that have an account keep it. See weir docs show accounts.",
		Example: "  weir user import users.csv --dry-run\n  weir user import users.csv --report user-ids.csv --column 'login=email'",
		Args:    cobra.ExactArgs(1),
		RunE: func(c *cobra.Command, args []string) error {
			u.command, u.progress = c, terminal.NewBar(os.Stderr)
			return u.run(args[0], target)
		},
	}
	f := c.Flags()
	f.StringVar(&u.report.path, "report", "", "CSV or .jsonl file for the former and the new ID of each row; an existing report is continued (default: print them)")
	f.BoolVar(&u.dryRun, "dry-run", false, "check the file without calling the store")
	f.BoolVar(&u.noSuspend, "no-suspend", false, "leave inactive users active, to import their objects; then repeat the command without this flag")
	f.StringArrayVar(&u.read.Columns, "column", nil, "NAME=FIELD reads a column of a CSV file as former_id, email, password_hash, plain_password, display_name or is_active; NAME=skip ignores it")
	addTableFlags(c, &u.read)
	return c
}

func (u *userImport) run(path string, target *remote.Target) error {
	rows, err := u.readRows(path)
	if err != nil {
		return err
	}
	summary := userSummary{DryRun: u.dryRun}
	if !u.dryRun {
		summary.ID = "user-import-" + verbs.Random()[:16]
		if err := u.send(rows, filepath.Base(path), summary.ID, target); err != nil {
			return err
		}
	}
	summary.add(rows, u.print)
	if err := target.Report(u.command, summary, summary.text(u.report.path == "")); err != nil || summary.Failed == 0 {
		return err
	}
	return &failure.ExitError{Status: fault.ExitFailure}
}

func (u *userImport) print(text string) { u.command.PrintErrln(output.Clean(text)) }

// readRows reads the file, and prints what was guessed or skipped.
func (u *userImport) readRows(path string) ([]*userRow, error) {
	source, err := openSource(u.command, path)
	if err != nil {
		return nil, err
	}
	defer source.close()
	if err := source.checkReport(u.report.path); err != nil {
		return nil, err
	}
	u.read.Raw = true // an apostrophe can be a part of a password
	file, err := source.scan(u.read)
	if err != nil {
		return nil, err
	}
	readAsText(file)
	layout, ignored, err := findUserLayout(file)
	if err != nil {
		return nil, &failure.UsageError{Key: path, Problem: output.Clean(err.Error())}
	}
	for _, note := range file.FileNotes() {
		if strings.HasPrefix(note, datafile.GuessedEncoding) { // it quotes a cell, which may be a password
			note = datafile.GuessedEncoding + "; if that is wrong, use --encoding"
		}
		u.print("note: " + note)
	}
	switch {
	case layout[fieldPlain] != "":
		u.print(fmt.Sprintf("note: the column %.60q is read as passwords, not as hashes", layout[fieldPlain]))
	case layout[fieldHash] == "":
		u.print("note: no column has passwords or hashes, so the users set theirs by a reset; to name one, use --column 'NAME=password_hash'")
	}
	if len(ignored) > 0 {
		u.print(fmt.Sprintf("note: these columns are not imported: %.1000s", strings.Join(ignored, ", ")))
	}
	return readUsers(file, layout, time.Now())
}

// send creates the accounts, and saves the report also after an error.
func (u *userImport) send(rows []*userRow, file, id string, target *remote.Target) error {
	ctx, stop := local.UntilHangup(u.command.Context())
	defer stop()
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}

	runner = target.ForLongSeries(runner, endpoint)
	s := &userSender{runner: remote.Adjusting(runner, func(call *op.Call) { call.RequestID = id }), file: file}
	if s.me, err = caller(ctx, s.runner); err != nil {
		return err
	}
	if s.earlier, err = u.report.open(u.command); err != nil {
		return err
	}
	done, err := u.sendRows(ctx, s, rows)
	unsaved := u.report.save(rows)
	if err == nil {
		return unsaved
	}
	if done > 0 {
		u.print(fmt.Sprintf("stopped after %d of %d rows; to continue, repeat the command", done, len(rows)))
	}
	return cmp.Or(unsaved, explained(err, id))
}

// sendRows sends the rows that have not failed, and returns how many it has finished.
func (u *userImport) sendRows(ctx context.Context, s *userSender, rows []*userRow) (int64, error) {
	defer u.progress.Clear()
	group, running := errgroup.WithContext(ctx)
	group.SetLimit(maxParallel)
	var done atomic.Int64
	for i, r := range rows {
		if running.Err() != nil {
			break
		}
		if r.Status == portable.Failed {
			continue
		}
		r.inactive = r.inactive && !u.noSuspend
		group.Go(func() error {
			err := s.send(running, r)
			if err == nil {
				done.Add(1)
			}
			return err
		})
		if i%100 == 0 {
			u.progress.Show(int64(i), int64(len(rows)), fmt.Sprintf("%d of %d rows", i, len(rows)))
		}
	}
	err := group.Wait()
	return done.Load(), cmp.Or(ctx.Err(), err) // an interruption also ends the calls in flight
}
