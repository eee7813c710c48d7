package keys_test

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
)

func TestPurgedObjectCannotBeOpened(t *testing.T) {
	t.Parallel()
	c := newestCluster(t)
	ctx, root := t.Context(), c.node(0).as(c.Root)
	c.must(system.Configure.Call(ctx, root, system.ConfigureInput{SealContent: new(true), KeyringCopied: true}))
	var ids []urn.ID
	for len(ids) < size.Of(1100, 10_000) {
		call := &op.Call{}
		for i := range 50 {
			call.Items = append(call.Items, op.Item{Op: objects.Create.Name, Input: op.JSON(fmt.Sprintf(`{"type":"note","data":{"n":%d}}`, len(ids)+i))})
		}
		reply, err := root.Run(ctx, call)
		c.must(reply, err)
		var made struct{ Results []struct{ ID urn.ID } }
		c.must(nil, json.Unmarshal(reply.Output, &made))
		for _, o := range made.Results {
			ids = append(ids, o.ID)
		}
	}
	c.must(blob.CreateUpload.Call(ctx, root, blob.CreateUploadInput{ObjectID: ids[1], Key: "pending", Length: new(int64(10))}))
	old := c.forms()
	c.must(objects.Delete.Call(ctx, root, objects.DeleteInput{ID: ids[0]}))
	c.must(lifecycle.Purge.Call(ctx, root, lifecycle.PurgeInput{ID: ids[0]}))
	if lost := c.rotateAndCheck(old); lost != 1 {
		t.Errorf("%d keys are lost", lost)
	}
	other := c.node(1)
	other.openGateway()
	for i := 1; i < len(ids); i++ {
		if o, err := objects.Get.Call(ctx, other.as(c.Root), objects.GetInput{ID: ids[i]}); err != nil || string(o.Data) != fmt.Sprintf(`{"n":%d}`, i) {
			t.Fatalf("object %d: %s, %v", i, o.Data, err)
		}
	}
	c.must(objects.Create.Call(ctx, root, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})) // its node has cached the deleted data key
	for _, f := range c.forms() {
		if !c.opens(f) {
			t.Fatal("a new object is under the deleted data key")
		}
	}
}
