package importplan

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// declaredReference is a reference in a contract.
type declaredReference struct {
	path       []string
	targetType string
}

// reference is a path at which the rows have keys of objects in place of their IDs.
type reference struct {
	declaredReference
	// key is the path of the key in the targets.
	key                  []string
	isUnique, ignoreCase bool
	// rows has the index of the record with each key, if the targets have the type of the file; -1 if several have it.
	rows map[string]int
	// per is the widest range in which the key is unique. placed has the first record with a key in each such range, and
	// is nil if all rows are in one.
	per    string
	placed map[lookup]int
	// stored has the objects with each key that was looked up.
	stored map[lookup][]target
}

// ReferenceError reports a wrong option for a reference.
type ReferenceError struct{ Problem, Fix string }

func (e *ReferenceError) Error() string { return e.Problem + "; " + e.Fix }

// wantedReference is an option, or a column such as artist->name.
type wantedReference struct {
	declaredReference
	key string
}

func referenceAt(contracts []*schemaWalk, matches func(path []string) bool) (declaredReference, bool) {
	for _, w := range contracts {
		for _, r := range w.references {
			if matches(r.path) {
				return r, true
			}
		}
	}

	return declaredReference{}, false
}

// keyColumns gives each column such as artist->name the path of its reference, and returns the keys that they name.
func keyColumns(contracts []*schemaWalk, columns []*datafile.Column) (wanted []wantedReference) {
	for _, c := range columns {
		name, key, found := strings.Cut(strings.Join(c.Path, "."), arrow)
		isData := c.IsChosen() && !c.HasChosenPath()
		if !found || c.Kind == datafile.Skip || isData || strings.Contains(key, arrow) {
			continue
		}

		name = strings.TrimPrefix(strings.TrimSpace(name), search.Data+".")
		r, isDeclared := referenceAt(contracts, func(path []string) bool {
			return name == strings.Join(path, ".") || name == strings.Join(path, " ")
		})
		isTaken := slices.ContainsFunc(columns, func(other *datafile.Column) bool {
			return other.Kind != datafile.Skip && slices.Equal(other.Path, r.path)
		})
		if isDeclared && !isTaken {
			c.Path = r.path
			wanted = append(wanted, wantedReference{r, strings.TrimSpace(key)})
		}
	}

	return wanted
}

// parseReference parses PATH=KEY or PATH=TYPE:KEY.
func (p *Plan) parseReference(option string) (wantedReference, error) {
	name, key, _ := strings.Cut(option, "=")
	w := wantedReference{key: strings.TrimSpace(key)}
	w.path = p.PathOf(datafile.ParseName(strings.TrimSpace(name)))
	if targetType, rest, found := strings.Cut(w.key, ":"); found {
		w.targetType = canon.NormalizeText(targetType)
		w.key = rest
	}

	if w.key == "" || w.path[0] == "" {
		return w, &ReferenceError{fmt.Sprintf("%.60q is not PATH=KEY", option), "write it as in artist=name"}
	}

	if w.targetType != "" {
		return w, nil
	}

	declared, ok := referenceAt(p.contracts, func(path []string) bool { return slices.Equal(path, w.path) })
	if !ok {
		return w, &ReferenceError{
			Problem: fmt.Sprintf("no contract declares a reference at %.60q", datafile.Name(w.path)),
			Fix:     "check the path, or name the type of the targets with PATH=TYPE:KEY",
		}
	}

	w.targetType = declared.targetType

	return w, nil
}

// ranges are the ranges in which a key can be unique, from the narrowest.
var ranges = []string{unique.PerCreator, unique.PerOrganization, unique.PerCluster}

