package bulk

import (
	"cmp"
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
	"github.com/weir-store/weir/internal/importplan"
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
	// rows finds the records by their former IDs, if imported is set.
	rows *formerRows
	// aside are the paths that the rows have only for id, owner and scope.
	aside [][]string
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

func (l *links) hasPlaces() bool { return l.owner != "" || l.scope != "" }

// columns returns the paths of id, owner and scope.
func (l *links) columns() (paths [][]string) {
	for _, name := range []string{l.id, l.owner, l.scope} {
		if name != "" {
			paths = append(paths, memberPath(name))
		}
	}

	return paths
}

// ownerIDs returns the path of the owner if it has IDs of this store, and nil otherwise.
func (l *links) ownerIDs() []string {
	path := memberPath(l.owner)
	if l.owner == "" || slices.ContainsFunc(l.paths(), func(other []string) bool { return slices.Equal(other, path) }) {
		return nil
	}

	return path
}

// checkColumns returns an error if the records lack the path of id, owner or scope.
func (l *links) checkColumns(file *datafile.File) error {
	for _, flag := range [][2]string{{"--id-from", l.id}, {"--owner-from", l.owner}, {"--scope-from", l.scope}} {
		if flag[1] == "" {
			continue
		}

		if err := checkPath(file, flag[0], memberPath(flag[1])); err != nil {
			return err
		}
	}

	return nil
}

// follow gives the options the paths that their columns have in a plan.
func (l *links) follow(plan *importplan.Plan, file *datafile.File) error {
	l.aside = plan.Aside
	for i, t := range l.translations {
		l.translations[i].path = plan.PathOf(t.path)
	}

	for _, name := range []*string{&l.id, &l.owner, &l.scope} {
		given := memberPath(*name)
		if path := plan.PathOf(given); *name != "" && !slices.Equal(path, given) {
			*name = datafile.Name(path)
		}
	}

	return l.checkColumns(file)
}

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

	if err := l.checkColumns(file); err != nil {
		return err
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
	if found, err := file.HasPath(path); found || err != nil {
		return err
	}

	return &failure.UsageError{Key: flag, Problem: output.Clean(fmt.Sprintf("the file has no column or field %.60q", datafile.Name(path))), Fix: "check its spelling"}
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

// placeOf returns the owner and the scope of a record.
func (l *links) placeOf(record datafile.Record) importplan.Place {
	if !l.hasPlaces() {
		return importplan.Place{}
	}

	_, place, _ := l.translateRecord(record.Data, importplan.AnyRow) // the row fails when it is sent

	return place
}

// translateRecord is apply as an importplan.Translate.
func (l *links) translateRecord(record []byte, rowID importplan.RowID) (canon.Value, importplan.Place, error) {
	r := &row{source: record}
	data, err := l.apply(r, rowID)

	return data, importplan.Place{Owner: r.owner, Scope: r.scope}, err
}

// paths returns the paths that have translations.
func (l *links) paths() (paths [][]string) {
	for _, t := range l.translations {
		paths = append(paths, t.path)
	}

	return paths
}

// apply returns the data of a row with translated IDs, and moves its owner and its scope out of the data.
func (l *links) apply(r *row, rowID importplan.RowID) (data canon.Value, err error) {
	data, _ = canon.Parse(r.source) // it is canonical
	place := l.formerPlaceOf(data)

	for _, t := range l.translations {
		newID := func(former canon.Value) (canon.Value, error) { return l.newID(&t, former, place, rowID) }
		if data, err = datafile.Replace(data, t.path, newID); err != nil {
			return data, fmt.Errorf("%s: %w", datafile.Name(t.path), err)
		}
	}

	if l.owner != "" {
		path := memberPath(l.owner)
		owner, f := urn.ParsePrincipal(cellText(datafile.Lookup(data, path)))
		if f != nil {
			return data, fmt.Errorf("%s: is empty or not the ID of a user; correct it, or replace former IDs with --translate",
				l.owner)
		}

		r.owner = owner
		data = datafile.Without(data, path)
	}

	if l.scope != "" {
		path := memberPath(l.scope)
		r.scope = urn.ID(cellText(datafile.Lookup(data, path)))
		data = datafile.Without(data, path)
		if r.scope != "" && !urn.IsValid(r.scope, urn.PrefixScope, urn.PrefixOrg) {
			return data, fmt.Errorf("%s: is not the ID of a scope; correct it, or replace former IDs with --translate", l.scope)
		}
	}

	for _, path := range l.aside {
		data = datafile.Without(data, path)
	}

	return data, nil
}

// newID returns the new ID for a former one. Null and an empty text become null.
func (l *links) newID(t *translation, former canon.Value, at formerPlace, rowID importplan.RowID) (canon.Value, error) {
	text := asFormerID(cellText(former))
	id, known := t.ids[text]

	var index int
	var isRow, isChosen bool
	if t.report == "" && l.rows != nil {
		index, isRow, isChosen = l.rows.find(text, at)
	}

	switch {
	case text == "":
		return canon.Value{}, nil
	case isChosen:
		return rowID(index)
	case known && id == "": // a dry run has no ID for the target
		return canon.Value{}, nil
	case known:
		return canon.Value{Kind: canon.String, Text: id}, nil
	case t.report != "":
		return former, fmt.Errorf("%s has no new ID for %.60q; import that row first", t.report, text)
	case isRow:
		return rowID(index)
	}

	return former, fmt.Errorf("no row with the ID %.60q was imported; add it to the file, or correct the cell", text)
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
