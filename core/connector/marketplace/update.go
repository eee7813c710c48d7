package marketplace

import (
	"cmp"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the input of Update.
type UpdateInput struct {
	Input
	Visibility string     `json:"visibility,omitempty" op:"enum=private|unlisted|public" doc:"private, unlisted (found by ID only) or public"`
	Status     string     `json:"status,omitempty" op:"enum=active|deprecated|archived" doc:"active, deprecated (installs warn) or archived, which is final and destroys the packages"`
	Yank       *YankInput `json:"yank,omitempty" doc:"a version that must not be installed any more; this is final"`
	HideReview urn.ID     `json:"hide_review,omitempty" op:"id=principal" doc:"for cluster administrators: the reviewer whose review is hidden and does not count"`
}

// YankInput withdraws a version.
type YankInput struct {
	Version string `json:"version" op:"required,compared,min=1,max=64" doc:"the version"`
	Reason  string `json:"reason" op:"required,min=1,max=1024" doc:"the reason, which the managers of its installed plugins see"`
}

// Update changes a listing.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Listing]{
	Name: "update", Since: feature.Marketplace,
	Summary: "Change the visibility or the status of a listing, or yank a version.", Route: "PATCH /v1/listings/{id}",
	Doc:     "Installed plugins do not change. Their managers are notified of a yank.",
	Access:  op.Anyone("update").InHandler("its publisher, and cluster administrators", fault.NotFound, fault.PermissionDenied),
	Faults:  []fault.Code{fault.InvalidTransition, fault.VersionConflict},
	Example: UpdateInput{Input: Input{example.ID}, Visibility: Public}, Result: example, Undo: byUpdate, Versioned: true,
}, func(tx *op.Tx, in UpdateInput) (none Listing, _ error) {
	l, err := findVisible(tx.View(), "update", in.ID)
	switch {
	case err != nil:
		return none, err
	case !l.manages(tx.View()):
		return none, l.denied("update", "only the publisher and cluster administrators can change a listing; ask one of them")
	case in.HideReview != "" && !tx.Caller.Holds(op.Administer):
		return none, l.denied("update", "only cluster administrators can hide a review; ask one of them")
	case l.Status == Archived && (in.Visibility != "" || cmp.Or(in.Status, Archived) != Archived):
		return none, archivedFault()
	}
	if f := cmp.Or(tx.CheckVersion(l.Version, 0), l.yank(tx, in.Yank), l.hideReview(tx, in.HideReview)); f != nil {
		return none, f
	}
	before := *l
	l.Visibility = cmp.Or(in.Visibility, l.Visibility)
	if in.Status != Archived {
		l.Status = cmp.Or(in.Status, l.Status)
	}
	l.save(tx, "update", &before)
	if in.Status == Archived {
		l.archive(tx)
	}
	return l.show(tx.View(), true), nil
})

// yank withdraws a version, unless in is nil or it is yanked already.
func (l *Row) yank(tx *op.Tx, in *YankInput) *fault.Fault {
	if in == nil {
		return nil
	}
	x, ok := findVersion(tx, l.ID, in.Version)
	if !ok || in.Version == "v" {
		return unknownVersion()
	}
	if x.Yanked == nil {
		x.Yanked = &integrations.Yank{Reason: in.Reason, At: tx.Time()}
		versions.Put(tx.Tx, x)
		tx.Record(op.Record{Action: ActionYank, Entity: Entity, TargetID: l.ID, Metadata: []fault.Member{
			{Name: FactNumber, Value: x.Number}, {Name: "version", Value: strings.ReplaceAll(x.Version, "+", "_")}, // a word, so that it stays readable
		}})
	}
	return nil
}
