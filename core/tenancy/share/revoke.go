package share

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

var staysRevoked = fault.Reason("a revoked share stays dead; make a new one", "a revoked share link cannot be restored; create a new one")

// Revoke ends a share link. All nodes reject its token from this revision on. Revoking it again
// changes nothing.
var Revoke = op.NewCommand(Ops, op.Spec[GetInput, Share]{
	Name:    "revoke",
	Summary: "Revoke a share link; effective immediately on all nodes.",
	Doc:     "For its creator, principals who can share the object, hosts and cluster administrators.",
	Route:   "POST /v1/shares/{id}/revoke",
	Access:  op.Anyone(ActionRevoke),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Final(staysRevoked),
	Relief:  true,
	Frozen:  op.EndsAccess,
}, func(tx *op.Tx, in GetInput) (Share, error) {
	r, err := findManaged(tx.View(), ActionRevoke, in.ID)
	if err != nil {
		return Share{}, err
	}
	if r.RevokedAt == 0 {
		r.revoke(tx)
	}
	return r.shown(tx.View()), nil
})
