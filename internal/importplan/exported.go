package importplan

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// An export has more than the data of its objects. A file from another system can have the same columns, such as
// updated_at, so an import by key compares them with the objects of some rows.

// comparedRows is the number of rows that are compared for one question.
const comparedRows = 20

// ListedProperties are the properties that only weir export --with-id and -o csv write.
var ListedProperties = []string{
	"accepted", "checksum", "draft", "environment_id", "erased", "files_version", "first_owner_id", "lifecycle", "match",
	"on_behalf_of", "org_id", "origin", "redacted",
}

// IgnoredProperties begins the note about the columns of an export that are not data.
const IgnoredProperties = "these columns are properties of the objects, and are not imported: "

const arrow = "->"

// SkipTargetColumns skips the columns such as artist->name, which an export adds beside the IDs of a reference.
func (d *Destination) SkipTargetColumns(columns []*datafile.Column) {
	hasIDs := map[string]bool{}
	for _, c := range columns {
		if c.Kind != datafile.Skip && (strings.TrimLeft(c.Example, listStart) == "" || looksLikeIDs(c.Example)) {
			hasIDs[strings.Join(c.Path, " ")] = true
		}
	}

	d.skipTargets(columns, func(reference string) bool { return hasIDs[reference] })
}

// listStart has the characters that can precede the first ID in a cell.
const listStart = `[" `

func looksLikeIDs(cell string) bool {
	return strings.HasPrefix(strings.TrimLeft(cell, listStart), urn.PrefixObject+"_")
}

// skipTargets skips the columns with an arrow after the name of a reference.
func (d *Destination) skipTargets(columns []*datafile.Column, isReference func(name string) bool) {
	var names []string
	for _, c := range columns {
		reference, _, found := strings.Cut(c.Path[0], arrow)
		if found && isReference(reference) && !c.IsChosen() {
			c.Kind = datafile.Skip
			names = append(names, c.Name)
		}
	}

	if names != nil {
		d.Note("these columns show the targets of references, and are not imported: " + strings.Join(names, ", "))
	}
}

// skipStoredTargets is SkipTargetColumns for an export without the IDs: the stored objects show the references.
func (d *Destination) skipStoredTargets(ctx context.Context, file *datafile.File, k *key) error {
	columns := slices.DeleteFunc(slices.Clone(file.Columns), func(c *datafile.Column) bool {
		return !strings.Contains(c.Path[0], arrow) || c.IsChosen() || c.Kind == datafile.Skip
	})
	if len(columns) == 0 {
		return nil
	}

	rows, err := firstRows(file)
	if err != nil {
		return err
	}

	pairs := d.pairs(ctx, k, rows)
	d.skipTargets(columns, func(reference string) bool {
		return slices.ContainsFunc(pairs, func(p pair) bool {
			return looksLikeIDs(string(datafile.ValueAt(p.data, strings.Split(reference, " ")).Append(nil)))
		})
	})

	return nest(file)
}

// removePrefixes reads an export whose data columns begin with "data.", if only that gives it the columns of the key.
func (d *Destination) removePrefixes(columns []*datafile.Column, k *key) {
	has := func(path ...string) bool {
		return slices.ContainsFunc(columns, func(c *datafile.Column) bool { return slices.Equal(c.Path, path) })
	}

	path := k.paths[0].path
	isProperty := slices.Contains(search.Properties, path[0])
	if (has(path...) && !isProperty) || !has(append([]string{search.Data}, path...)...) {
		return
	}

	// Without --with-id, only a field with the name of a property has the prefix.
	hasPrefixes := slices.ContainsFunc(columns, func(c *datafile.Column) bool {
		return len(c.Path) > 1 && c.Path[0] == search.Data && !slices.Contains(search.Properties, c.Path[1])
	})

	var ignored []string
	for _, c := range columns {
		name := c.Path[0]
		switch {
		case c.HasChosenPath() || c.Kind == datafile.Skip || (name == search.Data && len(c.Path) > 1):
		case name == search.Data && hasPrefixes: // it is for objects without members
			c.Kind = datafile.Skip
		case slices.Contains(search.Properties, name) && (hasPrefixes || has(search.Data, name)),
			slices.Contains(ListedProperties, name) && hasPrefixes:
			c.Kind = datafile.Skip
			ignored = append(ignored, c.Name)
		}
	}

	for _, c := range columns {
		if !c.HasChosenPath() && c.Path[0] == search.Data && len(c.Path) > 1 {
			c.Path = c.Path[1:]
		}
	}

	if ignored != nil {
		d.Note(IgnoredProperties + strings.Join(ignored, ", "))
	}
}

