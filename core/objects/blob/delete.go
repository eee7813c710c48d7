package blob

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/urn"
)

// DeleteInput selects the file to delete.
type DeleteInput struct {
	ID     urn.ID `json:"id" op:"path,id=obj" doc:"the object that the file belongs to"`
	Key    string `json:"key" op:"path,content,max=4096" doc:"the key of the file"`
	Reason string `json:"reason,omitempty" op:"query,content,max=1024" doc:"reason for the deletion, kept in the history"`
}

// Delete tombstones the file that has a key, if there is one.
var Delete = op.NewCommand(Ops, op.Spec[DeleteInput, op.Nothing]{
	Name:    "delete",
	Since:   feature.Files,
	Summary: "Delete a file. Its versions are kept and it can be restored.",
	Doc: "If no file has the key, nothing changes. The owner of the object and the principal that deleted the file can restore it by its ID, " +
		"with object.restore, unless another file has taken the key.",
	Route:      "DELETE /v1/objects/{id}/files/{key...}",
	Access:     op.May("update", op.Write, func(in DeleteInput) op.Target { return op.Object(in.ID) }).Impersonable().InBranches(op.OwnObjects),
	Faults:     append([]fault.Code{fault.HookRefused, fault.HookFailed}, writeFaults...),
	Example:    DeleteInput{ID: sample.Object, Key: "notes/hello.txt"},
	Undo:       op.Reversible("object.restore"),
	Relief:     true,
	Versioned:  true,
	Normalize:  func(in *DeleteInput) *fault.Fault { return normalizeKey(&in.Key) },
	NeedsBasis: always,
	Options:    []op.Option{op.TestsContent, op.AddsFindings},
}, func(tx *op.Tx, in DeleteInput) (none op.Nothing, _ error) {
	s, err := askExisting(tx, in.ID, input(tx, in.Key))
	if err == nil && s.file != nil {
		err = s.mayChange(tx.View(), "delete")
	}
	if err != nil {
		return none, err
	}
	if f := s.checkTag(tx); f != nil {
		return none, f
	}
	if s.file == nil {
		return none, nil
	}
	return none, s.file.DeleteFor(tx, input(tx, in.Reason))
})
