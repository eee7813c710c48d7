package bulk

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// links are the options of weir import that connect rows to users, scopes and other objects.
type links struct {
	// id, owner and scope are paths; empty if the flag is absent.
	id, owner, scope string
	// translate has the flags PATH=REPORT, and translations their loaded form.
	translate    []string
	translations []translation
	// imported has the new IDs of this import by their former ones; nil unless a translation needs them.
	imported map[string]string
}

// translation replaces the former IDs at a path by new ones.
type translation struct {
	path []string
	// report is empty for the IDs of the same file.
	report string
	ids    map[string]string
}

func (l *links) isSet() bool { return l.hasColumns() || len(l.translate) > 0 }

func (l *links) hasColumns() bool { return l.id != "" || l.owner != "" || l.scope != "" }

// load checks the options against the file, and reads the reports.
func (l *links) load(c *cobra.Command, file *datafile.File, o *importOptions) error {
	switch {
	case !l.isSet():
		return nil
	case o.byID:
		return &failure.UsageError{Key: "--by-id", Problem: "cannot be combined with --translate, --id-from, --owner-from or --scope-from", Fix: "omit them"}
	case l.hasColumns() && file.Format == datafile.Package:
		return &failure.UsageError{Problem: "--id-from, --owner-from and --scope-from do not apply to a package", Fix: "omit them"}
	case l.scope != "" && (o.input.ScopeID != "" || o.input.EnvironmentID != ""):
		return &failure.UsageError{Key: "--scope-from", Problem: "cannot be combined with --scope-id or --environment-id", Fix: "omit one of them"}
	}
	for _, flag := range [][2]string{{"--id-from", l.id}, {"--owner-from", l.owner}, {"--scope-from", l.scope}} {
		if flag[1] == "" {
			continue
		}
		if err := checkPath(file, flag[0], memberPath(flag[1])); err != nil {
			return err
		}
	}
	for _, option := range l.translate {
		path, report, _ := strings.Cut(option, "=")
		t := translation{path: memberPath(path), report: report, ids: map[string]string{}}
		if err := cmp.Or(checkPath(file, "--translate", t.path), t.load(c, o.report)); err != nil {
			return err
		}
		if report == "" {
			if l.id == "" && file.Format != datafile.Package {
				return &failure.UsageError{Key: "--translate", Problem: "has no report, so it needs the former IDs of this file", Fix: "write PATH=REPORT, or add --id-from"}
			}
			if l.imported == nil {
				l.imported = t.ids
			}
			t.ids = l.imported
		}
		l.translations = append(l.translations, t)
	}
	return nil
}

// memberPath parses a path into the data, as the names of columns are. Like those, it has no "data." in front.
func memberPath(text string) []string { return datafile.ParseName(strings.TrimSpace(text)) }

// checkPath returns an error if no record can have a path, so that a misspelled one does not leave former IDs in the data.
func checkPath(file *datafile.File, flag string, path []string) error {
	found := file.Count == 0 || slices.ContainsFunc(file.Columns, func(c *datafile.Column) bool { return c.Kind != datafile.Skip && datafile.HasPrefix(path, c.Path) })
	if !found && file.Format != datafile.CSV {
		if err := eachObject(file, func(row canon.Value) { found = found || hasPath(row, path) }); err != nil {
			return err
		}
	}
	if found {
		return nil
	}
	return &failure.UsageError{Key: flag, Problem: output.Clean(fmt.Sprintf("the file has no column or field %.60q", datafile.Name(path))), Fix: "check its spelling"}
}

// hasPath reports whether a value has a member at a path, which steps into lists.
func hasPath(v canon.Value, path []string) bool {
	if len(path) == 0 {
		return true
	}
	member, ok := v.Get(path[0])
	return ok && hasPath(member, path[1:]) || slices.ContainsFunc(v.Elems, func(item canon.Value) bool { return hasPath(item, path) })
}

// load reads the report of a translation, if it has one.
func (t *translation) load(c *cobra.Command, ownReport string) error {
	if t.report == "" {
		return nil
	}
	read, _ := os.Stat(t.report) // readReport reports the error
	if written, err := os.Stat(ownReport); err == nil && read != nil && os.SameFile(read, written) {
		return &failure.UsageError{Key: "--report", Problem: "would overwrite the report of --translate", Fix: "name another file"}
	}
	return readReport(c, t.report, func(line outcome) error {
		if line.FormerID == "" || line.ID == "" {
			return nil
		}
		if other := t.ids[line.FormerID]; other != "" && other != line.ID {
			return &failure.UsageError{Key: t.report, Problem: output.Clean(fmt.Sprintf("has two IDs for the former ID %.60q", line.FormerID)), Fix: "remove one of the rows"}
		}
		t.ids[line.FormerID] = line.ID
		return nil
	})
}

