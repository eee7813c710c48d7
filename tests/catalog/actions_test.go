package catalog_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

func actionsOn(t *testing.T, as op.Runner, id string, operations ...string) []string {
	t.Helper()
	return testkit.Do(t, as, access.Actions.Call, access.ActionsInput{IDs: []string{id}, Operations: operations}).Items[0].Operations
}

// missingLike returns an ID with the same prefix that no record has.
func missingLike(id string) string {
	return prefixedID.ReplaceAllStringFunc(id, func(string) string { return id[:4] + "01890a5d0c1e7000a0000000000000ff" })
}

// An operation whose handler refuses the input of a probe fails this test, and needs op.EndProbe or op.WithCheck.
func TestActionsListTheCallOfEachScenario(t *testing.T) {
	t.Parallel()
	operations := slices.DeleteFunc(catalog.Operations(), func(o *op.Operation) bool { return o.Internal || o.Open })
	eachOf(t, size.Sample(15, operations), func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		p := play(t, testkit.Bare(t, memdb.New()), seed, sc)
		var in map[string]any
		if err := json.Unmarshal([]byte(p.expand(sc.call.input)), &in); err != nil {
			t.Fatal(err)
		}
		id := ""
		if f := op.RecordField(o); f != nil {
			id, _ = in[f.Name].(string)
		}
		if len(actionsOn(t, p.runner(sc.call.as), id, o.Name)) == 0 {
			t.Errorf("%s may run it on %q, but it is not listed", sc.call.as, id)
		}
		if missing := missingLike(id); missing != id && len(actionsOn(t, p.runner(sc.call.as), missing, o.Name)) > 0 {
			t.Errorf("it is listed for %s, which does not exist", missing)
		}
	})
}

// rolesScript adds a caller of each kind to the organization of tenantScript, and records in other states. Una owns the organization.
const rolesScript = `seal all {}
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000c1","kind":"user"} admin=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000c2","kind":"user"} editor=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000c3","kind":"user"} viewer=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000c4","kind":"user"} auditor=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000c5","kind":"user"} removed=id
root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000c6","kind":"user"} denied=id
una org.add_member {"id":"$org","usr_id":"$otto","role":"member"} of_otto=id
una org.add_member {"id":"$org","usr_id":"$ida","role":"member"}
una org.add_member {"id":"$org","usr_id":"$admin","role":"admin"}
una org.add_member {"id":"$org","usr_id":"$editor","role":"member"}
una org.add_member {"id":"$org","usr_id":"$viewer","role":"member"}
una org.add_member {"id":"$org","usr_id":"$auditor","role":"member"}
una org.add_member {"id":"$org","usr_id":"$denied","role":"member"}
una org.add_member {"id":"$org","usr_id":"$removed","role":"admin"} former=id
una org.add_auditor {"id":"$org","usr_id":"$auditor"}
una scope.add_member {"id":"$scp","principal_id":"$otto","role":"editor"}
una scope.add_member {"id":"$scp","principal_id":"$editor","role":"editor"}
una scope.add_member {"id":"$scp","principal_id":"$viewer","role":"viewer"} of_viewer=id
una scope.add_member {"id":"$scp","principal_id":"$denied","role":"admin"}
una scope.add_member {"id":"$scp","principal_id":"$removed","role":"admin"}
una membership.admin_remove {"id":"$former"}
otto@org object.create {"type":"note","data":{}} private=id
otto@org object.create {"type":"note","data":{}} shared=id
otto scope.project {"id":"$scp","object_id":"$shared","level":"admin"}
editor object.update {"id":"$shared","data":{"n":1}}
otto rule.create {"name":"d","rule_type":"access","effect":"deny","conditions":{"action":"delete"},"object_id":"$shared"} keep=id
otto rule.bind {"id":"$keep","target_type":"object","target_id":"$shared"}
otto@org object.create {"type":"note","data":{}} deleted=id
otto object.delete {"id":"$deleted"}
otto@org object.create {"type":"note","data":{}} held=id
otto object.delete {"id":"$held"}
root hold.place {"name":"case","target_id":"$held"}
una scope.create {"name":"frozen","parent_id":"$org"} frozen=id
una scope.add_member {"id":"$frozen","principal_id":"$editor","role":"editor"}
una scope.freeze {"id":"$frozen"}
zoe scope.create {"name":"offered"} offered=id
zoe scope.add_member {"id":"$offered","principal_id":"$otto","role":"admin","offer":true} offer=id
una secret.create {"name":"db","value":"one","scope_id":"$scp"} secret=id
una principal.create {"kind":"team","org_id":"$org"} crew=id
una@org webhook.create {"url":"https://example.com/hook","scope_id":"$scp"} paused=id
una webhook.pause {"id":"$paused"}
otto key.create {"id":"$otto","name":"k","org_id":"$org","scopes":["*.read","object.update","access.*"]} narrow=token
otto@org agent.create {"name":"a","scopes":["*.*"]} agent=token`

