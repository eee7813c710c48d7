package catalog_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/deployments"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/tests/testkit"
)

// Every audit entry of every command has an event type or is listed as having none. The filter
// for its type finds it, and its target can be shown.
func TestEntriesHaveEventTypes(t *testing.T) {
	t.Parallel()
	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Kind != op.KindCommand {
			return
		}
		p := play(t, testkit.Bare(t, memdb.New()), seed, scenario{})
		start := p.size()
		if o == events.Emit.Operation {
			start = 0 // one scenario covers the seed
		}
		for _, x := range append(sc.before, sc.call) {
			p.must(x)
		}
		for n := start + 1; n <= p.size(); n++ {
			if err := p.Confirmed(t.Context(), func(v *op.View) error { return checkEvent(v, n) }); err != nil {
				t.Error(err)
			}
		}
	})
	for _, entity := range catalog.Entities() {
		// The rollback of a move is object.stage_changed, and deployments and listings cannot be restored.
		if !slices.Contains([]string{flow.EntityStage, deployments.Entity, marketplace.Entity}, entity.Name) && !events.CheckType(entity.Name+".restored") {
			t.Errorf("the rollback of a %s has no event type", entity.Name)
		}
	}
}

func checkEvent(v *op.View, sequence uint64) error {
	entry, ok := audit.EntryAt(v, sequence)
	if !ok || events.Silent(entry) {
		return nil
	}
	e, ok := events.Of(entry)
	if !ok || !events.CheckType(e.Type) {
		return fmt.Errorf("the action %s on a %s has no event type; add it to core/events/types.go", entry.Action, entry.Entity)
	}
	v.Caller = op.Caller{ID: entry.ActorID, Permissions: []op.Permission{op.ReadAudit, op.Administer}}
	page, err := events.List.Answer(v, events.ListInput{Filter: events.Filter{Type: e.Type, TargetID: e.TargetID, Since: e.Time}})
	if err != nil {
		return err
	}
	if !slices.ContainsFunc(page.(op.Page[events.Event]).Items, func(x events.Event) bool { return x.ID == e.ID }) {
		return fmt.Errorf("the filter %s omits the action %s", e.Type, entry.Action)
	}
	_, err = events.Target(v, e)
	return err
}

// script runs the steps in the lines of a text.
func (p *scenarioStore) script(lines string) {
	p.t.Helper()
	for line := range strings.Lines(strings.TrimSpace(lines)) {
		p.must(parse(strings.TrimSpace(line)))
	}
}

// seeded returns a store after the seed of the scenarios and a script.
func seeded(t *testing.T, script string) *scenarioStore {
	t.Helper()
	seed, _ := scenarios(t)
	p := play(t, testkit.Bare(t, memdb.New()), seed, scenario{})
	p.script(script)
	return p
}

// listEvents returns the events of all pages.
func (p *scenarioStore) listEvents(as op.Runner, filter string) (all []events.Event) {
	p.t.Helper()
	in := events.ListInput{Paging: op.Paging{Limit: 7}}
	if err := op.Unmarshal(op.JSON(p.expand(filter)), &in); err != nil {
		p.t.Fatal(err)
	}
	for {
		page := testkit.Do(p.t, as, events.List.Call, in)
		all, in.Cursor = append(all, page.Items...), string(page.NextCursor)
		if !page.HasMore {
			return all
		}
	}
}

func typesOf(all []events.Event) string {
	names := make([]string, len(all))
	for i := range all {
		names[i] = all[i].Type
	}
	return strings.Join(names, " ")
}

const (
	sharedNote = `alice scope.project {"id":"$team","object_id":"$note"}
		alice scope.add_member {"id":"$team","principal_id":"$ida","role":"viewer"}
		alice object.update {"id":"$note","data":{"n":2}}
		alice scope.remove_member {"id":"$team","principal_id":"$ida"}
		`
	deleteNote = `alice object.delete {"id":"$note"}` + "\n"
	unshare    = `alice scope.unproject {"id":"$team","object_id":"$note"}
		alice object.update {"id":"$note","data":{"n":3}}`
	grantNote = `alice tuple.create {"subject_type":"usr","subject_id":"$una","relation":"viewer","object_type":"obj","object_id":"$note"} tuple=id` + "\n"
	denyNotes = `root rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"object_type":"note"}} rule=id
		root rule.bind {"id":"$rule","target_type":"scope","target_id":"$team"}`
	leaveOrg = `una org.create {"owns_objects":true} org=org.id
		una org.add_member {"id":"$org","usr_id":"$otto","role":"member"} mem=id
		otto object.create {"type":"note","data":{}}
		otto membership.self_leave {"id":"$mem"}`
)

