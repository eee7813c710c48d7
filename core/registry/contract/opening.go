package contract

import (
	"maps"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
)

// Opening is a way in which the data of an object give access to it: a grant, or the reference with inherit.
type Opening struct {
	// Name is the name of the grant; empty for the reference.
	Name      string `cbor:"10,keyasint,omitempty"`
	DataGrant `cbor:"11,keyasint"`
	// TargetType is the type of the objects whose readers inherit access; empty for a grant.
	TargetType string `cbor:"12,keyasint,omitempty"`
}

// Openings returns those that the content puts into effect, in the order of their names.
func (c *Content) Openings() (all []Opening) {
	if c.Status != Active {
		return nil
	}

	for _, r := range c.References {
		if r.Inherits() {
			g := DataGrant{To: r.Path, Names: r.Names, Level: op.Read.String()}
			all = append(all, Opening{DataGrant: g, TargetType: r.Type})
		}
	}

	for _, name := range slices.Sorted(maps.Keys(c.Grants)) {
		all = append(all, Opening{Name: name, DataGrant: c.Grants[name]})
	}

	return all
}

// Paths returns the paths of the data on which the opening depends.
func (o *Opening) Paths() []rename.Path {
	if o.Names == nil {
		return o.Tested
	}

	return append([]rename.Path{o.Names}, o.Tested...)
}

// Continues reports whether the opening equals an earlier one. It can have moved to another path of a renamed field.
func (o *Opening) Continues(was *Opening, before, after rename.Fields) bool {
	if o.Name != was.Name || o.TargetType != was.TargetType || o.Level != was.Level || o.When != was.When {
		return false
	}

	if o.Names == nil || was.Names == nil {
		return o.To == was.To && o.ScopeID == was.ScopeID
	}

	return before.Of(was.Names).Has(o.Names) || after.Of(was.Names).Has(o.Names)
}

// ReadsOtherPaths reports whether a change of the renamed fields can give the opening another result.
func (o *Opening) ReadsOtherPaths(before, after rename.Fields) bool {
	changed := rename.Changed(before, after)

	return slices.ContainsFunc(o.Paths(), changed.Covers)
}

var opensData = fault.Reason("contract-opens-data",
	"a grant or a reference with inherit opens private objects, so adding, changing or restoring one, or changing "+
		"the names or defaults of its fields, requires the permission data.read, and for the level write also "+
		"data.write; ask for them")

// checkOpenings returns an error unless the caller may put the openings of some content into effect.
func (c *Contract) checkOpenings(tx *op.Tx, action string, next *Content) error {
	earlier := c.Openings()

	needed := map[op.Permission]bool{}
	for _, o := range next.Openings() {
		continues := func(was Opening) bool { return o.Continues(&was, c.RenamedFields, next.RenamedFields) }
		if slices.ContainsFunc(earlier, continues) && !o.ReadsOtherPaths(c.RenamedFields, next.RenamedFields) &&
			slices.Equal(c.defaultsAt(&o), next.defaultsAt(&o)) {
			continue
		}

		if f := c.checkOneStep(tx, &o); f != nil {
			return f
		}

		needed[op.ReadData] = true
		needed[op.WriteData] = needed[op.WriteData] || o.Level == op.Write.String()
	}

	missing := slices.DeleteFunc([]op.Permission{op.ReadData, op.WriteData}, func(p op.Permission) bool {
		return !needed[p] || tx.Caller.Holds(p)
	})
	if len(missing) == 0 {
		return nil
	}

	d := op.Decision{Visible: true, MissingPermissions: missing}
	f := d.Fault(op.None)
	f.Detail = opensData

	return &op.AccessDenied{Fault: f, Action: action, Decision: d}
}

var inheritsTwice = fault.Reason("contract-inherit-one-step",
	"inherit goes one step, so a type cannot both inherit and be inherited from; let each type refer to the topmost "+
		"one, or use a scope")

// checkOneStep returns a fault if a new opening would make a chain of references with inherit.
func (c *Contract) checkOneStep(tx *op.Tx, o *Opening) *fault.Fault {
	if o.TargetType == "" {
		return nil
	}

	other := state.Wired[Wiring](tx).ChainedType(tx, c.Type, o.TargetType)
	if other == "" {
		return nil
	}

	item := fault.Item{Pointer: "/references", Code: "inherit", Detail: "would make a chain with the type " + other}

	return fault.New(fault.ValidationFailed, "%s", inheritsTwice).With("other_type", other).At(item)
}
