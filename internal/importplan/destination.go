package importplan

import (
	"context"
	"iter"
	"net/http"
	"regexp"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/datafile"
)

// Destination is the place where an import writes. It looks up the contracts, constraints and objects that are there.
type Destination struct {
	Runner op.Runner
	// Org is the organization of the objects. It is empty for personal objects, and if only the key names it.
	Org                urn.ID
	Scope, Environment urn.ID
	// MatchColumns gives a column the path of the declared field that it resembles.
	MatchColumns bool
	// Note gets what was guessed or skipped, and Warn what is probably a mistake.
	Note func(string)
	Warn func(op.GuardFinding)

	// schemas has the contracts of the type that was looked up last.
	schemas map[string][]*schemaWalk
	// owner is Options.Owner.
	owner []string
}

// IsDenied reports whether a call failed for lack of a permission or a permission scope.
func IsDenied(err error) bool {
	f, ok := fault.Of(err)
	return ok && f.Status() == http.StatusForbidden
}

// inOrg returns a runner whose calls name the organization.
func (d *Destination) inOrg() op.Runner {
	if d.Org == "" {
		return d.Runner
	}
	return orgRunner{d.Runner, d.Org}
}

type orgRunner struct {
	op.Runner
	org urn.ID
}

// Run implements op.Runner.
func (r orgRunner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Trace.OrgID = r.org
	return r.Runner.Run(ctx, call)
}

// items returns the items of all pages of a list. It stops after the first error.
func items[T any](fetch func(cursor string) (op.Page[T], error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		page, err := fetch("")
		for err == nil {
			for _, item := range page.Items {
				if !yield(item, nil) {
					return
				}
			}
			if page.NextCursor == "" {
				return
			}
			page, err = fetch(string(page.NextCursor))
		}
		var none T
		yield(none, err)
	}
}

// FindOrg sets the organization that the store gives to new objects, if the calls name none. Lists of contracts and constraints
// include an organization only if the call names it.
func (d *Destination) FindOrg(ctx context.Context, named urn.ID) error {
	var err error
	switch {
	case d.Environment != "":
		var e environments.Environment
		e, err = environments.Get.Call(ctx, d.Runner, environments.Input{ID: d.Environment})
		d.Org = e.OrgID
	case named == "":
		d.Org, err = d.defaultOrg(ctx)
	case named != op.Personal:
		d.Org = named
	}
	if IsDenied(err) {
		d.Note("you may not look up the organization of the objects; if they get one, name it with --org, so that its contracts decide the kinds")
		return nil
	}
	return err
}

// defaultOrg returns the organization that the scope selects, or else the only one that the caller has joined, if it
// owns the objects of its members.
func (d *Destination) defaultOrg(ctx context.Context) (urn.ID, error) {
	memberships := func(cursor string) (op.Page[org.Org], error) {
		paging := op.Paging{Limit: op.MaxLimit, Cursor: cursor}
		return org.List.Call(ctx, d.Runner, org.ListInput{Mine: true, Paging: paging})
	}

	var only org.Org
	several := false
	for o, err := range items(memberships) {
		if err != nil {
			return "", err
		}

		if !optional.Or(o.Accepted, true) || o.ID == only.ID {
			continue
		}

		if d.selects(ctx, o) {
			return o.ID, nil
		}

		several = only.ID != ""
		if several && d.Scope == "" {
			break
		}

		only = o
	}

	if several || !only.OwnsObjects {
		return "", nil
	}

	return only.ID, nil
}

// selects reports whether the scope belongs to an organization that has turned personal_objects off.
func (d *Destination) selects(ctx context.Context, o org.Org) bool {
	if d.Scope == "" || optional.Or(o.PersonalObjects, true) {
		return false
	}

	_, err := tenancy.Get.Call(ctx, orgRunner{d.Runner, o.ID}, tenancy.ScopeInput{ID: d.Scope})

	return err == nil
}

// contracts returns the schemas that apply to the objects of a type.
func (d *Destination) contracts(ctx context.Context, objectType string) ([]*schemaWalk, error) {
	schemas, isKnown := d.schemas[objectType]
	if isKnown {
		return schemas, nil
	}

	schemas, err := d.listContracts(ctx, objectType)
	if err == nil {
		d.schemas = map[string][]*schemaWalk{objectType: schemas}
	}

	return schemas, err
}

func (d *Destination) listContracts(ctx context.Context, objectType string) (schemas []*schemaWalk, _ error) {
	contracts := func(cursor string) (op.Page[contract.Contract], error) {
		return contract.List.Call(ctx, d.inOrg(), contract.ListInput{Type: objectType, Paging: op.Paging{Cursor: cursor}})
	}
	for c, err := range items(contracts) {
		if IsDenied(err) || fault.Is(err, fault.NotFound) {
			d.Note("you may not list the contracts, so they do not decide the kinds of the columns")
			return nil, nil
		}
		if err != nil {
			return nil, err
		}

		root, _ := canon.ParseLarge(c.Schema) // the store has parsed it
		w := &schemaWalk{root: root, patterns: map[string]*regexp.Regexp{}, assertsFormats: c.Formats == "assert"}
		for _, r := range c.References {
			w.references = append(w.references, declaredReference{dataPath(r.Path), r.Type})
		}

		schemas = append(schemas, w)
	}

	return schemas, nil
}

// MatchFields compares the names of columns with the declared fields of a type, except those for which isKept is true.
func (d *Destination) MatchFields(
	ctx context.Context, objectType string, columns []*datafile.Column, isKept func(*datafile.Column) bool,
) error {
	schemas, err := d.contracts(ctx, objectType)
	d.matchColumns(schemas, columns, isKept)

	return err
}

// DecideKinds gives the columns their kinds from the contracts of a type, and else from its stored objects. It returns the stored
// values of the columns that the contracts have left open.
func (d *Destination) DecideKinds(ctx context.Context, objectType string, columns []*datafile.Column) (map[*datafile.Column]*datafile.Stored, error) {
	schemas, err := d.contracts(ctx, objectType)
	if err != nil {
		return nil, err
	}
	allowed := map[*datafile.Column]kindSet{}
	stored := map[*datafile.Column]*datafile.Stored{}
	var open []*storedPath
	for _, c := range columns {
		if err := ctx.Err(); err != nil {
			return nil, err
		}

		if c.Kind == datafile.Skip {
			continue
		}

		c.Detail(detailsAt(schemas, c.Path))
		for _, schema := range schemas {
			allowed[c] = allowed[c].and(schema.kindsAt(c.Path))
		}
		c.Require(allowed[c])
		if c.IsGuessed() {
			p := &storedPath{path: c.Path, onlyForNotes: c.HasOnlyTexts()}
			open, stored[c] = append(open, p), &p.Stored
		}
	}
	if err := d.sample(ctx, objectType, open); err != nil {
		return nil, err
	}
	for c, values := range stored {
		c.Follow(values, allowed[c])
	}
	return stored, nil
}
