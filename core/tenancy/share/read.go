package share

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
)

// Read returns the object of a share link to its bearer. The reply waits for the audit entries, and the command that
// writes them consumes a single-use link (Use).
var Read = op.NewQuery(Ops, op.Spec[VerifyInput, objects.Object]{
	Name:    "read",
	Summary: "Read the object of a share link by its token; this consumes a single-use link.",
	Doc: "Returns the newest version. The link must be for the type obj, with a role other than guest as its relation. " +
		"Rules that deny the creator of the link to read the object also apply to the bearer, and so do redaction rules as for a reader that is not the owner. " +
		"Invalid tokens give the errors of share.verify.",
	Route:  "POST /v1/shares/read",
	Access: op.Open(ActionUse),
	Faults: []fault.Code{
		fault.ShareInvalid, fault.ShareRevoked, fault.ShareConsumed, fault.ShareExpired, fault.PermissionDenied, fault.PreconditionFailed,
	},
	Example: VerifyInput{Token: exampleToken},
	Result:  objects.Get.Result.(objects.Object),
	Prepare: hashToken,
}, func(v *op.View, in VerifyInput) (objects.Object, error) {
	if v.Past() {
		return objects.Object{}, fault.New(fault.MalformedRequest, "a share link gives no access to earlier states; omit at")
	}
	now := *v
	now.At = v.Time // the parameter at can name an earlier time in the newest revision
	r, f := findUsable(&now, in.Digest)
	if f != nil {
		return objects.Object{}, f
	}
	if f := r.checkBudget(v); f != nil {
		return objects.Object{}, f
	}
	now.Caller, now.ByLink = op.Caller{ID: r.CreatedBy}, true
	if err := r.checkRead(&now); err != nil {
		return objects.Object{}, err
	}
	var reads []op.Record
	out, err := objects.Get.Answer(op.NewView(now, &reads), objects.GetInput{ID: r.Object})
	if err != nil {
		return objects.Object{}, err
	}
	v.AuditRead(r.newRecord(ActionUse))
	for _, read := range reads {
		read.Ordinary, read.Metadata = false, append(read.Metadata, fault.Member{Name: "share_id", Value: string(r.ID)})
		v.AuditRead(read)
	}
	return out.(objects.Object), nil
})

// checkRead returns an error unless a usable link gives its bearer the content. The caller of the view is the creator.
func (r *row) checkRead(v *op.View) error {
	switch {
	case typeOf(r.Object) != urn.PrefixObject || tuple.LevelOf(r.Relation) < op.Read:
		return fault.New(fault.PermissionDenied, "the share link gives no read access to an object; ask for a link with the type obj and the relation viewer")
	case v.RuleDeniesRead(r.Object):
		return fault.New(fault.PermissionDenied, "a rule denies reading the object; ask the creator of the share link")
	case r.SingleUse && !feature.SingleUseReads.Enabled(v):
		return fault.New(fault.PreconditionFailed,
			"reading by a single-use link requires feature level %d; ask an administrator to run weir db migrate",
			feature.SingleUseReads.Level())
	}
	return nil
}

// checkBudget returns a fault if the links of the creator were used too often. Single-use links always pass.
func (r *row) checkBudget(v *op.View) *fault.Fault {
	if r.SingleUse {
		return nil
	}
	return growth.Links.Check(v.Now, v.Time, growth.Account{Owner: r.CreatedBy})
}

// Use charges the creator of a link if the record is the one of Read. It consumes a single-use link, and adds the states to it. Its fault withholds the
// reply, so only one of several concurrent reads succeeds.
func Use(tx *op.Tx, record *op.Record) *fault.Fault {
	if record.Operation != Read.Name || record.Entity != EntityShare || !feature.SingleUseReads.Enabled(tx) {
		return nil
	}
	r, ok := find(tx, record.TargetID)
	if !ok {
		return nil
	}
	growth.Links.Charge(tx.Tx, r.CreatedBy, 2*growth.EntryBytes)
	if !r.SingleUse {
		return nil
	}
	if f := r.checkUsable(tx.View()); f != nil {
		return f
	}
	before := *r
	r.consume(tx)
	record.Before, record.After = &before, r
	return nil
}
