package org_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

// listObjects follows the cursors of org.objects, and returns the items and the number of pages.
func (w *world) listObjects(in org.ObjectsInput) (items []org.StoredObject, pages int) {
	w.t.Helper()
	in.ID = urn.ID(w.Org)
	for more := true; more; pages++ {
		page := testkit.Do(w.t, w.Private, org.Objects.Call, in)
		items, in.Cursor, more = append(items, page.Items...), string(page.NextCursor), page.HasMore
	}
	return items, pages
}

// expectListed compares the IDs in org.objects, with pages of one item and of the default size.
func (w *world) expectListed(in org.ObjectsInput, want ...string) {
	w.t.Helper()
	slices.Sort(want)
	for _, in.Limit = range []int{0, 1} {
		items, _ := w.listObjects(in)
		var got []string
		for _, item := range items {
			got = append(got, string(item.ID))
		}
		slices.Sort(got)
		testkit.EqualText(w.t, got, want)
	}
}

func TestOwnersFindAllThatUsesStorage(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.NewSealed(t))
	gus := w.addGuest()
	w.CreateNote(orgstore.InOrg{Runner: outside(gus), Org: op.Personal})
	anns, guests, deleted := w.CreateNote(w.Ann), w.CreateNote(gus), w.NewID(w.Bob, "object.create", `{"type":"memo","data":{}}`)
	var files []string
	for _, key := range []string{"a", "b"} {
		file, err := w.upload(gus, guests, key, 5000)
		testkit.ExpectCode(t, "upload", err, "")
		files = append(files, file["id"].(string))
	}
	w.Call(gus, "file.delete", `{"id":%q,"key":"b"}`, guests)
	w.Call(w.Bob, "object.delete", `{"id":%q}`, deleted)
	env := w.NewID(w.Bob, "environment.create", `{"name":"try"}`)
	homed := w.NewID(w.Bob, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env)
	adopted := w.CreateNote(orgstore.InOrg{Runner: outside(w.Bob), Org: op.Personal})
	w.Call(outside(w.Bob), "org.adopt", `{"id":%q,"object_ids":[%q]}`, w.Org, adopted)
	w.Call(w.Bob, "scope.leave", `{"id":%q}`, w.Org)

	items, _ := w.listObjects(org.ObjectsInput{})
	var sum int64
	for _, item := range items {
		sum += item.Size
	}
	_, bytes := w.Used()
	testkit.EqualText(t, sum, bytes)
	first := items[0].CreatedAt
	w.expectListed(org.ObjectsInput{}, anns, guests, deleted, homed, adopted)
	w.expectListed(org.ObjectsInput{MinSize: 10000}, guests)
	w.expectListed(org.ObjectsInput{MaxSize: new(int64(2))}, deleted, homed)
	w.expectListed(org.ObjectsInput{OwnerID: orgstore.BobID}, deleted, homed, adopted)
	w.expectListed(org.ObjectsInput{Type: "memo"}, deleted)
	w.expectListed(org.ObjectsInput{Lifecycle: "tombstoned"}, deleted)
	w.expectListed(org.ObjectsInput{EnvironmentID: urn.ID(env)}, homed)
	w.expectListed(org.ObjectsInput{ObjectID: urn.ID(homed)}, homed)
	w.expectListed(org.ObjectsInput{CreatedBefore: first + 1}, anns)
	w.expectListed(org.ObjectsInput{UpdatedAfter: first}, guests, deleted, homed, adopted)
	w.expectListed(org.ObjectsInput{Type: "weir.file", OwnerID: gusID}, files...)
	w.expectListed(org.ObjectsInput{Type: "weir.file", ObjectID: urn.ID(guests)}, files...)
	w.expectListed(org.ObjectsInput{Type: "weir.file", Lifecycle: "tombstoned"}, files[1])

	w.Call(w.Ann, "object.purge", `{"id":%q}`, files[1])
	w.expectListed(org.ObjectsInput{MinSize: 10000})
	w.Call(w.Ann, "object.delete", `{"id":%q}`, guests)
	w.Call(w.Ann, "object.purge", `{"id":%q}`, guests)
	w.expectListed(org.ObjectsInput{MaxSize: new(int64(0))}, guests)
	w.expectListed(org.ObjectsInput{Type: "weir.file", MinSize: 1})
}

func TestOnlyOwnersListObjectsOfOrganization(t *testing.T) {
	t.Parallel()
	s, script := testkit.NewScripted(t)
	w := newWorld(t, s)
	gus := w.addGuest()
	imported := script.NewImporter(urn.ID(w.Org), orgstore.AnnID).Receive("", "note", 1, `{}`)
	w.expectListed(org.ObjectsInput{}, string(imported))
	for _, as := range []op.Runner{w.Bob, gus, w.Admin()} {
		w.Refused(fault.PermissionDenied, as, "org.objects", `{"id":%q}`, w.Org)
	}
	stranger := w.User("usr_01890a5d0c1e7000a0000000000000a4")
	w.Refused(fault.NotFound, stranger, "org.objects", `{"id":%q}`, w.Org)

	foreign := orgstore.InOrg{Runner: stranger, Org: urn.ID(w.Call(stranger, "org.create", `{}`)["org"].(storedDoc)["id"].(string))}
	env := w.NewID(foreign, "environment.create", `{"name":"try"}`)
	object := w.NewID(foreign, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env)
	w.expectListed(org.ObjectsInput{EnvironmentID: urn.ID(env)})
	w.expectListed(org.ObjectsInput{ObjectID: urn.ID(object)})

	w.Call(w.Admin(), "org.suspend", `{"id":%q}`, w.Org)
	w.Refused(fault.OrgNotActive, w.Ann, "org.objects", `{"id":%q}`, w.Org)
}

