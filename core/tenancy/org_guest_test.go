package tenancy_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects/unique"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const gusID = "usr_01890a5d0c1e7000a0000000000000a3"

// addGuest makes Gus a guest, and returns a runner for Gus in the organization.
func (w *world) addGuest() op.Runner {
	w.t.Helper()
	gus := w.User(gusID)
	w.Call(w.Admin(), "org.add_member", `{"id":%q,"usr_id":%q,"role":"guest"}`, w.org, gusID)
	return inOrg{gus, urn.ID(w.org)}
}

// outside returns a runner of the world without its organization.
func outside(as op.Runner) op.Runner { return as.(inOrg).Runner }

func (w *world) letGuestsCreate(on bool) {
	w.t.Helper()
	testkit.EqualText(w.t, w.Call(w.ann, "org.update", `{"id":%q,"guests_create":%t}`, w.org, on)["guests_create"], on)
}

// requireUniqueA adds an active constraint named a on data.a of notes.
func (w *world) requireUniqueA() {
	w.t.Helper()
	w.Call(w.ann, "unique.create", `{"type":"note","name":"a","paths":["data.a"],"per":"organization"}`)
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
	w.create(gus)
	testkit.EqualText(t, w.Call(w.ann, "org.get", `{"id":%q}`, w.org)["guests_create"], nil)
	w.Refused(fault.FeatureLevel, w.ann, "org.update", `{"id":%q,"guests_create":false}`, w.org)

	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	testkit.EqualText(t, w.Call(w.ann, "org.get", `{"id":%q}`, w.org)["guests_create"], true)
	made := w.Call(w.private, "org.create", `{}`)["org"].(storedDoc)
	testkit.EqualText(t, []any{made["guests_create"], made["owns_objects"]}, []any{true, nil})
	testkit.EqualText(t, w.Call(w.private, "org.create", `{"guests_create":false}`)["org"].(storedDoc)["guests_create"], false)

	before := w.Engine.Published()
	w.letGuestsCreate(false)
	testkit.EqualText(t, w.Call(w.ann, "org.update", `{"id":%q,"name":"Other"}`, w.org)["guests_create"], false)
	w.Refused(fault.PermissionDenied, gus, "object.create", note)
	w.undo(w.ann, "scope", w.org, before)
	w.create(gus)
}

