package objects

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/change"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// UpdateInput is the new content of an object.
type UpdateInput struct {
	ID      urn.ID  `json:"id" op:"path,id=obj" doc:"the object"`
	Data    op.JSON `json:"data" op:"required,content,max=256KiB" doc:"the complete new content, a JSON object"`
	Reason  string  `json:"reason,omitempty" op:"content,max=1024" doc:"reason for the change, kept in the history"`
	Version uint64  `json:"version,omitempty" op:"min=1" doc:"the version that you read; the request fails if there is a newer one"`
}

// Update writes a new version; earlier versions stay readable.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Object]{
	Name:       "update",
	Summary:    "Replace the content of an object with a new version.",
	Route:      "PUT /v1/objects/{id}",
	Access:     op.May("update", op.Write, func(in UpdateInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.Drafts),
	Faults:     []fault.Code{fault.NotFound, fault.PermissionDenied, fault.IsolationViolation, fault.VersionConflict, fault.PreconditionRequired, fault.ImportedObject, fault.AlreadyExists, fault.PreconditionFailed},
	Example:    UpdateInput{ID: sample.Object, Version: 1, Data: op.JSON(`{"title":"final"}`)},
	Result:     example,
	Undo:       op.Reversible("update the object with the data of the previous version"),
	Versioned:  true,
	Options:    []op.Option{op.ReplacesContent, op.EchoesContent, op.TestsContent, op.WithRebuild(rebuild)},
	NeedsBasis: func(v *op.View, in any) bool { return Checked(v, in.(UpdateInput).ID) },
}, func(tx *op.Tx, in UpdateInput) (Object, error) {
	return update(tx, in, nil)
})

// update writes a new version of an object. If patch is set, the data of the input are a merge patch, and it returns the new content.
func update(tx *op.Tx, in UpdateInput, patch func(newest *Version) (op.Text, error)) (Object, error) {
	h, err := findUpdatable(tx, in.ID)
	if err != nil {
		return Object{}, err
	}

	if tx.Caller.Agent != nil { // the response has the content, which a rule may hide from agents
		if err := tx.RequireLevel("read", op.Read, op.Object(in.ID)); err != nil {
			return Object{}, err
		}
	}

	if patch == nil {
		if err := tx.View().RequireUnredacted("update", in.ID); err != nil {
			return Object{}, err
		}
	}

	if f := h.checkVersion(tx, in.Version); f != nil {
		return Object{}, f
	}

	if f := h.checkStated(tx, in.Version); f != nil {
		return Object{}, f
	}

	h, request, err := h.beginRequest(tx, patch != nil, in.Version)
	if err != nil {
		return Object{}, err
	}

	c := changeOf(h, change.Request, change.Update)
	c.Content, c.reason = tx.TextOf(in.Data), reasonOf(tx, in.Reason, "")
	if patch != nil {
		content, err := patch(current(tx, h))
		if err != nil {
			return Object{}, err
		}
		c.Patch, c.Content = new(c.Content), content
	}

	return c.commitRequest(tx, request)
}

// findUpdatable returns the header of an active object that is not a file.
func findUpdatable(tx *op.Tx, id urn.ID) (*Header, error) {
	h, ok := findChanged(tx, id)
	if !ok {
		return nil, op.NotFound()
	}
	if h.IsFile() {
		return nil, fault.New(fault.PreconditionFailed, "the object is a file; change it with file.put or file.update")
	}
	if h.Lifecycle == Tombstoned || h.Deletes {
		return nil, fault.New(fault.IsolationViolation, "the object is deleted; restore it first")
	}
	return h, nil
}