func TestEventLists(t *testing.T) {
	const ofNote, inTeam = `{"target_id":"$note"}`, `{"scope_id":"$team","type":"object.*"}`
	for _, c := range []struct{ name, script, as, filter, want string }{
		{"owner of a deleted object", deleteNote, "alice", ofNote, "object.created object.updated object.deleted"},
		{"member", deleteNote, "bob", ofNote, "object.updated object.deleted"},
		{"former member", deleteNote, "ida", ofNote, ""},
		{"never a member", deleteNote, "zoe", ofNote, ""},
		{"joined after the deletion", deleteNote + `alice scope.add_member {"id":"$team","principal_id":"zoe","role":"viewer"}`, "zoe", ofNote, ""},
		{"rule after the deletion", deleteNote + denyNotes, "bob", `{"type":"object.*"}`, ""},
		{"tuple", grantNote + deleteNote, "una", ofNote, "object.deleted"},
		{"not shared any more", unshare, "bob", `{"type":"object.*, projection.revoked"}`, "object.updated projection.revoked"},
		{"own removal", "", "ida", `{"scope_id":"$team"}`, "membership.created membership.revoked"},
		{"scope filter", deleteNote, "alice", inTeam, "object.updated object.deleted"},
		{"scope filter after the share", unshare, "alice", inTeam, "object.updated"},
		{"scope filter reveals no share", grantNote, "una", inTeam, ""},
		{"newest first", deleteNote, "alice", `{"target_type":"note","order":"-sequence","limit":1}`, "object.deleted object.updated object.created"},
		{"actor", "", "alice", `{"actor_id":"root","type":"*"}`, "principal.created credential.created"},
		{"until", "", "alice", `{"until":"2020-01-01T00:00:00Z"}`, ""},
		{"left an organization", leaveOrg, "otto", `{"scope_id":"$org"}`, "membership.created membership.revoked"},
		{"revoked organization", leaveOrg + "\n" + `una org.revoke {"id":"$org"}`, "una", `{"type":"scope.archived"}`, "scope.archived"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p := seeded(t, sharedNote+c.script)
			if got := typesOf(p.listEvents(p.runner(c.as), c.filter)); got != c.want {
				t.Errorf("got %q, want %q", got, c.want)
			}
		})
	}
}

func TestEventContents(t *testing.T) {
	p := seeded(t, sharedNote+`alice object.update {"id":"$note","data":{"n":3}}
		alice scope.freeze {"id":"$team"}
		alice scope.unfreeze {"id":"$team"}`)
	all := p.listEvents(p.runner("bob"), `{"type":"object.updated,scope.lifecycle_changed"}`)
	if len(all) != 4 || all[0].Version != 2 || string(*all[2].Data)+string(*all[3].Data) != `{"lifecycle":"frozen"}{"lifecycle":"active"}` {
		t.Fatalf("got %+v", all)
	}
	content := func(as urn.ID) string {
		var target op.JSON
		err := p.Confirmed(t.Context(), func(v *op.View) (err error) {
			v.Caller = op.Caller{ID: as, Permissions: []op.Permission{op.ReadAudit}}
			e, _ := events.Find(v, all[0].ID)
			target, err = events.Target(v, e)
			return err
		})
		if err != nil {
			t.Fatal(err)
		}
		return string(canon.Peek(target, "data"))
	}
	if member, auditor := content("bob"), content("zoe"); member != `{"n":2}` || auditor != "" {
		t.Errorf("the member reads %s, the auditor %s", member, auditor)
	}
	p.script(deleteNote)
	if owner, member := content("alice"), content("bob"); owner != `{"n":2}` || member != "" {
		t.Errorf("after the deletion the owner reads %s, the member %s", owner, member)
	}
}

func TestImpersonationHidesEventsOfCredentials(t *testing.T) {
	seed, all := scenarios(t)
	sc := all["auth.change_password"]
	p := play(t, testkit.New(t), seed, sc)
	p.names["user"] = p.principal(sc.call.as)
	p.must(sc.call)
	p.script(`root impersonation.start {"user_id":"$user","reason":"cannot see her invoices"} imp=id`)
	const filter = `{"type":"credential.*,session.*,principal.*"}`
	if own := typesOf(p.listEvents(p.runner("user"), filter)); !strings.Contains(own, "session.created") || !strings.Contains(own, "principal.updated") {
		t.Errorf("the user sees %s", own)
	}
	reply, err := p.Admin().Run(t.Context(), &op.Call{Op: "event.list", Input: op.JSON(filter), Impersonation: urn.ID(p.names["imp"])})
	var page op.Page[events.Event]
	if err != nil || op.Unmarshal(reply.Output, &page) != nil || typesOf(page.Items) != "principal.created" {
		t.Errorf("got %s, %v", typesOf(page.Items), err)
	}
}

func TestEventsOfOneOrganization(t *testing.T) {
	p := seeded(t, trustAll+"\n"+leaveOrg+"\n"+`root principal.permit {"id":"$una","permission":"audit.read"}`)
	all := p.listEvents(inOrg{p.runner("una"), urn.ID(p.names["org"])}, `{}`)
	if got := typesOf(all); got != "scope.created membership.created membership.created object.created membership.revoked" {
		t.Errorf("an auditor sees %s", got)
	}
}

