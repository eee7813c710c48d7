package catalog_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/cascade"
	builder "github.com/weir-store/weir/worker/references"
)

func TestReferences(t *testing.T) { runStories(t, "testdata/references.txt") }

// cascade does the work of the leader until no cascade has any left.
func (p *scenarioStore) cascade() {
	p.t.Helper()
	for tenant := p.cascadeStep(""); tenant != ""; {
		tenant = p.cascadeStep(tenant)
	}
}

func (p *scenarioStore) cascadeStep(after urn.ID) urn.ID {
	p.t.Helper()
	tenant, err := cascade.Step(p.t.Context(), p.Gateway, after)
	if err != nil {
		p.t.Fatal(err)
	}
	return tenant
}

// buildReferences does the work of the leader until no reference is being built.
func (p *scenarioStore) buildReferences() {
	p.t.Helper()
	for turns, more := new(builder.Turns), true; more; {
		var err error
		if more, err = builder.Step(p.t.Context(), p.Gateway, turns); err != nil {
			p.t.Fatal(err)
		}
	}
}

// withReferences returns a seeded, sealed store whose type comment has some references.
func withReferences(t *testing.T, declared string) *scenarioStore {
	t.Helper()
	seed, _ := scenarios(t)
	p := play(t, testkit.NewSealed(t), seed, scenario{})
	p.expect(`root contract.set {"type":"comment","schema":{},"references":` + declared + `}`)
	p.expect(`alice scope.project {"id":"$team","object_id":"$note"}`)
	return p
}

// comment creates n comments with the same data.
func (p *scenarioStore) comment(as string, n int, data string) (ids []urn.ID) {
	p.t.Helper()
	item := objects.CreateInput{Type: "comment", Data: op.JSON(p.expand(data))}
	for len(ids) < n {
		in := objects.CreateManyInput{Items: slices.Repeat([]objects.CreateInput{item}, min(500, n-len(ids)))}
		for _, o := range testkit.Do(p.t, p.runner(as), objects.CreateMany.Call, in).Items {
			ids = append(ids, o.ID)
		}
	}
	return ids
}

// rollBackAll rolls back all pages of a request. It returns their outputs, and the number of undone entries.
func (p *scenarioStore) rollBackAll(as string, in temporal.CreateInput) (outputs string, undone int) {
	p.t.Helper()
	for range 100 {
		out := testkit.Do(p.t, p.runner(as), temporal.Create.Call, in)
		outputs, undone = outputs+fmt.Sprint(out), undone+len(out.RolledBack)+len(out.WouldRollback)
		if !out.HasMore {
			return outputs, undone
		}
		in.Cursor = out.NextCursor
	}
	p.t.Fatal("the rollback does not end")
	return "", 0
}

func TestAnUnknownTargetTypeGetsAWarning(t *testing.T) {
	t.Parallel()
	p := withReferences(t, `[]`)
	p.expect(`una org.create {"name":"Acme"} acme=org.id`)
	p.expect(`una@acme contract.set {"type":"task","schema":{}}`)
	inAcme := op.Trace{OrgID: urn.ID(p.names["acme"])}
	for _, c := range []struct {
		as, target string
		trace      op.Trace
		warns      bool
	}{
		{as: "root", target: "note"},
		{as: "root", target: "Note", warns: true},
		{as: "root", target: "reply"},
		{as: "una", trace: inAcme, target: "task"},
		{as: "una", trace: inAcme, target: "comment"},
		{as: "una", trace: inAcme, target: "note", warns: true}, // the caller must not learn that others have notes
	} {
		call := op.Call{Op: "contract.set", Trace: c.trace}
		out, err := testkit.Try(t, p.runner(c.as), call, `{"type":"reply","schema":{},"references":[{"path":"data.on","type":%q}]}`, c.target)
		warning, _ := out["warning"].(string)
		if err != nil || c.warns != (warning != "") || c.warns && !strings.Contains(warning, "target type "+c.target+", which") {
			t.Errorf("%s refers to %s: warning %q, error %v", c.as, c.target, warning, err)
		}
	}
}