// newReference finds the key of the targets: a unique constraint with that name, or else a field.
func (d *Destination) newReference(ctx context.Context, w wantedReference) (*reference, error) {
	constraints, err := d.constraints(ctx, w.targetType)
	if err != nil {
		return nil, err
	}

	r := &reference{declaredReference: w.declaredReference, stored: map[lookup][]target{}}
	r.key = datafile.ParseName(strings.TrimPrefix(w.key, search.Data+"."))
	if at := slices.IndexFunc(constraints, func(c unique.Info) bool { return c.Name == w.key }); at >= 0 {
		if len(constraints[at].Paths) > 1 {
			return nil, &ReferenceError{
				Problem: fmt.Sprintf("the constraint %s has several paths, and a reference has one value", w.key),
				Fix:     "name a key with one path",
			}
		}

		r.key = dataPath(constraints[at].Paths[0])
	}

	for _, c := range constraints {
		if len(c.Paths) == 1 && slices.Equal(dataPath(c.Paths[0]), r.key) {
			r.isUnique = true
			if slices.Index(ranges, c.Per) > slices.Index(ranges, r.per) {
				r.per = c.Per
			}

			r.ignoreCase = r.ignoreCase || c.IgnoreCase
		}
	}

	return r, nil
}

// dataPath returns the names below data in a path that the store has accepted.
func dataPath(text string) []string {
	path, f := search.ParsePath(text, "")
	if f != nil || !path.InData() {
		return []string{text}
	}

	return path[1:]
}

// prepareReferences checks the references against the file, and finds the rows that can be their targets.
func (p *Plan) prepareReferences(ctx context.Context, wanted []wantedReference) error {
	for _, w := range wanted {
		if slices.ContainsFunc(p.references, func(r *reference) bool { return slices.Equal(r.path, w.path) }) {
			return &ReferenceError{fmt.Sprintf("%.60q has two keys", datafile.Name(w.path)), "remove one of them"}
		}

		found, err := p.file.HasPath(w.path)
		if err != nil {
			return err
		}

		if !found {
			problem := fmt.Sprintf("the file has no column or field %.60q", datafile.Name(w.path))
			return &ReferenceError{problem, "check its spelling"}
		}

		r, err := p.destination.newReference(ctx, w)
		if err != nil {
			return err
		}

		p.references = append(p.references, r)
		if r.targetType == p.objectType {
			if err := r.indexRows(p.file); err != nil {
				return err
			}
		}
	}

	return nil
}

func (r *reference) indexRows(file *datafile.File) error {
	r.rows = map[string]int{}
	index := -1

	return file.Each(func(record datafile.Record) error {
		index++
		data, _ := canon.Parse(record.Data) // null if the record has an error
		name := r.nameOf(datafile.ValueAt(data, r.key))
		if _, isRepeated := r.rows[name]; !isRepeated {
			r.rows[name] = index
		} else if !r.isUnique { // with a constraint, the later row fails or is merged
			r.rows[name] = -1
		}

		return nil
	})
}

// TargetKeys returns the unique keys by which the cells of a column could name the targets of its reference. It returns
// none if the column is not a declared reference, or has IDs.
func (p *Plan) TargetKeys(ctx context.Context, c *datafile.Column) ([]string, error) {
	declared, ok := referenceAt(p.contracts, func(path []string) bool { return slices.Equal(path, c.Path) })
	if !ok || c.Kind == datafile.Skip || c.Example == "" || strings.Contains(c.Example, urn.PrefixObject+"_") {
		return nil, nil
	}

	constraints, err := p.destination.constraints(ctx, declared.targetType)

	var names []string
	for _, c := range constraints {
		if len(c.Paths) == 1 && !slices.Contains(names, c.Name) {
			names = append(names, c.Name)
		}
	}

	return names, err
}

// suggestReferences notes the declared references whose cells are not IDs, and that no option converts.
func (p *Plan) suggestReferences(ctx context.Context, given [][]string) error {
	var translated [][]string
	for _, path := range given {
		translated = append(translated, p.PathOf(path))
	}

	for _, r := range p.references {
		translated = append(translated, r.path)
	}

	for _, c := range p.file.Columns {
		if slices.ContainsFunc(translated, func(path []string) bool { return slices.Equal(path, c.Path) }) {
			continue
		}

		names, err := p.TargetKeys(ctx, c)
		if err != nil {
			return err
		}

		if names != nil {
			p.destination.Note(fmt.Sprintf("column %q is a reference, but %q is not an ID; if it is a key of the target, "+
				"use --reference '%s=%s'", c.Name, c.Example, datafile.Name(c.Path), names[0]))
		}
	}

	return nil
}
