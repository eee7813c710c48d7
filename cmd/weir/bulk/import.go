package bulk

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/nodeschema"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// importOptions are the flags of weir import.
type importOptions struct {
	read datafile.Options
	// input has the members that all calls share.
	input                             portable.ImportInput
	objectType, resume, report, files string
	parallel                          int
	byID, matchColumns, move          bool
	references                        []string
	links                             links
}

// maxParallel limits the batches in memory.
const maxParallel = 16

func importCommand(target *remote.Target, progress *terminal.Bar) *cobra.Command {
	var o importOptions
	c := &cobra.Command{
		Use: "import FILE", Short: "Create objects from CSV, XLSX or JSON",
		Long: "Import creates an object from each row of a CSV file or an XLSX workbook, or from each object of a JSON or\n" +
			"JSON Lines file. It also reads the packages of weir export, with their versions. The format follows from the\n" +
			"content; - reads the standard input.\n\n" +
			"A file that cannot be parsed is refused before anything is written. A row that the store refuses does not stop the\n" +
			"others, and the exit status is then 1. See weir docs show import-export.",
		Example: "  weir import customers.csv --type customer --dry-run\n  weir import customers.csv --type customer --key email --column 'Postal code=zip:text'\n" +
			"  weir import music.xlsx --sheet Albums --type album --match-columns --reference artist=name\n" +
			"  weir import edited.csv --by-id\n  weir import notes.csv --type note --owner-from user_id --translate user_id=user-ids.csv",
		RunE: func(c *cobra.Command, args []string) error { return o.run(c, args[0], target, progress) },
	}

	f := c.Flags()
	f.StringVar(&o.objectType, "type", "", "type of the objects; for a package, the only type to import")
	f.BoolVar(&o.input.DryRun, "dry-run", false, "print the columns, counts and errors without changing anything")
	f.StringVar(&o.input.Key, "key", "", "unique constraint of the type; a row is merged into the object that has its values")
	f.BoolVar(&o.move, "move", false,
		"with --key, give an existing object the owner and the scope of its row, and end its other shares")
	f.BoolVar(&o.byID, "by-id", false, "update the objects that the column id of an exported CSV file names, with the cells that differ")
	f.StringVar((*string)(&o.input.ScopeID), "scope-id", "", "scope into which each new object is shared")
	f.StringVar(&o.input.Level, "level", "", "level of that share: read (default), write or admin")
	f.StringVar((*string)(&o.input.EnvironmentID), "environment-id", "", "environment in which the objects are created")
	f.StringArrayVar(&o.read.Columns, "column", nil, "NAME=PATH:KIND sets the field and the kind of a column: text, number, boolean, json, date-dmy, date-mdy or skip")
	f.BoolVar(&o.matchColumns, "match-columns", false,
		"import a column such as 'Unit price' as the declared field with that title, or with a name such as unit_price")
	f.StringArrayVar(&o.references, "reference", nil,
		"PATH=KEY replaces each value at a reference by the ID of the object or the row that has it as its unique key")
	f.StringVar(&o.links.id, "id-from", "", "column with the former ID of each row, for --report")
	f.StringArrayVar(&o.links.translate, "translate", nil,
		"PATH=REPORT replaces the former IDs at a path by the new ones in the report of another import; "+
			"PATH alone refers to other rows")
	f.StringVar(&o.links.owner, "owner-from", "", "column with the user that creates and owns each object; requires the token of a host")
	f.StringVar(&o.links.scope, "scope-from", "", "column with the scope into which each object is shared; an empty cell shares nothing")
	f.StringVar(&o.read.Decimal, "decimal", "", "decimal separator of the numbers: , or .")
	f.StringVar(&o.read.TimeZone, "time-zone", "",
		"zone of the times without an offset in fields with the format date-time, such as Europe/Berlin (default: UTC)")
	addTableFlags(c, &o.read)
	f.BoolVar(&o.read.Raw, "raw", false, "keep the apostrophes with which weir export marks texts")
	f.BoolVar(&o.read.NoVerify, "no-verify", false, "import a package although it was changed or is incomplete")
	f.StringVar(&o.files, "files", "", "folder that weir export --files wrote; also import the files that the package lists")
	f.StringVar(&o.report, "report", "", "CSV or .jsonl file for the line, former ID, new ID and error of each row")
	f.StringVar(&o.resume, "resume", "", "ID of an import of the last 24 hours to continue, with the same file and options")
	f.IntVar(&o.parallel, "parallel", 4, "batches in flight; 1 creates the objects in the order of the file, as --key does")
	return c
}