func TestInvalidReferencesLookAlike(t *testing.T) {
	t.Parallel()
	p := withReferences(t, `[{"path":"data.lines.note","type":"note"}]`)
	p.expect(`zoe object.create {"type":"note","data":{}} hidden=id`)
	p.expect(`alice object.create {"type":"memo","data":{}} memo=id`)
	p.expect(`alice object.create {"type":"note","data":{}} deleted=id`)
	p.expect(`alice object.delete {"id":"$deleted"}`)
	var first string
	for _, value := range []string{`"$hidden"`, `"$memo"`, `"$deleted"`, `"obj_01890a5d0c1e7000a000000000000099"`, `"$team"`, `1`, `{}`} {
		in := p.expand(`{"type":"comment","data":{"lines":[{"note":"$note"},{"note":` + value + `}]}}`)
		_, err := testkit.Try(t, p.runner("alice"), op.Call{Op: "object.create"}, "%s", in)
		f, ok := fault.Of(err)
		if !ok || f.Code != fault.ValidationFailed || f.Items[0].Pointer != "/data/lines/1/note" || f.Items[0].Code != contract.CodeReference {
			t.Fatalf("%s: %v", value, err)
		}
		text := fmt.Sprint(f.Detail, f.Items, f.Members)
		first = cmp.Or(first, text)
		if text != first {
			t.Errorf("%s: %s differs from %s", value, text, first)
		}
	}
	line := `{"note":"$note"}`
	p.expect(`alice object.create {"type":"comment","data":{"lines":[` + strings.Repeat(line+",", 99) + line + `]}}`)
	p.expect(`alice object.create {"type":"comment","data":{"lines":[` + strings.Repeat(line+",", 100) + line + `]}} -> validation-failed`)
}

func TestARollbackRestoresALargeCascadeInPages(t *testing.T) {
	t.Parallel()
	for _, running := range []bool{false, true} {
		p := withReferences(t, `[{"path":"data.on","type":"note","on_delete":"cascade"}]`)
		p.expect(`alice object.create {"type":"note","data":{}} second=id`)
		hidden := p.comment("bob", 700, `{"on":"$note"}`)
		own := p.comment("alice", 600, `{"on":"$second"}`)
		p.expect(`alice#r object.delete {"id":"$second"}`)
		p.expect(`alice#r object.delete {"id":"$note"}`)
		if running {
			p.cascadeStep("")
			own = own[:len(own)-int(testkit.Do(t, p.runner("alice"), objects.Count.Call, objects.CountInput{Type: "comment"}).Count)]
		} else {
			p.cascade()
			p.expect(`bob object.count {"type":"comment"} -> count=0`)
		}
		for _, dryRun := range []bool{true, false} {
			outputs, undone := p.rollBackAll("alice", temporal.CreateInput{RequestID: "r", DryRun: dryRun})
			if undone != 2+len(own) || slices.ContainsFunc(hidden, func(id urn.ID) bool { return strings.Contains(outputs, string(id)) }) {
				t.Errorf("running %t, dry run %t: %d entries instead of %d, or the ID of a hidden object", running, dryRun, undone, 2+len(own))
			}
		}
		p.cascade()
		p.expect(`bob object.count {"type":"comment"} -> count=700`)
		p.expect(`alice object.count {"type":"comment"} -> count=600`)
		p.Verify()
	}
}

