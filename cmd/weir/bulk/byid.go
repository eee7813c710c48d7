package bulk

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/nodeschema"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
	"github.com/weir-store/weir/internal/importplan"
)

// editor patches the objects that the rows of an exported table name, for --by-id.
type editor struct {
	*sender
	file        *datafile.File
	destination *importplan.Destination
	// schema returns the OpenAPI document of the node.
	schema func() *nodeschema.Document
	// repeated has the IDs that occur in several rows.
	repeated map[urn.ID]bool
	// layout is nil until a row has an object.
	layout *layout
	// kindsOf is the type whose contracts and objects have decided the kinds of the columns; empty if none has.
	kindsOf string
	// renamed has the renamed fields of the types that a dry run has looked up.
	renamed map[string]rename.Fields
}

// edit is a row with the newest version of its object, and its result. The status is empty while it has none.
type edit struct {
	row    datafile.Row
	id     urn.ID
	object portable.ExportedVersion
	data   canon.Value
	patch  canon.Value
	result portable.ImportResult
}

func (e *edit) fail(detail string) {
	e.result = portable.ImportResult{Status: portable.Failed, Error: &portable.ItemError{Detail: detail}}
}

// send patches the objects, and calls report with each row in the order of the file.
func (d *editor) send(ctx context.Context, report func(*row) error) error {
	ids := d.file.IDColumn()
	idOf := func(r datafile.Row) urn.ID { return urn.ID(strings.TrimSpace(r.Cell(ids))) }
	if err := d.findRepeated(idOf); err != nil {
		return err
	}
	var page []*edit
	flush := func() error {
		if err := d.runPage(ctx, page); err != nil {
			return err
		}
		for _, e := range page {
			if err := report(&row{Record: datafile.Record{Line: e.row.Line, ID: string(e.id)}, ImportResult: e.result}); err != nil {
				return err
			}
		}
		page = nil
		return nil
	}
	err := d.file.EachRow(func(r datafile.Row) error {
		page = append(page, d.newEdit(r, idOf(r)))
		if len(page) < op.MaxLimit {
			return nil
		}
		return flush()
	})
	if err != nil {
		return err
	}
	return flush()
}

// findRepeated finds the IDs of several rows. One of them is probably a copy that was meant to become a new object, so all fail.
func (d *editor) findRepeated(idOf func(datafile.Row) urn.ID) error {
	seen := map[[16]byte]struct{}{}
	d.repeated = map[urn.ID]bool{}
	return d.file.EachRow(func(r datafile.Row) error {
		id := idOf(r)
		if key, ok := id.Bytes(); ok {
			if _, again := seen[key]; again {
				d.repeated[urn.ID(strings.Clone(string(id)))] = true
			}
			seen[key] = struct{}{}
		}
		return nil
	})
}

func (d *editor) newEdit(r datafile.Row, id urn.ID) *edit {
	e := &edit{row: r, id: id}
	switch {
	case r.Err != nil:
		e.fail(r.Err.Error())
	case id == "":
		e.fail("has no ID; import new rows from another file, without --by-id")
	case !urn.IsValid(id, urn.PrefixObject):
		e.fail(fmt.Sprintf("%.60q is not the ID of an object; restore the cell from the export", id))
	case d.repeated[id]:
		e.fail("its ID occurs in several rows; keep one of them")
	}
	return e
}

// pending returns the edits that have no result yet.
func pending(edits []*edit) []*edit {
	return slices.DeleteFunc(slices.Clone(edits), func(e *edit) bool { return e.result.Status != "" })
}

// runPage sets the results of at most op.MaxLimit rows.
func (d *editor) runPage(ctx context.Context, page []*edit) error {
	if err := d.fetch(ctx, pending(page)); err != nil {
		return err
	}
	page = pending(page)
	if d.layout == nil && len(page) > 0 {
		if err := d.start(ctx, page); err != nil {
			return err
		}
	}
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(d.options.parallel)
	for _, e := range page {
		group.Go(func() error { return d.runRow(groupCtx, e) })
	}
	if err := group.Wait(); err != nil {
		return err
	}
	if !d.options.input.DryRun {
		return nil
	}

	if err := d.rehearse(ctx, page); err != nil {
		return err
	}

	return d.predictFindings(ctx, page)
}

