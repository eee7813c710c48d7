// Package mirror contains weir mirror, which keeps tables in PostgreSQL equal to the caller's lists of objects.
package mirror

import (
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/registry/contract"
)

// options are the flags of weir mirror.
type options struct {
	to, schema               string
	types                    []string
	follow, allData, replace bool
	// interval is 0 if the size of a table determines it.
	interval time.Duration
}

// Command returns weir mirror.
func Command(target *remote.Target) *cobra.Command {
	var o options
	c := &cobra.Command{
		Use:   "mirror",
		Short: "Keep a copy of objects in PostgreSQL",
		Long: "Mirror makes a table for each type equal to the list of the objects that you can read. A table has a\n" +
			"column for each field of the type's contract, and the whole data as jsonb. Put the password of the\n" +
			"database into PGPASSWORD or ~/.pgpass. See weir docs show sql.",
		Example: "  weir mirror --to postgres://mirror@db.example.com/reports --type invoice --type customer --follow",
		RunE:    func(c *cobra.Command, _ []string) error { return run(c, target, o) },
	}

	f := c.Flags()
	f.SortFlags = false
	f.StringVar(&o.to, "to", "", "URL of the database, such as postgres://USER@HOST/DATABASE")
	f.StringArrayVar(&o.types, "type", nil, "type of the objects; repeat the flag for several")
	f.BoolVar(&o.follow, "follow", false, "keep running, and apply changes as they happen")
	f.BoolVar(&o.allData, "all-data", false, "the objects of all owners; requires data.read")
	f.StringVar(&o.schema, "schema", "", "schema of the tables, created if it is missing (default: the current one)")
	f.DurationVar(&o.interval, "interval", 0,
		"with --follow: time between comparisons of all rows (default: 1m for each 10,000 rows, at least 30s)")
	f.BoolVar(&o.replace, "replace", false, "replace the rows of tables that are a copy for another caller or cluster")
	target.Register(c)

	return c
}

func run(c *cobra.Command, target *remote.Target, o options) error {
	if err := o.check(); err != nil {
		return err
	}

	config, hasPassword, err := parseURL(o.to)
	if err != nil {
		return err
	}

	if config.ConnectTimeout == 0 {
		config.ConnectTimeout = max(target.Timeout, 0)
	}

	if hasPassword {
		c.PrintErrln("warning: other users of this machine can see the password in --to; use PGPASSWORD or ~/.pgpass")
	}

	m := &mirror{options: o, config: config, target: target}
	m.report = &report{command: c, target: target, progress: terminal.NewBar(os.Stderr)}
	defer m.closeDatabase(c.Context())
	defer m.report.progress.Clear()

	if o.follow {
		return explain(m.followUntilStopped(c.Context()))
	}

	err = m.copyOnce(c.Context())
	if lacksReadData(err) {
		m.stop(c.Context(), err)
	}

	return explain(err)
}

// check returns a usage error for the first wrong flag.
func (o *options) check() error {
	isReserved := func(name string) bool { return contract.CheckType(name) != nil }

	switch {
	case o.to == "":
		return &failure.UsageError{Key: "--to", Problem: "is missing", Fix: urlFix}
	case len(o.types) == 0:
		return &failure.UsageError{Key: "--type", Problem: "is missing", Fix: "name the type of the objects"}
	case slices.ContainsFunc(o.types, func(list string) bool { return strings.Trim(list, ", ") == "" }):
		return &failure.UsageError{Key: "--type", Problem: "is empty", Fix: "name the type of the objects"}
	case slices.ContainsFunc(o.types, isReserved):
		return &failure.UsageError{Key: "--type", Problem: "is reserved", Fix: "name a type of your application"}
	case len(o.schema) > maxNameBytes || !utf8.ValidString(o.schema):
		return &failure.UsageError{Key: "--schema", Problem: "is not a name in PostgreSQL", Fix: "use at most 63 bytes"}
	case o.interval != 0 && !o.follow:
		return &failure.UsageError{Key: "--interval", Problem: "applies only with --follow", Fix: "add it, or omit this"}
	case o.interval != 0 && o.interval < time.Second:
		return &failure.UsageError{Key: "--interval", Problem: "is too short", Fix: "use at least 1s"}
	}

	return nil
}