func TestObjectsOfEarlierLevelsAreListed(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 10))
	earlier := w.CreateNote(w.Bob)
	for range 500 { // fills the first step of the search for owners, since Ann precedes Bob
		w.CreateNote(orgstore.InOrg{Runner: w.Private, Org: urn.ID(w.Call(w.Private, "org.create", `{}`)["org"].(storedDoc)["id"].(string))})
	}
	w.expectListed(org.ObjectsInput{MinSize: 7}, earlier)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":11}`)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	w.expectListed(org.ObjectsInput{MinSize: 7}, earlier)
	testkit.EqualText(t, w.RunDeadlines("stored_owners"), 1)
	testkit.EqualText(t, w.RunDeadlines("stored_owners"), 0)
	w.expectListed(org.ObjectsInput{MinSize: 7}, earlier)

	many := strings.TrimSuffix(strings.Repeat(`{"type":"memo","data":{}},`, 500), ",")
	for range 2 {
		w.Call(w.Ann, "object.create_many", `{"items":[%s]}`, many)
	}
	items, pages := w.listObjects(org.ObjectsInput{MinSize: 7})
	testkit.EqualText(t, []int{len(items), pages}, "[1 2]")
}

func TestOwnersDiscardEnvironmentsWithoutReadingThem(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 11))
	w.Seal()
	made := w.Call(w.Bob, "environment.create", `{"name":"try","description":"private","metadata":{"by":"private"}}`)
	env := made["id"].(string)
	object := w.NewID(w.Bob, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env)
	rule := w.NewID(w.Bob, "rule.create", `{"name":"keep","rule_type":"access","effect":"deny","scope_id":%q,"conditions":{"action":["env_discard","delete","purge"]}}`, made["scope_id"])
	w.Call(w.Bob, "rule.bind", `{"id":%q,"target_type":"environment","target_id":%q}`, rule, env)
	w.Call(w.Bob, "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, rule, made["scope_id"])
	w.Refused(fault.NotFound, w.Ann, "environment.discard", `{"id":%q}`, env)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)

	listed := func(as op.Runner, in string) []any { return w.Call(as, "environment.list", in)["items"].([]any) }
	gus := w.addGuest()
	testkit.EqualText(t, []int{len(listed(w.Ann, `{}`)), len(listed(gus, `{"all":true}`)), len(listed(w.Admin(), `{"all":true}`))}, "[0 0 0]")
	testkit.EqualText(t, len(listed(orgstore.InOrg{Runner: w.Private, Org: op.Personal}, `{"all":true}`)), 0)
	testkit.EqualText(t, listed(w.Bob, `{"all":true}`)[0].(storedDoc)["description"], "private")
	all := listed(w.Private, `{"all":true,"name":"try"}`)
	testkit.EqualText(t, all[0].(storedDoc)["id"], env)

	agent := w.As(w.Call(w.Private, "agent.create", `{"name":"helper","scopes":["environment.*"]}`)["token"].(string))
	for _, as := range []op.Runner{gus, agent, w.Admin(), orgstore.InOrg{Runner: w.Private, Org: op.Personal}} {
		w.Refused(fault.NotFound, as, "environment.discard", `{"id":%q}`, env)
	}
	w.Refused(fault.NotFound, w.Ann, "environment.objects", `{"id":%q}`, env)
	w.Refused(fault.NotFound, w.Ann, "object.get", `{"id":%q}`, object)
	w.Refused(fault.NotFound, w.Ann, "rule.archive", `{"id":%q}`, rule)
	imposed := w.NewID(w.Admin(), "rule.create", `{"name":"imposed","rule_type":"access","effect":"deny","conditions":{"action":"env_discard"}}`)
	w.Call(w.Admin(), "rule.bind", `{"id":%q,"target_type":"scope","target_id":%q}`, imposed, made["scope_id"])
	w.Refused(fault.PermissionDenied, w.Ann, "environment.discard", `{"id":%q}`, env)
	w.Call(w.Admin(), "rule.archive", `{"id":%q}`, imposed)
	discarded := w.Call(w.Ann, "environment.discard", `{"id":%q}`, env)
	testkit.EqualText(t, discarded["status"], "discarded")
	if shown := fmt.Sprint(all, discarded, listed(w.Ann, `{"all":true,"status":"discarded"}`)[0]); strings.Contains(shown, "private") {
		t.Errorf("the owner reads the environment: %s", shown)
	}
	w.Refused(fault.PermissionDenied, w.Ann, "object.purge", `{"id":%q}`, object)
	w.Call(w.Ann, "rule.archive", `{"id":%q}`, w.Call(w.Ann, "rule.list", `{}`)["items"].([]any)[0].(storedDoc)["id"])
	w.Call(w.Ann, "object.purge", `{"id":%q}`, object)
	w.ExpectUsed(0, 0)
}
