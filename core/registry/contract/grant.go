package contract

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// ToOrganization is the value of DataGrant.ToScope for the organization of each object.
const ToOrganization = "organization"

// maxGrants keeps the index keys of one object within the limit of a command.
const (
	maxGrants         = 8
	maxGrantNameBytes = 64
)

// DataGrant gives access to each object of a type that matches a condition. core/objects/grants applies it.
type DataGrant struct {
	To      string `cbor:"1,keyasint,omitempty" json:"to,omitempty" op:"max=256" doc:"a path such as data.assignee, with the IDs of up to 100 principals or teams; specify either this or to_scope"`
	ToScope string `cbor:"2,keyasint,omitempty" json:"to_scope,omitempty" op:"max=400" doc:"organization for the object's own; or the ID or the model_key of a scope of a model, which gets only personal objects"`
	Level   string `cbor:"3,keyasint" json:"level,omitempty" op:"enum=read|write" doc:"read (default) or write; a role in the scope can allow less"`
	When    string `cbor:"4,keyasint,omitempty" json:"when,omitempty" op:"min=1,max=8192" doc:"a filter without subqueries, such as data.status = 'published'; all objects if absent"`

	// ScopeID is the scope that ToScope names, unless that is ToOrganization.
	ScopeID urn.ID `cbor:"5,keyasint,omitempty" json:"-"`
	// Names are the names of To below data, and Tested the paths in When.
	Names  rename.Path   `cbor:"6,keyasint,omitempty" json:"-"`
	Tested []rename.Path `cbor:"7,keyasint,omitempty" json:"-"`

	Build *ReferenceBuild `cbor:"-" json:"build,omitempty" doc:"whether the grant has reached the existing objects, in the newest version; an input ignores it"`
}

// nextGrants returns the grants of the version that a call of Set appends.
func (c *Contract) nextGrants(tx *op.Tx, in SetInput) (next map[string]DataGrant, err error) {
	switch {
	case in.Grants == nil:
		return c.Grants, nil
	case len(in.Grants) == 0:
		return nil, nil
	case c.OrgID != "":
		return nil, fault.Invalid("/grants", "is only for contracts of the cluster; ask a cluster administrator")
	case len(in.Grants) > maxGrants:
		return nil, fault.Invalid("/grants", "must have at most "+strconv.Itoa(maxGrants)+" entries")
	}

	next = make(map[string]DataGrant, len(in.Grants))
	for _, name := range slices.Sorted(maps.Keys(in.Grants)) {
		at := "/grants/" + canon.Pointer(cut(name))
		if !isGrantName(name) {
			return nil, fault.Invalid(at, "must have a name of 1 to 64 letters A to Z, digits, hyphens and underscores")
		}

		g := in.Grants[name]
		g.Build = nil // as in a saved contract
		g.Level = cmp.Or(g.Level, op.Read.String())
		if f := g.setReceiver(tx, at); f != nil {
			return nil, f
		}

		if g.Tested, err = askTested(tx, g.When, at+"/when"); err != nil {
			return nil, err
		}

		next[name] = g
	}

	return next, nil
}

func isGrantName(name string) bool {
	const allowed = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_"

	return name != "" && len(name) <= maxGrantNameBytes && strings.Trim(name, allowed) == ""
}

// setReceiver validates to and to_scope, and sets the fields that derive from them. at is the grant's JSON Pointer.
func (g *DataGrant) setReceiver(v state.View, at string) *fault.Fault {
	switch {
	case (g.To == "") == (g.ToScope == ""):
		return fault.Invalid(at, "must have either to or to_scope, but not both")
	case g.ToScope == ToOrganization:
		return nil
	case g.ToScope != "":
		state.Charge(v, 2*state.RecordWork)
		scope, ok := tenancy.FindInModel(v, g.ToScope)
		if !ok {
			return fault.Invalid(at+"/to_scope", "must be organization, or the ID or the model_key of a scope that has one")
		}

		g.ScopeID = scope.ID

		return nil
	}

	path, ok := normalizePath(g.To)
	if !ok {
		return fault.Invalid(at+"/to", "must be a path into the data, such as data.assignee, with at most 8 names")
	}

	g.To = path
	g.Names = namesOf(path)

	return nil
}

// fixedProperties are those that the condition of a grant can read. The others change without a write of the data, or
// are not known before the command is applied.
var fixedProperties = []string{search.FirstOwnerID, "created_by", "type"}

// askTested returns the paths into the data that a condition reads, from the basis, since replicas parse no filter.
func askTested(tx *op.Tx, when, at string) (tested []rename.Path, _ error) {
	if when == "" {
		return nil, nil
	}

	answer, err := tx.Ask(op.Subject{}.Question("grant", when, at), func(*op.Rehearsal) ([]byte, error) {
		paths, f := testedPaths(when, at)
		if f != nil {
			return nil, op.Refusal{Fault: f}
		}

		return state.MustMarshal(paths), nil
	})
	if err != nil {
		return nil, err
	}

	if err := state.Unmarshal(answer, &tested); err != nil {
		return nil, fmt.Errorf("contract: decode an answer: %w", err)
	}

	if len(tested) == 0 { // as in a stored row
		return nil, nil
	}

	return tested, nil
}

func testedPaths(when, at string) (tested []rename.Path, _ *fault.Fault) {
	predicate, f := search.ParsePredicate(when, at, false)
	if f != nil {
		return nil, f
	}

	for _, path := range predicate.Paths() {
		switch {
		case path.InData():
			tested = append(tested, rename.Path(path[1:]))
		case !slices.Contains(fixedProperties, path[0]):
			return nil, fault.Invalid(at, "cannot read "+path[0]+", since a grant is evaluated only when the data are "+
				"written; use paths into the data, first_owner_id or created_by")
		}
	}

	return tested, nil
}