// firstRows returns the data of the first rows of a file.
func firstRows(file *datafile.File) (rows [][]byte, _ error) {
	err := file.Each(func(record datafile.Record) error {
		if record.Err == nil {
			rows = append(rows, record.Data)
		}

		if len(rows) == comparedRows {
			return errFound
		}

		return nil
	})
	if errors.Is(err, errFound) {
		err = nil
	}

	return rows, err
}

// showsProperty reports whether a row has a property of its object, as it can have been at the time of an export.
func (p pair) showsProperty(name string) bool {
	o := p.object
	text := datafile.Member(p.row, name).Text
	switch name {
	case "id":
		return text == string(o.ID)
	case "type":
		return text == o.Type
	case "version":
		n, err := strconv.ParseUint(text, 10, 64)
		return err == nil && n >= 1 && n <= o.Version
	case "owner_id", "created_by":
		return text != "" && slices.Contains([]urn.ID{o.OwnerID, o.CreatedBy, o.FirstOwnerID}, urn.ID(text))
	case "created_at":
		return text == o.CreatedAt.String()
	}

	parsed, err := time.Parse(time.RFC3339, text)
	t := state.Time(parsed.UnixMicro())

	return err == nil && t.String() == text && t >= o.CreatedAt && t <= o.UpdatedAt
}

// isProperty reports whether a member of the rows is a property of their objects, and not a part of their data.
func isProperty(name string, pairs []pair, isDeclared bool) bool {
	var shown, other int
	for _, p := range pairs {
		cell := datafile.Member(p.row, name)
		stored := datafile.Member(p.data, name)
		switch {
		case cell.Kind == canon.Null:
		case datafile.ValueAt(p.row, []string{search.Data, name}).Kind != canon.Null && p.showsProperty(name):
			return true // the field with this name has a column of its own
		case cell.Text != stored.Text && p.showsProperty(name):
			shown++
			isDeclared = isDeclared || stored.Kind != canon.Null
		default:
			other++
		}
	}

	if name == "version" || name == "type" || name == "owner_id" || name == "created_by" { // they can match by chance
		return shown > 0 && other == 0 && !isDeclared
	}

	return shown > other
}

// skipProperties leaves out the members of the rows that are properties of their objects.
func (p *Plan) skipProperties(ctx context.Context, k *key) error {
	d := p.destination
	file := p.file
	rows, err := firstRows(file)
	if err != nil {
		return err
	}

	names := slices.DeleteFunc(slices.Clone(search.Properties), func(name string) bool {
		isChosen := func(c *datafile.Column) bool { return c.Path[0] == name && c.IsChosen() }
		occurs := func(row []byte) bool { return canon.Peek(row, name) != nil }

		return !slices.ContainsFunc(rows, occurs) || slices.ContainsFunc(file.Columns, isChosen) || k.has(name)
	})
	if len(names) == 0 {
		return nil
	}

	pairs := d.pairs(ctx, k, rows)
	fields := indexFields(p.contracts)
	names = slices.DeleteFunc(names, func(name string) bool { return !isProperty(name, pairs, fields.declared[name]) })
	if len(names) == 0 {
		return nil
	}

	d.Note(IgnoredProperties + strings.Join(names, ", "))
	if file.Format != datafile.CSV {
		p.properties = names
		for _, name := range names {
			if p.isRead(name) {
				p.Aside = append(p.Aside, []string{asideName(name)})
			}
		}

		err := p.readRecordStamps()
		file.Reshape(p.withoutProperties)

		return err
	}

	for _, c := range file.Columns {
		if slices.Contains(names, c.Path[0]) {
			c.Kind = datafile.Skip
		} else if len(c.Path) > 1 && c.Path[0] == search.Data && slices.Contains(names, c.Path[1]) {
			c.Path = c.Path[1:]
		}
	}

	return nest(file)
}