// TestActionsAgreeWithCalls compares the answer for each caller and record with the outcomes of the real operations.
func TestActionsAgreeWithCalls(t *testing.T) {
	t.Parallel()
	p := seeded(t, "")
	own := p.tenant()
	p.script(rolesScript)
	ids := slices.Sorted(maps.Values(own))
	for name := range strings.FieldsSeq("private shared deleted held frozen offered offer secret crew paused of_otto of_viewer otto") {
		ids = append(ids, p.names[name])
	}
	own["usr"] = p.names["ida"]
	w := &isolation{scenarioStore: p, own: own}
	callers := strings.Fields("una otto admin ida editor viewer denied auditor root zoe removed token narrow agent")
	for _, caller := range size.Sample(5, callers) {
		w.as = p.runner(caller)
		for _, id := range ids {
			listed := actionsOn(t, w.as, id)
			for _, o := range p.Catalog.Operations() {
				if !op.Applies(o, urn.ID(id)) || o.Kind != op.KindCommand && o.Kind != op.KindQuery || o.Intake != nil {
					continue
				}
				if problem := w.disagreement(o, id, slices.Contains(listed, o.Name)); problem != "" {
					t.Errorf("%s on %s as %s: %s", o.Name, id, caller, problem)
				}
			}
		}
	}
}

// disagreement runs an operation on a record, and describes an outcome that contradicts the answer of access.actions.
func (w *isolation) disagreement(o *op.Operation, id string, listed bool) string {
	in := w.inputOn(o, id)
	if in == "" {
		return ""
	}
	w.Clock.Advance(time.Second) // frequent denials would not reach the state machine
	if listed {
		err := w.tryOut(o, in)
		if err != nil && strings.Contains(in, `"entry_id"`) && o.Name == "rollback.create" {
			err = w.tryOut(o, `{"mode":"fields",`+in[1:])
		}

		if f, refused := fault.Of(err); refused && !isAboutInput(o, f) {
			return "it is listed, but refused: " + err.Error()
		}
		return ""
	}
	if o.Kind == op.KindCommand && w.tryOut(o, in) != nil {
		return ""
	}
	before := w.trailLength()
	_, err := w.as.Run(w.t.Context(), &op.Call{Op: o.Name, Input: op.JSON(in)})
	if err == nil && (o.Kind == op.KindQuery || w.trailLength() > before) {
		return "it is not listed, but succeeds"
	}
	return ""
}

// dependOnInput are the operations that the state refuses for the input of this test, but not for every input.
var dependOnInput = strings.Fields(`connector.receipt deployment.rollback file.get file.link file.update key.archive object.create_many
	membership.change_role membership.self_leave object.diff org.add_member org.transfer_ownership principal.give_role relationship.add
	resolve.find_path resolve.is_related scope.add_member scope.add_members scope.create scope.leave secret.create secret.destroy setting.get
	inbox.transfer notification_rule.transfer schedule.transfer webhook.transfer`)

// isAboutInput reports whether another input could avoid a fault.
func isAboutInput(o *op.Operation, f *fault.Fault) bool {
	if o.Name == "scope.project" || o.Name == "pipeline.move" { // they need rights on a second record, or for a stage
		return true
	}
	return f.Code == fault.ValidationFailed || slices.Contains(dependOnInput, o.Name) && f.Status() != http.StatusForbidden
}

