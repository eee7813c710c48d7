package bulk

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// export is one run of weir export.
type export struct {
	input portable.ExportInput
	// fields are the columns of --fields; nil without it.
	fields      *fieldWriter
	at, files   string
	raw, withID bool
	runner      op.Runner
	progress    *terminal.Bar
	totals      exportTotals
	warnings    pageWarnings
}

// exportTotals are the output of weir export.
type exportTotals struct {
	Revision uint64 `json:"revision"`
	Objects  int    `json:"objects"`
	Versions int    `json:"versions"`
	Redacted int    `json:"redacted"`
	Erased   int    `json:"erased"`
	Outdated int    `json:"outdated,omitempty"`
	Files    int    `json:"files,omitempty"`
	Denied   uint64 `json:"denied,omitempty"`
}

// versionWriter writes the items of object.export.
type versionWriter interface {
	Write(version []byte) error
	Close() error
}

func exportCommand(target *remote.Target, progress *terminal.Bar) *cobra.Command {
	e := &export{progress: progress}
	var fields []string
	c := &cobra.Command{
		Use: "export FILE", Short: "Write objects to a CSV or JSON file",
		Long: "Export writes the objects that you can read, as of one revision. The name of the file selects the format: .csv for a\n" +
			"table, .jsonl for a package with a checksum, and either with .gz; - prints a package. The file appears only when it\n" +
			"is complete. See weir docs show import-export.",
		Example: "  weir export customers.csv --type customer --fields id,data.email\n  weir export history.jsonl.gz --versions",
		RunE:    func(c *cobra.Command, args []string) error { return e.run(c, args[0], fields, target) },
	}

	f := c.Flags()
	f.StringVar(&e.input.Type, "type", "", "only objects of this type")
	f.StringVar(&e.input.Filter, "filter", "", "only objects that satisfy this condition, as for weir object list")
	f.StringVar(&e.input.TimeZone, "time-zone", "",
		"the IANA time zone of the times without an offset in time(), such as Europe/Berlin (default UTC)")
	f.BoolVar(&e.input.Strict, "strict", false, "fail if the filter has findings")
	f.StringVar(&e.input.Search, "search", "", "only objects that contain these words")
	f.StringVar((*string)(&e.input.ScopeID), "scope-id", "", "only objects that you read because they are shared into this scope")
	f.StringVar((*string)(&e.input.EnvironmentID), "environment-id", "", "only objects in this environment, and those shared into it")
	f.StringVar(&e.input.Through, "through", "",
		"only objects that inherit access from these objects: at most 200 IDs, separated by commas")
	f.BoolVar(&e.input.OwnedOnly, "owned-only", false, "only objects that you own")
	f.BoolVar(&e.input.AllData, "all-data", false, "the objects of all owners, of one --type; requires data.read")
	f.StringVar(&e.input.Include, "include", "", "tombstoned: also export your deleted objects")
	f.StringVar(&e.input.IDs, "ids", "", "only these objects: at most 200 IDs, separated by commas")
	f.BoolVar(&e.input.Versions, "versions", false, "write all versions into the package, instead of the newest ones")
	f.StringVar(&e.files, "files", "", "also export the files of the objects; this folder gets the newest bytes of each under its ID")
	f.StringVar(&e.at, "at", "", "export an earlier state: a revision, or a time such as 2026-03-01T00:00:00Z")
	f.StringArrayVar(&fields, "fields", nil, "paths of the CSV columns, such as id,data.name (default: all paths in data)")
	f.BoolVar(&e.withID, "with-id", false, "add the ID and the version of each object to CSV, so that weir import --by-id can apply your edits")
	f.BoolVar(&e.raw, "raw", false, "do not put apostrophes before texts that a spreadsheet would read as formulas or numbers")
	return c
}