func TestGuestIsRefusedOnEveryPathBeforeOtherChecks(t *testing.T) {
	t.Parallel()
	for _, open := range []func(testing.TB, ...*op.Set) *testkit.Solo{testkit.New, testkit.NewSealed} {
		w := newWorld(t, open(t))
		gus := w.addGuest()
		private := inOrg{outside(gus), op.Personal}
		w.requireUniqueA()
		w.Call(w.ann, "contract.set", `{"type":"note","schema":{"required":["a"]}}`)
		anns := w.create(w.ann)
		own, personal := w.id(gus, "object.create", `{"type":"note","data":{"a":2}}`), w.create(private)
		w.letGuestsCreate(false)

		agent := inOrg{w.As(w.Call(outside(gus), "agent.create", `{"name":"helper","scopes":["object.*"]}`)["token"].(string)), urn.ID(w.org)}
		hosted := inOrg{w.For(w.Host("host"), gusID), urn.ID(w.org)}
		for _, as := range []op.Runner{gus, agent, hosted} {
			for _, data := range []string{`{"a":1}`, `{"a":3}`, `{}`} { // taken, free, and against the contract
				w.Refused(fault.PermissionDenied, as, "object.create", `{"type":"note","data":%s}`, data)
				w.Refused(fault.PermissionDenied, as, "object.create_many", `{"items":[{"type":"note","data":%s}]}`, data)
				for _, more := range []string{``, `"dry_run":true,`, `"dry_run":true,"key":"a",`} {
					w.Refused(fault.PermissionDenied, as, "object.import", `{%s"items":[{"type":"note","data":%s}]}`, more, data)
				}
			}
		}
		_, err := gus.Run(t.Context(), &op.Call{Items: []op.Item{{Op: "object.create", Input: op.JSON(note)}}})
		testkit.ExpectCode(t, "batch", err, fault.PermissionDenied)
		w.Refused(fault.PermissionDenied, outside(gus), "object.import", `{"dry_run":true,"items":[{"id":%q,"type":"note","data":{"a":1}}]}`, own)
		w.Refused(fault.PermissionDenied, outside(gus), "org.adopt", `{"id":%q,"object_ids":[%q]}`, w.org, personal)
		w.Refused(fault.PermissionDenied, gus, "environment.create", `{"name":"try"}`)
		w.Refused(fault.PermissionDenied, gus, "upload.create", `{"object_id":%q,"key":"big","length":10}`, own)
		_, err = w.upload(gus, own, "big", 10)
		testkit.ExpectCode(t, "file of an own object", err, fault.PermissionDenied)

		w.create(private)
		w.Call(gus, "object.update", `{"id":%q,"data":{"a":4}}`, own)
		w.Call(w.ann, "tuple.create", `{"subject_type":"usr","subject_id":%q,"relation":"editor","object_type":"obj","object_id":%q}`, gusID, anns)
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
		w.Refused(fault.PermissionDenied, gus, "object.create", note)
	}
	w.create(w.bob)
	service := w.id(w.ann, "principal.create", `{"kind":"service","org_id":%q}`, w.org)
	w.create(inOrg{w.As(w.Call(w.ann, "key.create", `{"id":%q,"name":"ci"}`, service)["token"].(string)), urn.ID(w.org)})

	w.Call(outside(gus), "scope.create", `{"name":"Elsewhere"}`)
	project := w.id(w.ann, "scope.create", `{"name":"Project","parent_id":%q}`, w.org)
	w.Call(w.ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, project, gusID)
	refused()

	env := w.id(w.bob, "environment.create", `{"name":"try","members":[{"principal_id":%q,"role":"admin"}]}`, gusID)
	inside := w.id(gus, "object.create", `{"type":"note","data":{},"environment_id":%q}`, env)
	refused()
	w.Refused(fault.PermissionDenied, gus, "environment.promote", `{"id":%q,"object_ids":[%q]}`, env, inside)

	team := w.id(w.ann, "principal.create", `{"kind":"team","org_id":%q}`, w.org)
	w.Call(w.ann, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"editor"}`, project, team)
	w.Call(w.ann, "relationship.add", `{"parent_id":%q,"child_id":%q}`, team, gusID)
	w.create(gus)
	w.Call(gus, "environment.promote", `{"id":%q,"object_ids":[%q]}`, env, inside)
	w.Call(w.ann, "scope.archive", `{"id":%q}`, project)
	refused()
}

func TestRoleInEnvironmentGivesNoSettingsOfOrganization(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.New(t))
	gus := w.addGuest()
	home := w.Call(w.bob, "environment.create", `{"name":"try","members":[{"principal_id":%q,"role":"admin"}]}`, gusID)["scope_id"]
	w.Call(w.ann, "setting.set", `{"id":%q,"key":"flag.beta","value":true}`, w.org)
	w.Call(w.ann, "setting.set", `{"id":%q,"key":"theme","value":"dark"}`, w.org)
	w.Call(gus, "setting.set", `{"id":%q,"key":"theme","value":"light"}`, home)
	seen := func(as op.Runner) []any {
		return []any{
			len(w.Call(as, "setting.list", `{"id":%q}`, home)["items"].([]any)),
			len(w.Call(as, "setting.get", `{"id":%q,"key":"theme"}`, home)["chain"].([]any)),
			len(w.Call(as, "flag.evaluate", `{"id":%q}`, home)["items"].([]any)),
			w.Call(as, "flag.evaluate", `{"id":%q,"names":["beta"]}`, home)["items"].([]any)[0].(storedDoc)["reason"],
		}
	}
	testkit.EqualText(t, seen(w.bob), "[2 2 1 STATIC]")
	testkit.EqualText(t, seen(gus), "[1 1 0 UNKNOWN]")
	w.Refused(fault.NotFound, gus, "setting.get", `{"id":%q,"key":"flag.beta"}`, home)
}

func TestUniqueConflictNamesObjectsOfGuestsAndFormerMembers(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 11))
	gus := w.addGuest()
	w.requireUniqueA()
	guests, bobs := w.create(gus), w.id(w.bob, "object.create", `{"type":"note","data":{"a":2}}`)
	named := func(as op.Runner, a int, want any) {
		t.Helper()
		testkit.EqualText(t, w.Refused(fault.AlreadyExists, as, "object.create", `{"type":"note","data":{"a":%d}}`, a)["object_id"], want)
		for _, more := range []string{``, `"key":"a",`} {
			out := w.Call(as, "object.import", `{%s"items":[{"type":"note","data":{"a":%d}}]}`, more, a)
			testkit.EqualText(t, out["items"].([]any)[0].(storedDoc)["conflict_id"], want)
		}
	}
	named(w.ann, 1, nil)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	named(w.ann, 1, guests)
	named(w.bob, 1, nil)
	named(w.ann, 2, nil)
	w.Call(w.bob, "scope.leave", `{"id":%q}`, w.org)
	named(w.ann, 2, bobs)
	w.Call(w.ann, "object.delete", `{"id":%q}`, guests)
	w.create(w.ann)
}

func TestQuotaWarnsWithoutOwnsObjects(t *testing.T) {
	t.Parallel()
	w := newWorld(t, testkit.At(t, 11))
	warns := func(name string) bool {
		warnings, _ := w.Call(w.Admin(), name, `{"id":%q,"stored_objects":5}`, w.org)["warnings"].([]any)
		return len(warnings) == 1 && strings.HasPrefix(warnings[0].(string), "owns_objects is off")
	}
	testkit.EqualText(t, warns("quota.set"), false)
	w.Call(w.Admin(), "cluster.raise_level", `{"level":12}`)
	testkit.EqualText(t, []bool{warns("quota.set"), warns("quota.admin_set")}, "[true true]")
	w.Call(w.ann, "org.update", `{"id":%q,"owns_objects":true}`, w.org)
	testkit.EqualText(t, warns("quota.set"), false)
}