// inputOn returns the input of an operation on a record; empty if the real call is not comparable.
func (w *isolation) inputOn(o *op.Operation, id string) string {
	in := w.bases(o)[1]
	entity, hasHistory := w.Catalog.EntityByPrefix(urn.ID(id))
	switch f := op.RecordField(o); {
	case o.Name == "rollback.create" && strings.HasPrefix(id, "aud_"):
		in = map[string]any{"entry_id": id, "content_only": true}
	case o.Noun == "audit" && o.Paged, o.Name == "access.check", o.Name == "scope.is_member", o.Name == "scope.is_projected":
		return "" // they always answer about the caller itself and its objects
	case (o.Noun == "rollback" || o.Noun == "temporal") && !hasHistory:
		return ""
	case o.Name == "rollback.create":
		in = map[string]any{"target": id, "entity": entity.Name, "at": fmt.Sprint(w.Published()), "content_only": true}
	case o.Name == "rollback.list":
		in = map[string]any{"target": id, "entity": entity.Name}
	case o.Noun == "temporal":
		in = map[string]any{"id": id, "entity": entity.Name}
	case strings.HasPrefix(id, "obj_") && f.Prefixes[0] != urn.PrefixObject:
		in["object_id"] = id
	default:
		for _, other := range o.Input.Fields {
			if other.Path && in[other.Name] == nil {
				in[other.Name] = w.bases(o)[0][other.Name]
			}
		}
		in[f.Name] = id
	}
	return w.encode(in)
}

// tryOut returns the error of a call without keeping its changes. A command runs in a batch whose second item fails.
func (w *isolation) tryOut(o *op.Operation, in string) error {
	if o.Kind == op.KindQuery {
		_, err := w.as.Run(w.t.Context(), &op.Call{Op: o.Name, Input: op.JSON(in)})
		return err
	}
	failing := op.Item{Op: "object.delete", Input: op.JSON(`{"id":{"$result":[0,"absent"]}}`)}
	_, err := w.as.Run(w.t.Context(), &op.Call{Op: op.Batch, Items: []op.Item{{Op: o.Name, Input: op.JSON(in)}, failing}})
	if strings.Contains(w.encode(err), `"index":1`) {
		return nil
	}
	return err
}

func (w *isolation) trailLength() (length uint64) {
	err := w.Look(func(v state.View) error {
		head, err := state.LoadHead(v)
		length = head.Sequence
		return err
	})
	if err != nil {
		w.t.Fatal(err)
	}
	return length
}

func TestActionsOfAnOrganizationsOwnerLeaveNoTrace(t *testing.T) {
	t.Parallel()
	p := seeded(t, `una org.create {"owns_objects":true} org=org.id
una org.add_member {"id":"$org","usr_id":"$otto","role":"member"}
otto@org object.create {"type":"note","data":{}} private=id`)
	owner, stranger := p.runner("una"), p.runner("zoe")
	if err := p.Flush(t.Context()); err != nil {
		t.Fatal(err)
	}
	before := p.Length()
	testkit.EqualText(t, strings.Join(actionsOn(t, owner, p.names["private"]), " "), "access.check access.who object.delete rollback.create")
	for _, id := range []string{p.names["private"], missingLike(p.names["private"]), "not an ID"} {
		testkit.EqualText(t, strings.Join(actionsOn(t, stranger, id), " "), "")
	}
	hidden, missing := actionsOn(t, stranger, p.names["org"]), actionsOn(t, stranger, missingLike(p.names["org"]))
	testkit.EqualText(t, strings.Join(hidden, " "), strings.Join(missing, " "))
	if general := actionsOn(t, stranger, ""); !slices.Contains(general, "scope.create") || slices.Contains(general, "hold.place") {
		t.Errorf("without a record: %v", general)
	}
	if err := p.Flush(t.Context()); err != nil || p.Length() != before {
		t.Errorf("the log has %d new entries; %v", p.Length()-before, err)
	}
}