// addTableFlags adds the flags that describe the form of a table.
func addTableFlags(c *cobra.Command, o *datafile.Options) {
	f := c.Flags()
	f.StringVar(&o.Sheet, "sheet", "", "name or position of the sheet in an XLSX workbook (default: the first table)")
	f.StringVar(&o.Separator, "separator", "", "separator of the cells, such as ';' or tab (default: detected)")
	f.StringVar(&o.Encoding, "encoding", "", "encoding of a file without a byte-order mark (default: UTF-8, else Windows-1252)")
	f.IntVar(&o.HeaderLine, "header-line", 0, "line with the names of the columns; earlier lines are skipped (default: detected)")
}

func (o *importOptions) run(c *cobra.Command, path string, target *remote.Target, progress *terminal.Bar) (err error) {
	source, err := openSource(c, path)
	if err != nil {
		return err
	}

	defer source.close()
	if err := source.checkReport(o.report); err != nil {
		return err
	}

	progress.Show(0, 0, "reading the file")
	file, err := source.scan(o.read)
	progress.Clear()
	if err != nil {
		return err
	}

	if err := o.check(file); err != nil {
		return err
	}

	if err := o.links.load(c, file, o); err != nil {
		return err
	}

	runner, endpoint, err := connect(c.Context(), target, &o.input.ScopeID, &o.input.EnvironmentID)
	if err != nil {
		return err
	}

	r := &results{command: c, progress: progress, file: file, summary: summary{DryRun: o.input.DryRun, Columns: file.Columns, Errors: []outcome{}}}
	r.hasOwners = o.links.owner != ""
	d := &importplan.Destination{Runner: runner, Scope: o.input.ScopeID, Environment: cmp.Or(o.input.EnvironmentID, endpoint.Branch), Note: r.note}
	d.Warn = r.warn
	d.MatchColumns = o.matchColumns
	if o.byID {
		for _, note := range file.FileNotes() {
			r.note(note)
		}
	} else if r.plan, err = o.prepare(c.Context(), file, d, endpoint.Org); err != nil {
		return explained(err, "")
	}

	me, err := caller(c.Context(), runner)
	if err != nil {
		return err
	}

	s := &sender{runner: runner, progress: progress, options: o, digest: o.digest(file, me, endpoint)}
	s.plan = r.plan
	if err := s.identify(time.Now()); err != nil {
		return err
	}

	if r.report, err = openReport(c, o.report); err != nil {
		return &failure.UsageError{Key: "--report", Problem: "can't be written: " + err.Error()}
	}

	if !o.input.DryRun {
		r.ID = s.id
		c.PrintErrln("import ID:", s.id)
	}

	if o.byID {
		schema := func() *nodeschema.Document { return target.Schema(c) }
		err = (&editor{sender: s, file: file, destination: d, schema: schema}).send(c.Context(), r.add)
	} else {
		err = s.send(c.Context(), file, r.add)
	}

	progress.Clear()

	return o.finish(c, target, s, r, err)
}

