package unique

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/search"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The numbers of constraints that an organization, or the cluster, can have.
const (
	// MaxPerType does not count the one constraint with a model_key that can be added, so that a model can replace one
	// without a gap.
	MaxPerType = 4
	maxPerOrg  = 1000
)

// maxPath is the maximum length of a path in bytes.
const maxPath = 256

// TypeInput names a type.
type TypeInput struct {
	Type string `json:"type" op:"path,compared=object_type,min=1,max=128" doc:"the type of the objects; it does not need to have objects yet"`

	Findings bool `json:"findings,omitempty" op:"query,only=list,schema=2" doc:"add the reasons why a constraint has less effect than it appears to have"`
	AllTypes bool `json:"all_types,omitempty" op:"query,only=list,schema=3" doc:"list the constraints of every type, and ignore type"`
}

// NameInput names a constraint.
type NameInput struct {
	TypeInput
	Name string `json:"name" op:"path,compared,segment,min=1,max=64" doc:"the name of the constraint"`
}

// CreateInput is a new constraint.
type CreateInput struct {
	NameInput
	Paths      []string   `json:"paths" op:"required,min=1,max=4,words" doc:"1 to 4 paths below data, such as data.email; their values are unique together"`
	Per        string     `json:"per" op:"required,enum=creator|organization|cluster" doc:"the range within which the values are unique, and within which a refusal reveals that a value exists"`
	IgnoreCase bool       `json:"ignore_case,omitempty" doc:"texts that differ only in case are equal"`
	Members    [][]string `json:"members,omitempty" op:"prepared" doc:"the parsed paths"`
	KeyCheck   string     `json:"key_check,omitempty" op:"prepared" doc:"identifies the key of the digests"`
	op.Strictness

	ModelKey op.Patch[string] `json:"model_key,omitzero" op:"max=400,schema=2,since=13" doc:"a key that assigns a constraint of the cluster to the model of an application, such as crm/contact/email. If the constraint exists with the same fields, the call changes only its key; null or an empty text removes it"`
}

// Info is the representation of a constraint in responses.
type Info struct {
	Constraint
	ObjectIDs []urn.ID `json:"object_ids,omitempty" doc:"with the cause duplicate: some of the objects with equal values, as far as you can read them"`
	Warning   string   `json:"warning,omitempty" doc:"in the reply of unique.create: a likely mistake"`
	op.Examined
}

// Columns implements op.Tabular.
func (Info) Columns() []string {
	return []string{"name", "paths", "per", "ignore_case", "org_id", "status", "cause", "object_ids"}
}

var (
	exampleName = NameInput{TypeInput{Type: "customer"}, "email"}
	example     = Info{Constraint: Constraint{
		Type: "customer", Name: "email", Paths: []string{"data.email"}, Per: PerOrganization, IgnoreCase: true, Status: Building,
		CreatedAt: sample.Time, CreatedBy: "alice",
	}}
)

// Create creates a constraint and starts its build.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Info]{
	Name:    "create",
	Since:   feature.UniqueFields,
	Schema:  2,
	Summary: "Require that fields of an object type are unique.",
	Doc: "Writes are checked at once. Existing objects are added in the background, until the status is active or failed; the command line waits for that. " +
		"The constraint belongs to the organization that the call names, or else to the cluster. With per organization, personal objects count per creator. " +
		"Only cluster administrators can choose per cluster. A failed constraint of the same name is replaced.",
	Route:     "POST /v1/object-types/{type}/unique/{name}",
	Status:    201,
	Access:    contract.Managed("create"),
	Faults:    []fault.Code{fault.AlreadyExists, fault.LimitExceeded},
	Example:   CreateInput{NameInput: exampleName, Paths: example.Paths, Per: example.Per, IgnoreCase: true},
	Result:    example,
	Undo:      op.Reversible("unique.delete"),
	Cost:      10,   // the build reads every object of the type
	Alone:     true, // its revision identifies the build
	Normalize: (*CreateInput).normalize,
	Prepare:   func(env op.Env, in *CreateInput) (string, error) { return "", in.prepare(env) },
	Explain:   func(out *Info) { out.Warning = objects.WildcardWarning(out.Type) },
	Options:   []op.Option{op.ChangesOrgOfCall},
}, func(tx *op.Tx, in CreateInput) (Info, error) {
	org, err := contract.RequireManager(tx.View(), "create")
	if err != nil {
		return Info{}, err
	}
	if in.Per == PerCluster && !tx.Caller.Holds(op.Administer) {
		return Info{}, fault.New(fault.PermissionDenied, "only cluster administrators can choose per cluster; use organization or creator").
			With("missing_permissions", []string{string(op.Administer)})
	}

	key := in.ModelKey.Or("")
	before, _ := listed.Find(tx, string(org), in.Type, in.Name)
	if in.changesOnlyKey(before) {
		return before.withModelKey(tx, key)
	}

	if err := checkModelKey(tx, org, "create", "", key); err != nil {
		return Info{}, err
	}

	if f := checkRoom(tx, org, in, before); f != nil {
		return Info{}, f
	}

	c := Constraint{
		Type: in.Type, Name: in.Name, OrgID: org, Paths: in.Paths, Members: in.Members, Per: in.Per, IgnoreCase: in.IgnoreCase,
		CreatedAt: tx.Time(), CreatedBy: tx.Caller.ID, Revision: tx.Revision(), ModelKey: key,
	}
	c.begin(tx, in.KeyCheck)
	c.save(tx, "create", before)
	return Info{Constraint: c}, nil
})