func (e *export) run(c *cobra.Command, path string, fields []string, target *remote.Target) (err error) {
	name, zipped := strings.CutSuffix(strings.ToLower(path), ".gz")
	table := strings.HasSuffix(name, ".csv")
	switch {
	case !table && !strings.HasSuffix(name, ".jsonl") && path != "-":
		return &failure.UsageError{Key: path, Problem: "has no known format", Fix: "use a name that ends in .csv, .jsonl, .csv.gz or .jsonl.gz"}
	case table && e.input.Versions:
		return &failure.UsageError{Key: "--versions", Problem: "does not apply to CSV, which has the newest versions", Fix: "export a .jsonl file"}
	case table && e.files != "":
		return &failure.UsageError{Key: "--files", Problem: "does not apply to CSV, which cannot list files", Fix: "export a .jsonl file"}
	case e.files != "" && e.input.AllData:
		return &failure.UsageError{Key: "--files", Problem: "does not apply to --all-data", Fix: "omit one of them"}
	case e.files != "" && os.MkdirAll(e.files, 0o700) != nil:
		return &failure.UsageError{Key: "--files", Problem: "is not a folder, and can't be created", Fix: "name a folder that you can write to"}
	case !table && fields != nil:
		return &failure.UsageError{Key: "--fields", Problem: "applies only to CSV", Fix: "export a .csv file"}
	case e.withID && (!table || fields != nil):
		return &failure.UsageError{Key: "--with-id", Problem: "applies only to CSV without --fields", Fix: "export a .csv file, or add id,version to --fields"}
	case fields != nil:
		if e.fields, err = parseFields(strings.Join(fields, ",")); err != nil {
			return err
		}
		e.input.Versions = e.fields.needsFirst()
	}

	if e.runner, _, err = connect(c.Context(), target, &e.input.ScopeID, &e.input.EnvironmentID); err != nil {
		return err
	}
	defer e.warnings.print(c)

	if path == "-" {
		return e.write(c.Context(), c.OutOrStdout(), "")
	}
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		return &failure.UsageError{Key: path, Problem: "is not a regular file", Fix: "use another name"}
	}
	dir := ""
	if table {
		dir = filepath.Dir(path)
	}
	err = local.Replace(c.Context(), path, func(ctx context.Context, w io.Writer) error {
		if !zipped {
			return e.write(ctx, w, dir)
		}
		z := gzip.NewWriter(w)
		if err := e.write(ctx, z, dir); err != nil {
			return err
		}
		return z.Close()
	})
	if err != nil {
		return local.Unwritable(path, err)
	}

	t := e.totals
	if table && (t.Erased > 0 || t.Redacted > 0 && !e.withID) {
		c.PrintErrf("warning: CSV cannot mark that %d versions have fields hidden from you and %d are erased; to edit and import them, export with --with-id\n", t.Redacted, t.Erased)
	}
	if t.Outdated > 0 {
		c.PrintErrf("warning: %d versions are outdated copies, of which the partner has newer ones\n", t.Outdated)
	}

	if t.Objects == 0 && e.input.ScopeID != "" && e.warnings.warning == "" {
		c.PrintErrln("note: an export with --scope-id needs a membership; for your own objects, use --owned-only without it")
	}
	counts := fmt.Sprintf("%d objects, %d versions", t.Objects, t.Versions)
	if e.files != "" {
		counts += fmt.Sprintf(", %d files", t.Files)
	}
	return target.Report(c, t, fmt.Sprintf("%s, as of revision %d\n", counts, t.Revision))
}

// page is a page of object.export with its items unparsed.
type page struct {
	Items      []json.RawMessage  `json:"items"`
	NextCursor string             `json:"next_cursor"`
	Warning    string             `json:"warning"`
	Denied     uint64             `json:"denied"`
	Findings   *[]op.GuardFinding `json:"findings"`
	revision   uint64

	OffersOmitted bool `json:"offers_omitted"`
}