// finish closes the report and prints the result of an import. err is the error that has ended its sending.
func (o *importOptions) finish(c *cobra.Command, target *remote.Target, s *sender, r *results, err error) error {
	file := r.file
	if s.cannotListShares.Load() {
		r.note("the API key may not call scope.of_object, so objects that stay in other scopes are not all reported")
	}

	if warning := o.links.rows.warning(); warning != "" {
		r.print(warning)
	}

	verbs.NotePublic(c, s.public.Load())
	verbs.WarnOf(c, &s.findings)
	if err == nil && o.input.DryRun && o.input.Key != "" {
		err = r.findRepeatedKeys(o.input.Key, &o.links)
	}

	if err = cmp.Or(err, r.closeReport(err)); err != nil {
		if status := failure.Status(err); !o.input.DryRun && (r.done > 0 || status == fault.ExitUnavailable || status == fault.ExitFailure) {
			c.PrintErrf("stopped after %d of %d rows; to continue, %s\n", r.done, file.Count, o.howToContinue(s.id))
		}
		return explained(err, s.id)
	}

	if r.done == 0 && file.Count > 0 {
		return &failure.UsageError{Key: "--type", Problem: "is not a type in the package", Fix: "correct it, or omit it to import all types"}
	}

	if err := target.Report(c, r.summary, r.text()); err != nil || r.Failed == 0 {
		return err
	}

	return &failure.ExitError{Status: fault.ExitFailure}
}

// prepare compares a file with the store before an import that creates objects, and prints the notes. named is the organization that
// the calls name.
func (o *importOptions) prepare(ctx context.Context, file *datafile.File, d *importplan.Destination, named urn.ID) (*importplan.Plan, error) {
	if file.Format == datafile.CSV || o.input.Key != "" || o.references != nil {
		if err := d.FindOrg(ctx, named); err != nil {
			return nil, err
		}
	}

	plan, err := d.Prepare(ctx, file, importplan.Options{
		Type: o.objectType, Key: o.input.Key, References: o.references, Translated: o.links.paths(),
		Read: o.links.columns(), Owner: o.links.ownerIDs(),
	})
	if e, ok := errors.AsType[*importplan.FileError](err); ok {
		return nil, &failure.UsageError{Problem: output.Clean(e.Error())}
	}

	if e, ok := errors.AsType[*importplan.ReferenceError](err); ok {
		return nil, &failure.UsageError{Key: "--reference", Problem: output.Clean(e.Problem), Fix: output.Clean(e.Fix)}
	}

	if e, ok := errors.AsType[*importplan.KeyError](err); ok {
		return nil, &failure.UsageError{Key: "--key", Problem: output.Clean(e.Problem), Fix: output.Clean(e.Fix)}
	}
	if err != nil {
		return nil, err
	}

	if err := o.links.follow(plan, file); err != nil {
		return nil, err
	}

	if o.links.owner != "" && plan.IsKeyPerCreator() {
		d.Note("the key is unique per creator, so a row with another owner creates an object, and moves none")
	}

	if file.HasObjectIDs() {
		d.Note("the column id has IDs of objects, and is imported as data; to update these objects instead, use --by-id")
	}
	if file.Files > 0 && o.files == "" {
		d.Note(fmt.Sprintf("files are left out: %d; to import them, name their folder with --files", file.Files))
	}
	return plan, nil
}

// explained returns the error of a call with the flags that it concerns.
func explained(err error, requestID string) error {
	if _, ok := errors.AsType[*failure.UsageError](err); ok {
		return err
	}
	return &failure.CallError{RequestID: requestID, Flags: flagNames, Err: err}
}