// fetch reads the objects of rows.
func (d *editor) fetch(ctx context.Context, edits []*edit) error {
	if len(edits) == 0 {
		return nil
	}
	var ids []string
	for _, e := range edits {
		ids = append(ids, string(e.id))
	}
	in := portable.ExportInput{IDs: strings.Join(ids, ","), Paging: op.Paging{Limit: op.MaxLimit}}
	in.EnvironmentID = d.options.input.EnvironmentID
	found := map[urn.ID]portable.ExportedVersion{}
	for o, err := range client.Pages(ctx, d.runner, portable.Export, in) {
		if err != nil {
			return err
		}
		found[o.ID] = o
	}
	for _, e := range edits {
		o, ok := found[e.id]
		switch only := d.options.objectType; {
		case !ok:
			e.fail("the object does not exist, is deleted, or you may not read it; remove the row, or name the object's environment with --environment-id")
			e.result.Error.Code = string(fault.NotFound)
		case only != "" && canon.NormalizeText(o.Type) != only:
			e.fail(fmt.Sprintf("the object has the type %q; correct or omit --type", o.Type))
		case o.Erased:
			e.fail("the content of the object is erased; remove the row")
		default:
			e.object = o
			e.data, _ = canon.Parse(o.Data) // the store has parsed it
		}
	}
	return nil
}

// isNewProperty reports whether objects have a property on the node that this program does not know.
func (d *editor) isNewProperty(name string) bool {
	if _, known := objects.List.Output.Row().Field(name); known {
		return false
	}

	_, record := d.schema().Shapes(objects.List.Name)
	_, found := record.Field(name)
	return found
}

// start finds the layout and the kinds of the columns from the first rows that have objects.
func (d *editor) start(ctx context.Context, first []*edit) (err error) {
	d.destination.SkipTargetColumns(d.file.Columns)
	if d.layout, err = newLayout(d.file, first, d.isNewProperty); err != nil {
		return err
	}

	if err := d.matchFields(ctx, first); err != nil {
		return err
	}

	if err := d.layout.sort(first); err != nil {
		return err
	}

	note := d.destination.Note
	if d.layout.version == nil {
		note("the file has no column version, so its cells also replace changes that were made since the export; weir export --with-id adds it")
	}

	if names := d.layout.ignored; len(names) > 0 {
		note(importplan.IgnoredProperties + strings.Join(names, ", "))
	}

	if d.kindsOf != "" {
		if _, err := d.destination.DecideKinds(ctx, d.kindsOf, d.layout.data); err != nil {
			return err
		}
	}

	for _, c := range d.layout.data {
		if c.Example == "" || anyHas(first, c.Path) {
			continue
		}
		note(fmt.Sprintf("column %q may be new: the objects of the first rows have no %q", c.Name, datafile.Name(c.Path)))
		if text := c.Note(); text != "" {
			note(text)
		}
	}

	return nil
}

// matchFields compares the new columns with the contracts. It uses the type and the organization of the first objects,
// if they have the same ones.
func (d *editor) matchFields(ctx context.Context, first []*edit) error {
	o := first[0].object
	if slices.ContainsFunc(first, func(e *edit) bool { return e.object.Type != o.Type }) {
		return nil
	}
	if !slices.ContainsFunc(first, func(e *edit) bool { return e.object.OrgID != o.OrgID }) {
		d.destination.Org = o.OrgID
	}

	d.kindsOf = o.Type
	isStored := func(c *datafile.Column) bool { return anyHas(first, c.Path) }

	return d.destination.MatchFields(ctx, o.Type, d.layout.data, isStored)
}

// runRow compares a row with its object, and patches that if they differ. It returns only errors that stop the import.
func (d *editor) runRow(ctx context.Context, e *edit) error {
	exported, err := d.exportedData(ctx, e)
	if err != nil || e.result.Status != "" {
		return e.refuse(err)
	}
	x := &comparison{columns: d.layout.data, row: e.row, exported: exported, hidden: d.hidden(e)}
	e.patch, err = x.patch()
	if err == nil {
		e.patch, err = rebase(e.patch, exported, e.data, nil)
	}
	if err != nil {
		e.fail(err.Error())
		return nil
	}
	if len(e.patch.Members) > 0 && d.kindsOf != "" && d.kindsOf != e.object.Type {
		e.fail(fmt.Sprintf("the object has the type %q, but the kinds of the columns come from %q; import each type with --type", e.object.Type, d.kindsOf))
		return nil
	}
	if x.isOutdated(e.data) {
		x.warnings = append(x.warnings, "the object has changed since the export, and keeps its newer values")
	}
	e.result = portable.ImportResult{Status: portable.Updated, ID: e.id}
	if len(e.patch.Members) == 0 {
		e.result.Status = portable.Unchanged
	} else if !d.options.input.DryRun {
		in := objects.PatchInput{ID: e.id, Patch: e.patch.Append(nil), Version: e.object.Version}
		patched, err := objects.Patch.Call(ctx, keyed{d.sender, fmt.Sprint("patch ", e.row.Line)}, in)
		if err != nil {
			return e.refuse(err)
		}

		found := optional.Or(patched.Findings, nil)
		d.keepFindings(found)
		x.warnings = append(x.warnings, verbs.OwnWarning(patched.Warning, found))
	}

	e.result.Warning = joinWarnings(x.warnings...)
	return nil
}

