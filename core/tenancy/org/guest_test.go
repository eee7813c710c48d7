package org_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/orgstore"
	"github.com/weir-store/weir/tests/testkit"
)

const gusID = "usr_01890a5d0c1e7000a0000000000000a3"

type storedDoc = map[string]any

// world adds the helpers of this folder to the shared organization.
type world struct {
	*orgstore.Store
	t *testing.T
}

func newWorld(t *testing.T, s *testkit.Solo) *world {
	t.Helper()
	return &world{Store: orgstore.New(t, s), t: t}
}

// addGuest makes Gus a guest, and returns a runner for Gus in the organization.
func (w *world) addGuest() op.Runner {
	w.t.Helper()
	gus := w.User(gusID)
	w.Call(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"guest"}`, w.Org, gusID)
	return orgstore.InOrg{Runner: gus, Org: urn.ID(w.Org)}
}

// outside returns a runner of the world without its organization.
func outside(as op.Runner) op.Runner { return as.(orgstore.InOrg).Runner }

func (w *world) letGuestsCreate(on bool) {
	w.t.Helper()
	testkit.EqualText(w.t, w.Call(w.Ann, "org.update", `{"id":%q,"guests_create":%t}`, w.Org, on)["guests_create"], on)
}

// requireUniqueA adds an active constraint named a on data.a of notes.
func (w *world) requireUniqueA() {
	w.t.Helper()
	w.Call(w.Ann, "unique.create", `{"type":"note","name":"a","paths":["data.a"],"per":"organization"}`)
	var step unique.BuildInput
	err := w.Confirmed(w.t.Context(), func(v *op.View) (err error) {
		work, _ := new(unique.Turns).Next(v)
		step, err = work.Plan(v)
		return err
	})
	testkit.ExpectCode(w.t, "plan", err, "")
	w.System(unique.Build.Operation, step)
}

func (w *world) upload(as op.Runner, object, key string, size int) (storedDoc, error) {
	call := op.Call{Op: "file.put", Body: strings.NewReader(strings.Repeat("x", size)), BodySize: int64(size)}
	return testkit.Try(w.t, as, call, storedDoc{"id": object, "key": key})
}

func TestGuestsCreateIsOnByDefault(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 11))
	gus := w.addGuest()
	w.CreateNote(gus)
	testkit.EqualText(t, w.Call(w.Ann, "org.get", `{"id":%q}`, w.Org)["guests_create"], nil)
	w.Refused(fault.FeatureLevel, w.Ann, "org.update", `{"id":%q,"guests_create":false}`, w.Org)

	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	testkit.EqualText(t, w.Call(w.Ann, "org.get", `{"id":%q}`, w.Org)["guests_create"], true)
	made := w.Call(w.Private, "org.create", `{}`)["org"].(storedDoc)
	testkit.EqualText(t, []any{made["guests_create"], made["owns_objects"]}, []any{true, nil})
	testkit.EqualText(t, w.Call(w.Private, "org.create", `{"guests_create":false}`)["org"].(storedDoc)["guests_create"], false)

	before := w.Engine.Published()
	w.letGuestsCreate(false)
	testkit.EqualText(t, w.Call(w.Ann, "org.update", `{"id":%q,"name":"Other"}`, w.Org)["guests_create"], false)
	w.Refused(fault.PermissionDenied, gus, "object.create", orgstore.Note)
	w.Undo(w.Ann, "scope", w.Org, before)
	w.CreateNote(gus)
}

func TestGuestIsRefusedOnEveryPathBeforeOtherChecks(t *testing.T) {
	t.Parallel()
	for _, open := range []func(testing.TB, ...*op.Set) *testkit.Solo{testkit.New, testkit.NewSealed} {
		w := newWorld(t, open(t))
		gus := w.addGuest()
		private := orgstore.InOrg{Runner: outside(gus), Org: op.Personal}
		w.requireUniqueA()
		w.Call(w.Ann, "contract.set", `{"type":"note","schema":{"required":["a"]}}`)
		anns := w.CreateNote(w.Ann)
		own, personal := w.NewID(gus, "object.create", `{"type":"note","data":{"a":2}}`), w.CreateNote(private)
		w.letGuestsCreate(false)

		agent := orgstore.InOrg{Runner: w.As(w.Call(outside(gus), "agent.create", `{"name":"helper","scopes":["object.*"]}`)["token"].(string)), Org: urn.ID(w.Org)}
		hosted := orgstore.InOrg{Runner: w.For(w.Host("host"), gusID), Org: urn.ID(w.Org)}
		for _, as := range []op.Runner{gus, agent, hosted} {
			for _, data := range []string{`{"a":1}`, `{"a":3}`, `{}`} { // taken, free, and against the contract
				w.Refused(fault.PermissionDenied, as, "object.create", `{"type":"note","data":%s}`, data)
				w.Refused(fault.PermissionDenied, as, "object.create_many", `{"items":[{"type":"note","data":%s}]}`, data)
				for _, more := range []string{``, `"dry_run":true,`, `"dry_run":true,"key":"a",`} {
					w.Refused(fault.PermissionDenied, as, "object.import", `{%s"items":[{"type":"note","data":%s}]}`, more, data)
				}
			}
		}
		_, err := gus.Run(t.Context(), &op.Call{Items: []op.Item{{Op: "object.create", Input: op.JSON(orgstore.Note)}}})
		testkit.ExpectCode(t, "batch", err, fault.PermissionDenied)
		w.Refused(fault.PermissionDenied, outside(gus), "object.import", `{"dry_run":true,"items":[{"id":%q,"type":"note","data":{"a":1}}]}`, own)
		w.Refused(fault.PermissionDenied, outside(gus), "org.adopt", `{"id":%q,"object_ids":[%q]}`, w.Org, personal)
		w.Refused(fault.PermissionDenied, gus, "environment.create", `{"name":"try"}`)
		w.Refused(fault.PermissionDenied, gus, "upload.create", `{"object_id":%q,"key":"big","length":10}`, own)
		_, err = w.upload(gus, own, "big", 10)
		testkit.ExpectCode(t, "file of an own object", err, fault.PermissionDenied)

		w.CreateNote(private)
		w.Call(gus, "object.update", `{"id":%q,"data":{"a":4}}`, own)
		w.Call(w.Ann, "tuple.create", `{"subject_type":"usr","subject_id":%q,"relation":"editor","object_type":"obj","object_id":%q}`, gusID, anns)
		_, err = w.upload(gus, anns, "small", 10)
		testkit.ExpectCode(t, "file of a member's object", err, "")
	}
}

func TestWriteLevelLetsGuestCreate(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	gus := w.addGuest()
	w.letGuestsCreate(false)
	refused := func() {
		t.Helper()
		w.Refused(fault.PermissionDenied, gus, "object.create", orgstore.Note)
	}
	w.CreateNote(w.Bob)
	service := w.NewID(w.Ann, "principal.create", `{"kind":"service","org_id":%q}`, w.Org)
	w.CreateNote(orgstore.InOrg{Runner: w.As(w.Call(w.Ann, "key.create", `{"id":%q,"name":"ci"}`, service)["token"].(string)), Org: urn.ID(w.Org)})

	w.Call(outside(gus), "scope.create", `{"name":"Elsewhere"}`)
	project := w.NewID(w.Ann, "scope.create", `{"name":"Project","parent_id":%q}`, w.Org)
	w.Call(w.Ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, project, gusID)
	refused()

	env := w.NewID(w.Bob, "environment.create", `{"name":"try","members":[{"principal_id":%q,"role":"admin"}]}`, gusID)
	inside := w.NewID(gus, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env)
	refused()
	w.Refused(fault.PermissionDenied, gus, "environment.promote", `{"id":%q,"object_ids":[%q]}`, env, inside)

	team := w.NewID(w.Ann, "principal.create", `{"kind":"team","org_id":%q}`, w.Org)
	w.Call(w.Ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, project, team)
	w.Call(w.Ann, "relationship.add", `{"parent_id":%q,"child_id":%q}`, team, gusID)
	w.CreateNote(gus)
	w.Call(gus, "environment.promote", `{"id":%q,"object_ids":[%q]}`, env, inside)
	w.Call(w.Ann, "scope.archive", `{"id":%q}`, project)
	refused()
}

func TestRoleInEnvironmentGivesNoSettingsOfOrganization(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	gus := w.addGuest()
	home := w.Call(w.Bob, "environment.create", `{"name":"try","members":[{"principal_id":%q,"role":"admin"}]}`, gusID)["scope_id"]
	w.Call(w.Ann, "setting.set", `{"id":%q,"key":"flag.beta","value":true}`, w.Org)
	w.Call(w.Ann, "setting.set", `{"id":%q,"key":"theme","value":"dark"}`, w.Org)
	w.Call(gus, "setting.set", `{"id":%q,"key":"theme","value":"light"}`, home)
	seen := func(as op.Runner) []any {
		return []any{
			len(w.Call(as, "setting.list", `{"id":%q}`, home)["items"].([]any)),
			len(w.Call(as, "setting.get", `{"id":%q,"key":"theme"}`, home)["chain"].([]any)),
			len(w.Call(as, "flag.evaluate", `{"id":%q}`, home)["items"].([]any)),
			w.Call(as, "flag.evaluate", `{"id":%q,"names":["beta"]}`, home)["items"].([]any)[0].(storedDoc)["reason"],
		}
	}
	testkit.EqualText(t, seen(w.Bob), "[2 2 1 STATIC]")
	testkit.EqualText(t, seen(gus), "[1 1 0 UNKNOWN]")
	w.Refused(fault.NotFound, gus, "setting.get", `{"id":%q,"key":"flag.beta"}`, home)
}

func TestUniqueConflictNamesObjectsOfGuestsAndFormerMembers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 11))
	gus := w.addGuest()
	w.requireUniqueA()
	guests, bobs := w.CreateNote(gus), w.NewID(w.Bob, "object.create", `{"type":"note","data":{"a":2}}`)
	named := func(as op.Runner, a int, want any) {
		t.Helper()
		testkit.EqualText(t, w.Refused(fault.AlreadyExists, as, "object.create", `{"type":"note","data":{"a":%d}}`, a)["object_id"], want)
		for _, more := range []string{``, `"key":"a",`} {
			out := w.Call(as, "object.import", `{%s"items":[{"type":"note","data":{"a":%d}}]}`, more, a)
			testkit.EqualText(t, out["items"].([]any)[0].(storedDoc)["conflict_id"], want)
		}
	}

	named(w.Ann, 1, nil)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	named(w.Ann, 1, guests)
	named(w.Bob, 1, nil)
	named(w.Ann, 2, nil)
	w.Call(w.Bob, "scope.leave", `{"id":%q}`, w.Org)
	named(w.Ann, 2, bobs)
	w.Call(w.Ann, "object.delete", `{"id":%q}`, guests)
	w.CreateNote(w.Ann)
}

func TestQuotaWarnsWithoutOwnsObjects(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 11))
	warns := func(name string) bool {
		warnings, _ := w.Call(w.Admin(), name, `{"id":%q,"stored_objects":5}`, w.Org)["warnings"].([]any)
		return len(warnings) == 1 && strings.HasPrefix(warnings[0].(string), "owns_objects is off")
	}
	testkit.EqualText(t, warns("quota.set"), false)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	testkit.EqualText(t, []bool{warns("quota.set"), warns("quota.admin_set")}, "[true true]")
	w.Call(w.Ann, "org.update", `{"id":%q,"owns_objects":true}`, w.Org)
	testkit.EqualText(t, warns("quota.set"), false)
}