// check returns an error for options that do not fit the file.
func (o *importOptions) check(file *datafile.File) error {
	o.objectType = canon.NormalizeText(o.objectType)
	if o.byID {
		if err := o.checkByID(file); err != nil {
			return err
		}
	}

	switch dir, err := os.Stat(o.files); {
	case o.objectType == "" && !o.byID && file.Format != datafile.Package:
		return &failure.UsageError{Key: "--type", Problem: "is missing", Fix: "name the type of the objects, such as customer"}
	case o.move && (o.input.Key == "" || (!o.namesScope() && o.links.owner == "")):
		return &failure.UsageError{
			Key: "--move", Problem: "has no objects or no place for them",
			Fix: "add --key, and --scope-id, --scope-from or --owner-from",
		}
	case o.matchColumns && file.Format != datafile.CSV:
		return &failure.UsageError{Key: "--match-columns", Problem: "applies only to CSV and XLSX", Fix: "omit it"}
	case o.input.Key != "" && file.History:
		return &failure.UsageError{Key: "--key", Problem: "cannot merge earlier versions or deleted objects", Fix: "export without --versions and --include"}
	case o.files != "" && file.Format != datafile.Package:
		return &failure.UsageError{Key: "--files", Problem: "applies only to a package", Fix: "import the .jsonl file that weir export --files wrote"}
	case o.files != "" && (err != nil || !dir.IsDir()):
		return &failure.UsageError{Key: "--files", Problem: "is not a folder", Fix: "name the folder that weir export --files wrote"}
	case o.parallel < 1 || o.parallel > maxParallel:
		return &failure.UsageError{Key: "--parallel", Problem: fmt.Sprintf("must be between 1 and %d", maxParallel)}
	case o.resume != "" && o.input.DryRun:
		return &failure.UsageError{Key: "--resume", Problem: "does not apply to a dry run", Fix: "omit one of them"}
	}
	return nil
}

// digest covers everything that determines the batches, and the principal, since the store keeps the idempotency keys of each one apart.
func (o *importOptions) digest(file *datafile.File, principal urn.ID, e remote.Endpoint) [32]byte {
	read := o.read
	read.NoVerify = false
	text := fmt.Appendf(nil, "%x %#v %q %q %q %q %q %q", file.Digest, read, principal, e.Org, o.objectType, o.input.Key, o.input.ScopeID, o.input.Level)

	// Without the later options, the imports of earlier releases keep their digest.
	text = bytes.Replace(text, []byte(`, Sheet:"", TimeZone:""}`), []byte("}"), 1)
	text = append(text, o.input.EnvironmentID...)
	if o.move || o.references != nil {
		text = fmt.Appendf(text, " %t %q", o.move, o.references)
	}

	if e.Branch != "" {
		text = fmt.Appendf(text, " branch %s", e.Branch)
	}
	if o.files != "" {
		text = append(text, " files"...)
	}
	for _, c := range file.Columns {
		text = fmt.Appendf(text, " %q %s", c.Path, c.Kind)
	}
	return sha256.Sum256(o.links.appendDigest(text))
}

// resumable is how long the store keeps the results of commands with an idempotency key.
const resumable = 24 * time.Hour

var errExpired = &failure.UsageError{
	Key: "--resume", Problem: "the import began more than 24 hours ago, so the store no longer knows its batches",
	Fix: "undo it with weir rollback create --request-id ID --all and start again, or import with --key",
}

// identify sets the ID of the import. It contains the time of the start and a part of the digest, since the store keeps no record of either.
func (s *sender) identify(now time.Time) error {
	const format = "import-%08x%08x%16s"
	if s.id = s.options.resume; s.id == "" {
		s.id = fmt.Sprintf(format, now.Unix(), s.digest[:4], verbs.Random()[:16])
		return nil
	}
	var start int64
	var digest []byte
	var random string
	if _, err := fmt.Sscanf(s.id, format, &start, &digest, &random); err != nil || len(random) != 16 || fmt.Sprintf(format, start, digest, random) != s.id {
		return &failure.UsageError{Key: "--resume", Problem: "is not the ID of an import", Fix: "copy the ID that weir import printed"}
	}
	if s.expires = time.Unix(start, 0).Add(resumable); now.After(s.expires) {
		return errExpired
	}
	if !bytes.Equal(digest, s.digest[:4]) {
		return &failure.UsageError{Key: "--resume", Problem: "the file, the options, the principal or the kinds of the columns have changed", Fix: "repeat the command as it was"}
	}
	return nil
}

// howToContinue returns the advice for an import that has stopped.
func (o *importOptions) howToContinue(id string) string {
	if o.byID {
		return "repeat the command"
	}
	return "repeat the command with --resume " + id
}
