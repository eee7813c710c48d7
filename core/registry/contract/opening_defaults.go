package contract

import (
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/rules/redaction"
)

// A default at the path of a grant opens objects that their owners meant to keep private. So an organization's default
// never does that, and the cluster's needs the same permissions as the grant.

// checkOpened returns a fault if the defaults of an organization, which have made filled of settled, give access.
func (f *filler) checkOpened(r *op.Rehearsal, settled, filled canon.Value) *fault.Fault {
	h := &objects.Header{CreatedBy: r.View.Caller.Actor(), OnBehalfOf: r.View.Caller.OnBehalfOf()}
	for _, o := range f.openings {
		holds := func(data canon.Value) bool {
			condition := objects.RuleWhen(o.When).Parse(r.View)
			facts := search.Facts{New: search.Subject{Data: data, Property: h.Property}, Renamed: f.renamed}

			return condition != nil && condition.Evaluate(&facts) == search.Holds
		}

		paths := o.Paths()
		if o.When == "" || holds(settled) || !holds(filled) {
			paths = paths[:len(paths)-len(o.Tested)]
		}

		for _, path := range paths {
			if f.renamed.Differs(settled, filled, path) {
				return fault.Invalid("/data"+redaction.Pointer(datapath.Of(path...)), "gives access to the object, "+
					"which a default of an organization cannot do; send it, or remove the default")
			}
		}
	}

	return nil
}

// defaultsAt returns the parts of the content that can fill the paths of an opening, each with its place.
func (c *Content) defaultsAt(o *Opening) (found []string) {
	if !c.Defaults {
		return nil
	}

	var names []string
	for _, path := range o.Paths() {
		for _, alias := range c.RenamedFields.Of(path) {
			names = append(names, alias[0])
		}
	}

	schema, _ := canon.ParseLarge(c.Schema) // the decoder has accepted it
	var all defaultSearch
	all.visit(schema, nil)

	for _, d := range all.found {
		isElsewhere := len(d.place) > 2 && d.place[0] == "properties" && !slices.Contains(names, d.place[1])
		if all.hasDefault && (all.hasRef || !isElsewhere) {
			found = append(found, rename.Field{d.place}.Key()+string(d.value.Append(nil)))
		}
	}

	return found
}

// defaultSearch collects the keywords of a schema that give a default, or that can lead to one.
type defaultSearch struct {
	found              []placedValue
	hasDefault, hasRef bool
}

type placedValue struct {
	place rename.Path
	value canon.Value
}

func (s *defaultSearch) visit(v canon.Value, place rename.Path) {
	for i, item := range v.Elems {
		s.visit(item, append(slices.Clip(place), strconv.Itoa(i)))
	}

	for _, m := range v.Members {
		at := append(slices.Clip(place), m.Name)
		switch m.Name {
		case "default":
			s.hasDefault = true
		case "$ref", "$dynamicRef":
			s.hasRef = true
		case "$id", "$anchor", "$dynamicAnchor":
		default:
			s.visit(m.Value, at)
			continue
		}

		s.found = append(s.found, placedValue{at, m.Value})
	}
}