func TestRestrictFindsAReferrerBehindHiddenOnes(t *testing.T) {
	t.Parallel()
	p := withReferences(t, `[{"path":"data.on","type":"note","on_delete":"restrict"}]`)
	p.expect(`root cluster.configure {"trust_all_users":true}`)
	p.expect(`una org.create {"name":"Acme","owns_objects":true} org=org.id`)
	p.expect(`una org.add_member {"id":"$org","usr_id":"$ida","role":"admin"}`)
	p.expect(`una object.create {"type":"note","data":{}} plan=id`)
	p.expect(`una scope.project {"id":"$org","object_id":"$plan"}`)
	ids := p.comment("ida", 200, `{"on":"$plan"}`)
	p.expect(`una object.delete {"id":"$plan"}`)
	p.expect(`una object.restore {"id":"$plan"}`)
	p.expect(fmt.Sprintf(`ida scope.project {"id":"$org","object_id":%q}`, ids[199]))
	members := p.Refused(fault.PreconditionFailed, p.runner("una"), "object.delete", `{"id":%q}`, p.names["plan"])
	testkit.EqualText(t, members["referrers"], ids[199:])
}

// The index has the owner in the key of each restricting reference, so these transfers write 20,000 keys.
func TestTransfersMakeRoomForReferences(t *testing.T) {
	t.Parallel()
	p := withReferences(t, `[{"path":"data.uses","type":"comment","on_delete":"restrict"}]`)
	data := `{"uses":["` + strings.Join(slicesx.Strings(p.comment("alice", 100, `{}`)), `","`) + `"]}`
	for range 10 {
		p.comment("alice", 10, data)
	}
	in := org.TransferObjectsInput{PreviousOwnerID: "alice", OwnerID: "bob"}
	for range 10 {
		page := testkit.Do(t, p.runner("root"), org.TransferObjects.Call, in)
		if !page.HasMore {
			break
		}
		in.Cursor = string(page.NextCursor)
	}
	p.expect(`bob object.count {"type":"comment"} -> count=200`)
	p.Verify()
}

// TestNoRestrictingReferenceDangles makes random writes and deletions between the steps of cascades, and checks the contract after each.
func TestNoRestrictingReferenceDangles(t *testing.T) {
	t.Parallel()
	for seed := range size.Of[uint64](3, 30) {
		p := withReferences(t, `[{"path":"data.uses","type":"comment","on_delete":"restrict"},{"path":"data.in","type":"comment","on_delete":"cascade"}]`)
		random, alice := rand.New(rand.NewPCG(seed, 1)), p.runner("alice")
		ids, outcomes := p.comment("alice", 3, `{}`), map[fault.Code]int{}
		pick := func() urn.ID { return ids[max(0, len(ids)-1-random.IntN(12))] }
		for range 200 {
			data := fmt.Appendf(nil, []string{`{"uses":[%q,%q]}`, `{"uses":%q,"in":%q}`, `{"in":%q,"text":%q}`, `{"a":%q,"b":%q}`}[random.IntN(4)], pick(), pick())
			var err error
			switch random.IntN(5) {
			case 0:
				var o objects.Object
				if o, err = objects.Create.Call(t.Context(), alice, objects.CreateInput{Type: "comment", Data: data}); err == nil {
					ids = append(ids, o.ID)
				}
			case 1, 2:
				_, err = objects.Update.Call(t.Context(), alice, objects.UpdateInput{ID: pick(), Data: data})
			case 3:
				_, err = objects.Delete.Call(t.Context(), alice, objects.DeleteInput{ID: pick()})
			default:
				p.cascadeStep("")
				ids = append(ids, p.comment("alice", 1, `{}`)...)
			}
			outcomes[testkit.CodeOf(t, err)]++
			for _, failing := range testkit.Do(t, alice, contract.Check.Call, contract.CheckInput{Trial: contract.Trial{Type: "comment"}}).Items {
				if slices.ContainsFunc(failing.Errors, func(e contract.Violation) bool { return e.Pointer != "/data/in" }) {
					t.Fatalf("seed %d: %v", seed, failing)
				}
			}
		}
		if outcomes[fault.PreconditionFailed] == 0 || outcomes[fault.ValidationFailed] == 0 {
			t.Errorf("seed %d has refused no deletion or no write: %v", seed, outcomes)
		}
		p.Verify()
	}
}