func TestEventRefusals(t *testing.T) {
	p := seeded(t, `zoe object.create {"type":"note","data":{}} hidden=id
		alice scope.create {"name":"cold"} cold=id
		alice scope.freeze {"id":"$cold"}`)
	sized := func(n int) string { return `"data":{"a":"` + strings.Repeat("x", n-len(`{"a":""}`)) + `"}}` }
	const emit = ` event.emit {"type":"custom.a","scope_id":"$team",`
	p.script("alice" + emit + sized(20_000))
	for line, want := range map[string]fault.Code{
		"alice" + emit + sized(20_001):                                  fault.ValidationFailed,
		"bob" + emit + sized(10):                                        fault.PermissionDenied,
		"zoe" + emit + sized(10):                                        fault.NotFound,
		"alice" + emit + `"target_id":"$hidden"}`:                       fault.NotFound,
		"alice" + emit + `"data":{"a":"` + p.Root + `"}}`:               fault.SecretLeakDetected,
		`alice event.emit {"type":"object.updated","scope_id":"$team"}`: fault.ValidationFailed,
		`alice event.emit {"type":"custom.a B","scope_id":"$team"}`:     fault.ValidationFailed,
		`alice event.emit {"type":"custom.a","scope_id":"$cold"}`:       fault.ScopeFrozen,
		`alice event.list {"type":"object.update"}`:                     fault.ValidationFailed,
		`alice event.list {"type":","}`:                                 fault.ValidationFailed,
		`alice event.list {"type":"` + strings.Repeat("*,", 21) + `"}`:  fault.ValidationFailed,
	} {
		if _, err := p.run(parse(line), ""); !fault.Is(err, want) {
			t.Errorf("%.80s: %v, want %s", line, err, want)
		}
	}
}

// A custom event names its target in the audit trail, but is not a change of it.
func TestEventIsNoChangeOfItsTarget(t *testing.T) {
	p := seeded(t, `alice object.update {"id":"$note","data":{"n":2}}`)
	p.names["entry"] = string(p.entries(p.size() - 1)[0].ID)
	p.script(`alice event.emit {"type":"custom.a","scope_id":"$team","target_id":"$note"}
		alice rollback.create {"entry_id":"$entry"}`)
	all := p.listEvents(p.runner("alice"), `{"target_id":"$note"}`)
	if got := typesOf(all); got != "object.created object.updated custom.a object.restored" || all[3].Version != 3 {
		t.Errorf("got %+v", all)
	}
	if history := p.must(parse(`alice temporal.history {"entity":"object","id":"$note"}`)); bytes.Contains(history, []byte("emit")) {
		t.Errorf("the history is %s", history)
	}
	p.Verify()
}

func TestEventDataExpires(t *testing.T) {
	p := seeded(t, `root principal.permit {"id":"zoe","permission":"audit.read"}`)
	sent := p.must(parse(`alice event.emit {"type":"custom.a","scope_id":"$team","data":{"n":1}} event=id`))
	get := func(as string) string { return string(p.must(parse(as + ` event.get {"id":"$event"}`))) }
	if got := get("zoe"); !strings.HasSuffix(got, `"data":null}`) {
		t.Errorf("an auditor gets %s", got)
	}
	p.Clock.Advance(89 * 24 * time.Hour)
	p.RunDeadlines("event_data")
	if got := get("bob"); got != string(sent) {
		t.Errorf("got %s, want %s", got, sent)
	}
	p.Clock.Advance(24 * time.Hour)
	if got := get("bob"); !strings.HasSuffix(got, `"data":null,"data_expired":true}`) {
		t.Errorf("got %s", got)
	}
	p.RunDeadlines("event_data")
	row := fmt.Sprintf("%x", []byte(state.Key(key.EventData, urn.ID(p.names["event"]))))
	if got := rows(t, p.Engine, nothing)[row]; strings.HasSuffix(got, "false") {
		t.Errorf("the data is still stored: %s", got)
	}
}

// A page ends after a bounded number of entries, and the next one continues there.
func TestEventPagesAreBounded(t *testing.T) {
	p := seeded(t, "")
	batch := slices.Repeat([]op.Item{{Op: "object.create", Input: op.JSON(`{"type":"note","data":{}}`)}}, 100)
	for range 21 {
		if _, err := p.runner("alice").Run(t.Context(), &op.Call{Items: batch}); err != nil {
			t.Fatal(err)
		}
	}
	p.script(`zoe object.create {"type":"note","data":{}}`)
	if first := testkit.Do(t, p.runner("zoe"), events.List.Call, events.ListInput{Filter: events.Filter{Type: "object.*"}}); len(first.Items) != 0 || !first.HasMore {
		t.Errorf("the first page is %+v", first)
	}
	if got := typesOf(p.listEvents(p.runner("zoe"), `{"type":"object.*"}`)); got != "object.created" {
		t.Errorf("got %q", got)
	}
}