// write writes a package, or CSV if tableDir names the directory for its temporary file. It fetches a page while it writes the one before.
func (e *export) write(ctx context.Context, out io.Writer, tableDir string) error {
	defer e.progress.Clear()
	first, err := e.fetch(ctx, "")
	if err != nil {
		return err
	}
	e.totals.Revision = first.revision

	w, err := e.writer(ctx, out, tableDir)
	if err != nil {
		return err
	}

	group, ctx := errgroup.WithContext(ctx)
	pages := make(chan page, 2)
	group.Go(func() (err error) {
		defer close(pages)
		for p := first; err == nil; p, err = e.fetch(ctx, p.NextCursor) {
			select {
			case pages <- p:
			case <-ctx.Done():
				return ctx.Err()
			}
			if p.NextCursor == "" {
				break
			}
		}
		return err
	})
	group.Go(func() error { return e.copy(ctx, w, pages) })
	if err := group.Wait(); err != nil {
		return err
	}
	return w.Close()
}

func (e *export) fetch(ctx context.Context, cursor string) (p page, err error) {
	in := e.input
	in.Paging = op.Paging{Limit: op.MaxLimit, Cursor: cursor}
	call := &op.Call{Op: portable.Export.Name, Operation: portable.Export.Operation, RequestID: verbs.Random()}
	if cursor == "" {
		call.At = e.at
	}
	if call.Input, err = op.Marshal(in); err != nil {
		return p, err
	}
	reply, err := e.runner.Run(ctx, call)
	if err != nil {
		return p, &failure.CallError{RequestID: call.RequestID, Flags: flagNames, Err: err}
	}
	p.revision = reply.Revision
	err = op.Unmarshal(reply.Output, &p)
	return p, err
}

func (e *export) writer(ctx context.Context, out io.Writer, tableDir string) (versionWriter, error) {
	if e.fields != nil {
		return e.fields, e.fields.start(out, e.raw)
	}
	if tableDir != "" {
		spool, err := local.Scratch(tableDir)
		if err != nil {
			return nil, err
		}
		return dataWriter{datafile.NewTableWriter(out, spool, e.raw), spool, e.withID}, nil
	}
	me, err := caller(ctx, e.runner)
	if err != nil {
		return nil, err
	}
	now := state.Time(time.Now().UnixMicro())
	return datafile.NewPackageWriter(out, datafile.Manifest{Revision: e.totals.Revision, ExportedAt: now.String(), ExportedBy: string(me)})
}

// copy writes and counts the versions of all pages. The files of an object follow its versions.
func (e *export) copy(ctx context.Context, w versionWriter, pages <-chan page) error {
	t, last := &e.totals, urn.ID("")
	for p := range pages {
		t.Denied += p.Denied
		e.warnings.add(p.Warning, p.Findings, p.Denied)
		e.warnings.offersOmitted = e.warnings.offersOmitted || p.OffersOmitted

		for _, version := range p.Items {
			if id := bytes.Trim(canon.Peek(version, "id"), `"`); urn.ID(id) != last {
				if err := e.copyFiles(ctx, w, last); err != nil {
					return err
				}
				t.Objects, last = t.Objects+1, urn.ID(id)
			}
			t.Versions++
			if canon.Peek(version, "redacted") != nil {
				t.Redacted++
			} else if canon.Peek(version, "data") == nil {
				t.Erased++
			}
			if canon.Peek(version, "outdated") != nil {
				t.Outdated++
			}

			if err := w.Write(version); err != nil {
				return err
			}
		}

		e.progress.Show(0, 0, fmt.Sprintf("%d objects", t.Objects))
	}
	return e.copyFiles(ctx, w, last)
}

// dataWriter writes the data of versions as a table.
type dataWriter struct {
	table *datafile.TableWriter
	spool io.Closer
	// withID adds the columns id, version and redacted, and gives the columns of the data the prefix "data.".
	withID bool
}

func (w dataWriter) Write(version []byte) error {
	data := canon.Peek(version, "data")
	if data == nil {
		return nil
	}
	if !w.withID {
		return w.table.Write(data)
	}
	row := fmt.Appendf(nil, `{"data":%s,"id":%s`, data, canon.Peek(version, "id"))
	if paths := canon.Peek(version, "redacted"); paths != nil {
		row = fmt.Appendf(row, `,"redacted":%s`, paths)
	}
	return w.table.Write(fmt.Appendf(row, `,"version":%s}`, canon.Peek(version, "version")))
}

func (w dataWriter) Close() error { return errors.Join(w.table.Close(), w.spool.Close()) }