func (in *CreateInput) normalize() *fault.Fault {
	if f := contract.CheckType(in.Type); f != nil {
		return f
	}
	if strings.Contains(in.Name, "/") {
		return fault.Invalid("/name", "must not contain a slash")
	}
	for i, text := range in.Paths {
		pointer := fmt.Sprintf("/paths/%d", i)
		if len(text) > maxPath {
			return fault.Invalid(pointer, "must have at most 256 bytes")
		}
		path, f := search.ParsePath(text, pointer)
		if f != nil {
			return f
		}
		in.Paths[i] = path.String()
		if !path.InData() {
			return fault.Invalid(pointer, "must be a path below data, such as data.email")
		}
		if slices.Contains(in.Paths[:i], in.Paths[i]) {
			return fault.Invalid(pointer, "must differ from the other paths")
		}
	}
	return nil
}

func (in *CreateInput) prepare(env op.Env) (err error) {
	in.Members = nil
	for _, text := range in.Paths {
		path, f := search.ParsePath(text, "/paths")
		if f != nil {
			return f
		}
		in.Members = append(in.Members, path[1:])
	}
	in.KeyCheck, err = keyCheck(env)
	return err
}

// checkRoom returns a fault unless a constraint can be created. before is the one that has its name, or nil.
func checkRoom(v state.View, org urn.ID, in CreateInput, before *Constraint) *fault.Fault {
	room := MaxPerType
	if in.ModelKey.Or("") != "" {
		room++
	}

	switch {
	case before != nil && before.Status == Failed:
	case before != nil:
		return fault.New(fault.AlreadyExists, "the type has a unique constraint with this name; delete it first, or choose another name")
	case len(state.Take(listed.Under(v, string(org), in.Type), room)) == room:
		return fault.New(fault.LimitExceeded,
			"the type has %d unique constraints, which is the maximum; delete one", room)
	case listed.Open(v, state.After("", listedSpace, string(org))).Count(v, maxPerOrg) == maxPerOrg:
		return fault.New(fault.LimitExceeded, "there are %d unique constraints, which is the maximum; delete one", maxPerOrg)
	case removals(v, org) >= maxRemovals:
		return fault.New(fault.LimitExceeded, "the rows of %d deleted constraints are still being removed; try again later", maxRemovals)
	}
	return nil
}

// maxRemovals bounds the work that an organization causes by creating and deleting constraints.
const maxRemovals = 16

// removals returns the number of unfinished removals of an organization.
func removals(v state.View, org urn.ID) (n int) {
	for w := range work.Under(v, string(org)) {
		state.Charge(v, state.RecordWork/2)
		if w.ConstraintID == "" && w.Renamings == nil {
			n++
		}
	}
	return n
}

// Listed has the constraints of a type.
type Listed struct {
	Items []Info `json:"items" op:"max=2000" doc:"the constraints; at most 9 for one type"`
}

// List returns the constraints of a type.
var List = op.NewQuery(Ops, op.Spec[TypeInput, Listed]{
	Name:    "list",
	Schema:  3,
	Summary: "List the unique constraints of an object type.",
	Doc:     "The list has the constraints of the organization that the call names, and then the constraints of the cluster.",
	Route:   "GET /v1/object-types/{type}/unique",
	Access:  contract.Readable("list"),
	Example: exampleName.TypeInput,
	Result:  Listed{[]Info{example}},
}, func(v *op.View, in TypeInput) (Listed, error) {
	items := []Info{}
	for _, owner := range slices.Compact([]urn.ID{contract.OrgOfCall(v), ""}) {
		prefix := []any{string(owner)}
		if !in.AllTypes {
			prefix = append(prefix, in.Type)
		}

		for c := range listed.Under(v, prefix...) {
			c = c.listedAs(v)
			isHidden := func(id urn.ID) bool { return !c.shows(v, id) }
			info := Info{Constraint: *c, ObjectIDs: slices.DeleteFunc(slices.Clone(c.Duplicates), isHidden)}
			for _, id := range info.ObjectIDs { // the caller learns that their values are equal
				h, _ := objects.Find(v.Now, id)
				h.AuditTested(v)
			}

			if in.Findings {
				info.SetFindings(state.Wired[Wiring](v.Now).Findings(v, c))
			}

			items = append(items, info)
		}
	}
	return Listed{items}, nil
})

// shows reports whether the caller can read an object and its current values at the paths.
func (c *Constraint) shows(v *op.View, object urn.ID) bool {
	_, ok := objects.Find(v.Now, object)
	return ok && v.Decide("read", op.Read, op.Object(object)).Allowed && !c.masked(v, object)
}

// Delete deletes a constraint.
var Delete = op.NewCommand(Ops, op.Spec[NameInput, op.Nothing]{
	Name:    "delete",
	Since:   feature.UniqueFields,
	Summary: "Delete a unique constraint.",
	Doc:     "It ends at once, and its name can be used again.",
	Route:   "DELETE /v1/object-types/{type}/unique/{name}",
	Access:  contract.Managed("delete"),
	Faults:  []fault.Code{fault.NotFound},
	Example: exampleName,
	Undo:    op.Reversible("a rollback with the mode fields, which builds the constraint again"),
	Relief:  true,
	Options: []op.Option{op.ChangesOrgOfCall},
}, func(tx *op.Tx, in NameInput) (op.Nothing, error) {
	org, err := contract.RequireManager(tx.View(), "delete")
	if err != nil {
		return op.Nothing{}, err
	}
	before, ok := listed.Find(tx, string(org), in.Type, in.Name)
	if !ok {
		return op.Nothing{}, op.NotFound()
	}
	c := *before
	c.end(tx)
	c.save(tx, "delete", before)
	return op.Nothing{}, nil
})

// end marks a constraint as deleted.
func (c *Constraint) end(tx *op.Tx) {
	c.Status = deleted
	c.discard(tx)
}
