package lifecycle_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/objects/lifecycle"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/tests/fixture/retentiontest"
	"github.com/weir-store/weir/tests/testkit"
)

// A step has room for 500 files, so the runs continue in the middle of an object.
func TestRulesRemoveManyFiles(t *testing.T) {
	t.Parallel()
	w := retentiontest.New(t)
	const perObject = 260
	for _, id := range w.Create(w.Alice, objects.CreateInput{Type: "log"}, 2) {
		for i := range perObject {
			testkit.Call(t, w.Alice, op.Call{Op: blob.Put.Name, Body: strings.NewReader("bytes"), BodySize: 5}, map[string]any{"id": id, "key": fmt.Sprint(i)})
		}
	}

	for _, action := range []string{"delete", "purge"} {
		conditions := op.JSON(`{"retention":{"action":"` + action + `","after_days":1}}`)
		rule := testkit.Do(t, w.Admin(), rules.Create.Call, rules.CreateInput{Name: action, Type: rules.TypeRetention, Effect: rules.Deny, Conditions: conditions})
		testkit.Do(t, w.Admin(), rules.Bind.Call, rules.BindInput{ID: rule.ID, TargetType: rules.TargetObjectType, TargetID: objects.FileType})
		w.Clock.Advance(retentiontest.Day + time.Hour)
		in := lifecycle.RuleInput{ID: rule.ID}
		testkit.EqualText(t, testkit.Do(t, w.Admin(), lifecycle.PreviewRule.Call, in).Count, 2*perObject)
		testkit.EqualText(t, w.Plan(in).Last, false)
		w.Finish()
		testkit.EqualText(t, testkit.Do(t, w.Admin(), lifecycle.PreviewRule.Call, in).LastRun.Count, 2*perObject)
	}

	testkit.EqualText(t, w.Rows("file_name", "file_content", "file_part", "purge_removal"), 0)
	testkit.EqualText(t, w.Rows("content_key"), 2)
	w.Verify()
}
