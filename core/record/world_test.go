package record_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type object = map[string]any

// caller is a principal, and the headers of its calls.
type caller struct {
	op.Runner
	id   string
	call op.Call
}

func (c caller) in(org string) caller { c.call.Trace.OrgID = urn.ID(org); return c }

func (c caller) ifMatch(version uint64) caller { c.call.IfMatch = version; return c }

func (c caller) at(revision uint64) caller { c.call.At = strconv.FormatUint(revision, 10); return c }

// registryWorld is the organization org of una, in which otto is an administrator by membership. ida owns the organization other.
type registryWorld struct {
	*testkit.Solo
	t                      *testing.T
	kind                   *record.Info
	root, una, otto, ida   caller
	org, other, membership string
}

func newRegistryWorld(t *testing.T, k *record.Info) *registryWorld {
	t.Parallel()
	s := testkit.New(t, Ops)
	user := func(id string) caller { return caller{Runner: s.User(urn.ID(id)), id: id} }
	const ids = "usr_01890a5d0c1e7000a0000000000000b"
	w := &registryWorld{Solo: s, t: t, kind: k, root: caller{Runner: s.Admin()}, una: user(ids + "1"), otto: user(ids + "2"), ida: user(ids + "3")}
	w.org = w.call(w.una, "org.create", object{"name": "Acme"})["org"].(object)["id"].(string)
	w.other = w.call(w.ida, "org.create", object{"name": "Other"})["org"].(object)["id"].(string)
	w.membership = w.join(w.una, w.org, w.otto, "admin")
	return w
}

// join adds a member to an organization, who accepts. It returns the membership.
func (w *registryWorld) join(owner caller, org string, member caller, role string) string {
	w.t.Helper()
	id := w.call(owner, "org.add_member", object{"id": org, "usr_id": member.id, "role": role})["id"].(string)
	w.call(member, "offer.accept", object{"id": id})
	return id
}

// request returns a call and its input. For a verb without a noun, that is an operation of the kind, and in completes its example.
func (w *registryWorld) request(as caller, name string, in object) (op.Call, string) {
	w.t.Helper()
	call := as.call
	call.Op = name
	if !strings.Contains(name, ".") {
		call.Op = w.kind.Set.Noun + "." + name
		return call, testkit.RecordInput(w.t, w.kind, name, in)
	}
	if in == nil {
		return call, ""
	}
	input, err := json.Marshal(in)
	if err != nil {
		w.t.Fatal(err)
	}
	return call, string(input)
}

func (w *registryWorld) try(as caller, name string, in object) (object, error) {
	w.t.Helper()
	call, input := w.request(as, name, in)
	return testkit.Try(w.t, as, call, "%s", input)
}

func (w *registryWorld) call(as caller, name string, in object) object {
	w.t.Helper()
	call, input := w.request(as, name, in)
	return testkit.Call(w.t, as, call, "%s", input)
}

func (w *registryWorld) refused(code fault.Code, as caller, name string, in object) {
	w.t.Helper()
	_, err := w.try(as, name, in)
	testkit.ExpectCode(w.t, fmt.Sprint(name, " ", in), err, code)
}

func (w *registryWorld) equal(got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

// create creates a record in the scope org.
func (w *registryWorld) create(as caller, name string) string {
	w.t.Helper()
	return w.call(as, "create", object{"name": name, "scope_id": w.org})["id"].(string)
}

func (w *registryWorld) get(as caller, id string) object {
	w.t.Helper()
	return w.call(as, "get", object{"id": id})
}

// rollbackTo returns the input of a rollback of a record.
func (w *registryWorld) rollbackTo(id string, revision uint64) object {
	return object{"entity": w.kind.Entity, "target": id, "at": strconv.FormatUint(revision, 10)}
}

// column returns one member of each item of a page.
func column(page object, name string) (values []string) {
	for _, item := range page["items"].([]any) {
		values = append(values, item.(object)[name].(string))
	}
	return values
}

// list returns the IDs on all pages.
func (w *registryWorld) list(as caller, filter object) (ids []string) {
	w.t.Helper()
	in := object{}
	maps.Copy(in, filter)
	for range 100 {
		page := w.call(as, w.kind.Set.Noun+".list", in)
		ids, in["cursor"] = append(ids, column(page, "id")...), page["next_cursor"]
		if page["has_more"] != true {
			return ids
		}
	}
	w.t.Fatal("the list does not end")
	return nil
}

// events returns the types of the events about a record, oldest first.
func (w *registryWorld) events(id string) []string {
	w.t.Helper()
	return column(w.call(w.otto, "event.list", object{"target_id": id}), "type")
}

// hidden checks that each operation on a record, its history and its rollback answer as for an unknown ID, and that neither lists
// nor events contain it.
func (w *registryWorld) hidden(as caller, id string) {
	w.t.Helper()
	unknown := w.kind.Prefix + "_01890a5d0c1e7000a0000000000000ff"
	inputs := map[string]func(id string) object{
		"temporal.history": func(id string) object { return object{"entity": w.kind.Entity, "id": id} },
		"rollback.create":  func(id string) object { return w.rollbackTo(id, 1) },
	}
	for _, o := range w.kind.Set.Operations() {
		if f, ok := o.Input.Field("id"); ok && slices.Contains(f.Prefixes, w.kind.Prefix) && o.By == op.ByAnyPrincipal {
			inputs[o.Verb] = func(id string) object { return object{"id": id} }
		}
	}
	for name, input := range inputs {
		_, got := w.try(as, name, input(id))
		_, want := w.try(as, name, input(unknown))
		if !fault.Is(got, fault.NotFound) || fmt.Sprintf("%#v", faultOf(got)) != fmt.Sprintf("%#v", faultOf(want)) {
			w.t.Errorf("%s: got %v; for an unknown ID: %v", name, got, want)
		}
	}
	w.equal(len(w.list(as, object{"all": true})), 0)
	w.equal(len(column(w.call(as, "event.list", object{"target_id": id}), "id")), 0)
}

func faultOf(err error) *fault.Fault {
	f, _ := fault.Of(err)
	return f
}
