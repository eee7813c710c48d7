package weirtest_test

import (
	"bytes"
	"testing"

	"github.com/weir-store/weir/client/weirtest"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

func TestReferencesWarnUntilTheyAreBuilt(t *testing.T) {
	s := weirtest.Start(t)
	alice := s.Principal("alice")
	first := alice.Object("note", `{}`)
	second := alice.Object("note", `{}`)
	alice.Object("comment", `{"on":["`+string(first)+`","`+string(second)+`"]}`)

	reference := contract.ObjectReference{Path: "data.on", Type: "note", OnDelete: contract.Restrict}
	in := contract.SetInput{Type: "comment", Schema: op.Value(`{}`), References: []contract.ObjectReference{reference}}
	if _, err := contract.Set.Call(t.Context(), s.Root, in); err != nil {
		t.Fatal(err)
	}

	deletion := &op.Call{Op: "object.delete", Operation: objects.Delete.Operation}
	deletion.Input = op.JSON(`{"id":"` + first + `"}`)
	if reply, err := alice.Run(t.Context(), deletion); err != nil || !bytes.Contains(reply.Output, []byte("-ignored")) {
		t.Errorf("object.delete before the build = %+v, %v; want the finding referrers-ignored", reply, err)
	}

	in.References[0].Existing = new(true)
	set, err := contract.Set.Call(t.Context(), s.Root, in)
	for err == nil && set.IsBuilding() {
		var now contract.ContractVersion
		now, err = contract.Get.Call(t.Context(), alice, contract.GetInput{Type: in.Type})
		set = now.Contract
	}

	if err != nil {
		t.Fatal(err)
	}

	_, err = objects.Delete.Call(t.Context(), alice, objects.DeleteInput{ID: second})
	if !fault.Is(err, fault.PreconditionFailed) {
		t.Errorf("object.delete after the build = %v, want precondition-failed", err)
	}
}
