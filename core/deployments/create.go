package deployments

import (
	"cmp"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	maxObjects = 500
	// maxShares bounds the shares that allShared reads. Deleted objects keep their shares.
	maxShares  = 5000
	maxPending = 20
)

// writers is the access to Create and Rollback. A rule that denies the action blocks the start, and not the creation.
var writers = op.Anyone(ActionDeploy).RulesInHandler().InHandler("principals with the write level on the scope of the target",
	changeFaults(fault.ValidationFailed, fault.LimitExceeded)...)

// CreateInput describes a new deployment.
type CreateInput struct {
	TargetInput
	Objects []Object `json:"objects,omitempty" op:"min=1,max=500" doc:"1 to 500 objects; by default all that are shared into the scope of the target"`
	Reason  string   `json:"reason,omitempty" op:"max=1024" doc:"the reason for the deployment"`
}

// Create creates a deployment, and starts it if it can.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Deployment]{
	Name: "create", Since: feature.Deployments, Summary: "Deploy fixed versions of objects to a target.",
	Route: "POST /v1/targets/{id}/deployments", Status: 201,
	Doc:    "If the deployment cannot start, it is pending, and blocked_by lists the reasons. A target has at most 20 pending ones.",
	Access: writers, Undo: op.Final(isFinal), Example: CreateInput{TargetInput: exampleTargetInput, Reason: example.Reason}, Result: example,
}, func(tx *op.Tx, in CreateInput) (none Deployment, _ error) {
	t, err := findWritable(tx, in.ID)
	if err != nil {
		return none, err
	}
	op.EndProbe(tx)
	var f *fault.Fault
	if len(in.Objects) == 0 {
		in.Objects, f = allShared(tx.View(), t.ScopeID)
	} else {
		in.Objects, f = fixVersions(tx.View(), t.ScopeID, in.Objects)
	}
	if f != nil {
		return none, f
	}
	return create(tx, ActionDeploy, t, &Summary{Reason: in.Reason}, in.Objects)
})

func findWritable(tx *op.Tx, id urn.ID) (*TargetRow, error) {
	t, err := targets.Get(tx.View(), id)
	if err == nil {
		err = tx.RequireLevel("create", op.Write, op.Scope(t.ScopeID))
	}
	if err == nil {
		err = targets.CheckOpen(tx, &t)
	}
	return &t, err
}

// create completes and stores a new deployment, and tries to start it.
func create(tx *op.Tx, action string, t *TargetRow, d *Summary, all []Object) (none Deployment, _ error) {
	p := progressOf(tx, t.ID)
	d.ID, d.TargetID, d.ScopeID, d.OrgID, d.Number = tx.NewID(prefix), t.ID, t.ScopeID, t.OrgID, p.Number+1
	d.Status, d.DeployerID, d.CreatedAt, d.ObjectCount, d.Digest = Pending, tx.Caller.ID, tx.Time(), len(all), digestOf(all)
	d.save(tx, action)
	for i := range all {
		h, _ := objects.Find(tx, all[i].ID)
		verdict, err := objects.Propose(tx, objects.Proposal{
			Point: objects.PointDeploy, Header: h, OrgID: t.OrgID, ScopeID: t.ScopeID, Version: all[i].Version, Reverts: action == ActionRollback,
		})
		if err != nil {
			return none, op.AtItem(err, "objects", i)
		}
		verdict.Record(tx)
	}
	blocked, err := d.start(tx, t, &content{ID: d.ID, Config: t.Config, Objects: all})
	switch {
	case err != nil:
		return none, err
	case d.Status == Pending && len(p.PendingIDs) >= maxPending:
		return none, fault.New(fault.LimitExceeded, "a target can have at most %d pending deployments; start or cancel one first", maxPending)
	}
	return d.show(tx.View(), blocked), nil
}

// fixVersions checks the objects of an input, and returns them with their versions.
func fixVersions(v *op.View, scope urn.ID, named []Object) ([]Object, *fault.Fault) {
	state.Charge(v, len(named)*objectWork)
	all, seen := make([]Object, len(named)), map[urn.ID]bool{}
	for i, o := range named {
		at := "/objects/" + strconv.Itoa(i)
		h, ok := deployable(v, scope, o.ID)
		switch {
		case !ok:
			return nil, fault.Invalid(at+"/id", "must be an object that you can read, and that is shared into the scope of the target")
		case seen[h.ID]:
			return nil, fault.Invalid(at+"/id", "must occur only once")
		case o.Version > h.Version:
			return nil, fault.Invalid(at+"/version", "must be a version of the object")
		}
		all[i], seen[h.ID] = Object{h.ID, cmp.Or(o.Version, h.Version)}, true
	}
	return all, nil
}

// allShared returns the newest versions of the objects that are shared into a scope, ordered by ID. It does not omit those that
// the caller cannot read, since the worker would then remove them from the external system.
func allShared(v *op.View, scope urn.ID) (all []Object, _ *fault.Fault) {
	shares := tenancy.Listed(v, scope, op.ObjectQuery{ByType: true})
	defer shares.Close()
	for read := 0; shares.Next(); read++ {
		state.Charge(v, objectWork)
		h, ok := shared(v, scope, shares.Row().ObjectID)
		switch {
		case read == maxShares || ok && len(all) == maxObjects:
			return nil, fault.Invalid("/objects", "is required, because more than 500 objects are shared into the scope")
		case !ok:
		case !v.Decide("read", op.Read, op.Object(h.ID)).Allowed:
			return nil, fault.Invalid("/objects", "is required, because you cannot read all objects that are shared into the scope")
		default:
			all = append(all, Object{h.ID, h.Version})
		}
	}
	if len(all) == 0 {
		return nil, fault.Invalid("/objects", "would be empty; share an object into the scope of the target first")
	}
	slices.SortFunc(all, func(a, b Object) int { return cmp.Compare(a.ID, b.ID) })
	return all, nil
}