// formerID returns the ID of a record in the system that it comes from; empty if it is unknown.
func (l *links) formerID(record *datafile.Record) string {
	if l.id == "" {
		return record.ID
	}
	data, _ := canon.Parse(record.Data) // it is canonical, unless the record has an error
	return asFormerID(cellText(datafile.Lookup(data, memberPath(l.id))))
}

// errWaits is the error of a row that refers to an earlier row which has no result yet.
var errWaits = errors.New("the target is not imported yet")

// apply translates the IDs in the data of a row, and moves its owner and its scope out of the data. unsent has the former IDs of the
// earlier rows without a result.
func (l *links) apply(r *row, unsent map[string]bool) (err error) {
	data, _ := canon.Parse(r.Data) // it is canonical
	for _, t := range l.translations {
		if data, err = t.replace(data, t.path, unsent); err != nil {
			return fmt.Errorf("%s: %w", datafile.Name(t.path), err)
		}
	}
	if l.owner != "" {
		path := memberPath(l.owner)
		owner, f := urn.ParsePrincipal(cellText(datafile.Lookup(data, path)))
		if f != nil {
			return fmt.Errorf("%s: is empty or not the ID of a user; correct it, or replace former IDs with --translate", l.owner)
		}
		r.owner, data = owner, without(data, path)
	}
	if l.scope != "" {
		path := memberPath(l.scope)
		r.scope, data = urn.ID(cellText(datafile.Lookup(data, path))), without(data, path)
		if r.scope != "" && !urn.IsValid(r.scope, urn.PrefixScope, urn.PrefixOrg) {
			return fmt.Errorf("%s: is not the ID of a scope; correct it, or replace former IDs with --translate", l.scope)
		}
	}
	r.Data = data.Append(nil)
	return nil
}

// replace returns a value with new IDs at a path, which steps into lists.
func (t *translation) replace(v canon.Value, path []string, unsent map[string]bool) (_ canon.Value, err error) {
	switch {
	case v.Kind == canon.Array:
		v.Elems = slices.Clone(v.Elems)
		for i := 0; err == nil && i < len(v.Elems); i++ {
			v.Elems[i], err = t.replace(v.Elems[i], path, unsent)
		}
		return v, err
	case len(path) == 0:
		return t.newID(v, unsent)
	}
	member, ok := v.Get(path[0])
	if !ok {
		return v, nil
	}
	member, err = t.replace(member, path[1:], unsent)
	return v.With(path[0], member), err
}

// newID returns the new ID for a former one. Null and an empty text become null.
func (t *translation) newID(former canon.Value, unsent map[string]bool) (canon.Value, error) {
	text := asFormerID(cellText(former))
	id, known := t.ids[text]
	switch {
	case text == "":
		return canon.Value{}, nil
	case known && id == "": // a dry run has no ID for the target
		return canon.Value{}, nil
	case known:
		return canon.Value{Kind: canon.String, Text: id}, nil
	case t.report != "":
		return former, fmt.Errorf("%s has no new ID for %.60q; import that row first", t.report, text)
	case unsent[text]:
		return former, errWaits
	}
	return former, fmt.Errorf("no earlier row with the ID %.60q was imported; sort the file so that targets come first", text)
}

// without returns an object without the member at a path.
func without(object canon.Value, path []string) canon.Value {
	member, ok := object.Get(path[0])
	switch {
	case !ok:
	case len(path) > 1:
		return object.With(path[0], without(member, path[1:]))
	default:
		object.Members = slices.DeleteFunc(slices.Clone(object.Members), func(m canon.Member) bool { return m.Name == path[0] })
	}
	return object
}

// appendDigest appends all that determines the calls; nothing without links, so that earlier imports keep their digest.
func (l *links) appendDigest(text []byte) []byte {
	if !l.isSet() {
		return text
	}
	text = fmt.Appendf(text, " %q %q %q", l.id, l.owner, l.scope)
	for _, t := range l.translations {
		text = fmt.Appendf(text, " %q %q", t.path, t.ids) // fmt sorts a map
	}
	return text
}
