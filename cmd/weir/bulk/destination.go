package bulk

import (
	"context"
	"net/http"
	"regexp"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/datafile"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/environments"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// destination is the place where an import writes. It looks up the contracts, constraints and objects that are there.
type destination struct {
	runner op.Runner
	// org is the organization of the objects. It is empty for personal objects, and if only the key names it.
	org                urn.ID
	scope, environment urn.ID
	note               func(string)
}

// isDenied reports whether a call failed for lack of a permission or a permission scope.
func isDenied(err error) bool {
	f, ok := fault.Of(err)
	return ok && f.Status() == http.StatusForbidden
}

// inOrg returns a runner whose calls name the organization.
func (d *destination) inOrg() op.Runner {
	if d.org == "" {
		return d.runner
	}
	return remote.Adjusting(d.runner, func(call *op.Call) { call.Trace.OrgID = d.org })
}

// findOrg sets the organization that the store gives to new objects, if the calls name none. Lists of contracts and constraints
// include an organization only if the call names it.
func (d *destination) findOrg(ctx context.Context, named urn.ID) error {
	var err error
	switch {
	case d.environment != "":
		var e environments.Environment
		e, err = environments.Get.Call(ctx, d.runner, environments.Input{ID: d.environment})
		d.org = e.OrgID
	case named == "":
		d.org, err = onlyOrg(ctx, d.runner)
	case named != op.Personal:
		d.org = named
	}
	if isDenied(err) {
		d.note("you may not look up the organization of the objects; if they get one, name it with --org, so that its contracts decide the kinds")
		return nil
	}
	return err
}

// onlyOrg returns the organization of the caller's only accepted membership, if it owns the objects of its members.
func onlyOrg(ctx context.Context, runner op.Runner) (urn.ID, error) {
	var only org.Org
	for o, err := range client.Pages(ctx, runner, org.List, org.ListInput{Mine: true, Paging: op.Paging{Limit: op.MaxLimit}}) {
		switch {
		case err != nil:
			return "", err
		case !optional.Or(o.Accepted, true) || o.ID == only.ID:
		case only.ID != "" || !o.OwnsObjects:
			return "", nil
		default:
			only = o
		}
	}
	return only.ID, nil
}

// contracts returns the schemas that apply to the objects of a type.
func (d *destination) contracts(ctx context.Context, objectType string) (schemas []*schemaWalk, _ error) {
	for c, err := range client.Pages(ctx, d.inOrg(), contract.List, contract.ListInput{Type: objectType}) {
		if isDenied(err) || fault.Is(err, fault.NotFound) {
			d.note("you may not list the contracts, so they do not decide the kinds of the columns")
			return nil, nil
		}
		if err != nil {
			return nil, err
		}
		root, _ := canon.ParseLarge(c.Schema) // the store has parsed it
		schemas = append(schemas, &schemaWalk{root: root, patterns: map[string]*regexp.Regexp{}})
	}
	return schemas, nil
}

// decideKinds gives the columns their kinds from the contracts of a type, and else from its stored objects. It returns the stored
// values of the columns that the contracts have left open.
func (d *destination) decideKinds(ctx context.Context, objectType string, columns []*datafile.Column) (map[*datafile.Column]*datafile.Stored, error) {
	schemas, err := d.contracts(ctx, objectType)
	if err != nil {
		return nil, err
	}
	allowed := map[*datafile.Column]kindSet{}
	stored := map[*datafile.Column]*datafile.Stored{}
	var open []*storedPath
	for _, c := range columns {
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