// refuse makes the error of a call the result of the row. It returns the error if other rows would get it too.
func (e *edit) refuse(err error) error {
	f := refusalOf(err)
	if f == nil {
		return err
	}

	e.result = portable.ImportResult{Status: portable.Failed, Error: new(op.ItemErrorOf(f))}
	if f.Code == fault.VersionConflict {
		e.result.Error.Detail = "the object has changed during the import; repeat the command"
	}
	return nil
}

// refusalOf returns the fault of a call for one row; nil if there is none, or if other rows would get it too.
func refusalOf(err error) *fault.Fault {
	f, ok := fault.Of(err)
	if !ok || failure.Status(err) == fault.ExitUnavailable {
		return nil
	}

	if f.Code == fault.Unauthenticated || f.Code == fault.InsufficientScope {
		return nil
	}

	return f
}

// exportedData returns the data of the version that a row names, or the newest data if it names none.
func (d *editor) exportedData(ctx context.Context, e *edit) (canon.Value, error) {
	c := d.layout.version
	if c == nil {
		return e.data, nil
	}
	n, ok := e.parseVersion(e.row.Cell(c))
	if !ok {
		e.fail(fmt.Sprintf("column %q: is not a version of the object; restore the cell from the export", c.Name))
		return canon.Value{}, nil
	}
	if n == e.object.Version {
		return e.data, nil
	}
	version, err := objects.GetVersion.Call(ctx, d.runner, objects.VersionInput{ID: e.id, Version: n})
	data, f := canon.Parse(version.Data)
	if importplan.IsDenied(err) || fault.Is(err, fault.NotFound) || fault.Is(err, fault.Erased) || err == nil && f != nil {
		e.fail(fmt.Sprintf("the object has changed since the export, and its version %d cannot be read; export it again", n))
		return data, nil
	}
	return data, err
}

// hidden returns the paths that are hidden now, and those that the row lists as hidden at the time of the export.
func (d *editor) hidden(e *edit) importplan.HiddenPaths {
	var listed []string
	if c := d.layout.redacted; c != nil {
		_ = json.Unmarshal([]byte(e.row.Cell(c)), &listed) // the cell of an object without hidden paths is empty
	}
	return importplan.ParseHidden(slices.Concat(e.object.Redacted, listed))
}

// rehearse lets the store check the changes of a dry run. A patch has no dry run, so it sends the whole data, which is possible only
// for objects without hidden paths.
func (d *editor) rehearse(ctx context.Context, page []*edit) error {
	b := &batch{}
	var edits []*edit
	flush := func() error {
		if len(edits) == 0 {
			return nil
		}
		err := d.importRows(ctx, b.rows, "dry run", 0)
		for i, r := range b.rows {
			if r.Status == portable.Failed && (r.Error == nil || r.Error.Code != string(fault.PreconditionRequired)) { // a patch states the version
				edits[i].result = r.ImportResult
			} else {
				edits[i].result.Warning = joinWarnings(edits[i].result.Warning, r.Warning)
			}
		}
		b, edits = &batch{}, nil
		if importplan.IsDenied(err) { // the caller may be allowed to patch, but not to import
			return nil
		}
		return err
	}
	for _, e := range page {
		if e.result.Status != portable.Updated || len(e.object.Redacted) > 0 {
			continue
		}
		r := &row{Record: datafile.Record{Type: e.object.Type, Data: canon.Merge(e.data, e.patch).Append(nil)}, object: &object{id: e.id}}
		if !b.add(r) {
			if err := flush(); err != nil {
				return err
			}
			b.add(r)
		}
		edits = append(edits, e)
	}
	return flush()
}

// checkByID returns an error for a file or an option that does not fit --by-id.
func (o *importOptions) checkByID(file *datafile.File) error {
	switch {
	case file.Format != datafile.CSV:
		return &failure.UsageError{
			Key: "--by-id", Problem: "applies only to CSV and XLSX", Fix: "export a .csv file with --with-id",
		}
	case file.IDColumn() == nil:
		return &failure.UsageError{Key: "--by-id", Problem: "needs a column id", Fix: "export with --with-id, or with --fields id,data.name"}
	case o.input.Key != "" || o.input.ScopeID != "" || o.input.Level != "":
		return &failure.UsageError{Key: "--by-id", Problem: "cannot be combined with --key, --scope-id or --level, since it creates no objects", Fix: "omit them"}
	case o.references != nil:
		return &failure.UsageError{Key: "--reference", Problem: "does not apply to --by-id", Fix: "use --key in its place"}
	case o.resume != "":
		return &failure.UsageError{Key: "--resume", Problem: "does not apply to --by-id", Fix: "omit it; rows that were imported are then unchanged"}
	}
	return nil
}