func (k *key) has(name string) bool {
	return slices.ContainsFunc(k.paths, func(p *storedPath) bool { return p.path[0] == name })
}

// withoutProperties is skipProperties for an object of a JSON file.
func (p *Plan) withoutProperties(row canon.Value) canon.Value {
	for _, name := range p.properties {
		if p.isRead(name) {
			row = row.With(asideName(name), datafile.Member(row, name))
		}

		row = datafile.Without(row, []string{name})
		if field, ok := datafile.Member(row, search.Data).Get(name); ok {
			row = datafile.Without(row.With(name, field), []string{search.Data, name})
			if len(datafile.Member(row, search.Data).Members) == 0 {
				row = datafile.Without(row, []string{search.Data})
			}
		}
	}

	return row
}

// keepStoredSpellings turns off a conversion of cells if the objects have them as the file spells them: times from
// before their contract, integers such as 3.0, and CRLF.
func (d *Destination) keepStoredSpellings(ctx context.Context, file *datafile.File, k *key) error {
	columns := slices.DeleteFunc(slices.Clone(file.Columns), func(c *datafile.Column) bool { return !c.HasDetails() })
	if len(columns) == 0 && !file.HasCRLF() {
		return nil
	}

	var rows [][]byte
	cells := map[*datafile.Column][]string{}
	withBreaks := 0
	err := file.EachRow(func(r datafile.Row) error {
		isCompared := file.HasCRLF() && withBreaks < comparedRows && r.HasLineBreak()
		if isCompared {
			withBreaks++
		}

		for _, c := range columns {
			if len(cells[c]) < comparedRows && c.Respells(r.Cell(c)) {
				cells[c] = append(cells[c], strings.Clone(r.Cell(c)))
				isCompared = true
			}
		}

		if isCompared && len(rows) < filterValues {
			if data := file.DataOf(r); data != nil {
				rows = append(rows, data)
			}
		}

		return nil
	})
	if err != nil || rows == nil {
		return err
	}

	for _, p := range d.pairs(ctx, k, rows) {
		if file.HasCRLF() && strings.Contains(string(p.object.Data), `\r`) {
			file.KeepCRLF()
		}

		for _, c := range columns {
			if slices.Contains(cells[c], datafile.ValueAt(p.data, c.Path).Text) {
				c.Detail(datafile.Details{})
			}
		}
	}

	return nil
}

// skipListParts skips the columns in which an export has one field of each element of a list. A merge would replace
// the list by them.
func (d *Destination) skipListParts(ctx context.Context, file *datafile.File, k *key) error {
	columns := slices.DeleteFunc(slices.Clone(file.Columns), func(c *datafile.Column) bool {
		return len(c.Path) == 1 || c.IsChosen() || c.Kind == datafile.Skip || !c.HasOnlyJSON()
	})
	if len(columns) == 0 {
		return nil
	}

	rows, err := firstRows(file)
	if err != nil {
		return err
	}

	for _, p := range d.pairs(ctx, k, rows) {
		for _, c := range columns {
			for n := 1; n < len(c.Path) && c.Kind != datafile.Skip; n++ {
				if datafile.ValueAt(p.data, c.Path[:n]).Kind == canon.Array {
					c.Kind = datafile.Skip
					d.Note(fmt.Sprintf("column %q has parts of the list %q, and is not imported; export and edit the whole list",
						c.Name, datafile.Name(c.Path[:n])))
				}
			}
		}
	}

	return nest(file)
}
