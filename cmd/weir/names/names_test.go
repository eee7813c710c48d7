package names

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var kinds = KindsOf(core.Sets()...)

// lookUp returns the id for a name, or the text of the error.
func lookUp(t *testing.T, f *Finder, prefix, name string) string {
	t.Helper()
	id, err := f.ID(t.Context(), Reference{Place: "ID", Text: name, Prefixes: []string{prefix}})
	if err != nil {
		return err.Error()
	}
	return string(id)
}

// TestEveryKindWithAName fails for a kind that has ids and names, but no list that finds them.
func TestEveryKindWithAName(t *testing.T) {
	t.Parallel()
	user := testkit.New(t).User("ann")
	for _, o := range kinds.catalog().Operations() {
		id, ok := o.Input.Field("id")
		if o.Verb != "get" || !ok || len(id.Prefixes) == 0 || !has(o.Output, "name") && !has(o.Output, "display_name") {
			continue
		}
		if kinds.directories()[id.Prefixes[0]].noun == "" {
			t.Errorf("%s accepts no names; %s.list must return id and name, and require no input", o.Name, o.Noun)
		}
	}
	for prefix, d := range kinds.directories() {
		for _, name := range []string{"no such name", strings.Repeat("long ", 20)} {
			if got := lookUp(t, kinds.Finder(false, user), prefix, name); d.noun != "" && !strings.Contains(got, " that you can see") {
				t.Errorf("%s %q: %s", d.noun, name, got)
			}
		}
	}
}

// pages answers a list with one item on each page.
type pages []map[string]string

func (p pages) Run(_ context.Context, call *op.Call) (*op.Reply, error) {
	var in struct{ Name, Status, Cursor string }
	if err := json.Unmarshal(call.Input, &in); err != nil || in.Name == "" {
		return nil, errors.Join(err, errors.New("the name filter is not set"))
	}
	for _, item := range p {
		if item["name"] == in.Name && item["status"] == in.Status && item["id"] > in.Cursor {
			raw, err := op.Marshal(op.NewPage([]map[string]string{item}, op.Cursor(item["id"])))
			return &op.Reply{Output: raw}, err
		}
	}
	return &op.Reply{Output: op.JSON(`{"items":[]}`)}, nil
}

func TestNewKindNeedsOnlyItsDeclaration(t *testing.T) {
	t.Parallel()
	type policy struct {
		ID   urn.ID `json:"id" doc:"its ID"`
		Name string `json:"name" doc:"its name"`
	}
	type input struct {
		Name   string `json:"name,omitempty" op:"query,max=64" doc:"only this name"`
		Status string `json:"status,omitempty" op:"query,enum=active|archived" doc:"only this status"`
		op.Paging
	}
	set := &op.Set{Noun: "policy"}
	op.NewEntity(set, op.Entity{Name: "policy", Prefixes: []string{"ret"}})
	op.NewQuery(set, op.Spec[input, op.Page[policy]]{Name: "list", Summary: "List policies.", Route: "GET /v1/policies", Access: op.Anyone("list")},
		func(*op.View, input) (page op.Page[policy], _ error) { return page, nil })

	id := func(n int) string { return fmt.Sprintf("ret_01890a5d0c1e7000a%015d", n) }
	f := KindsOf(set).Finder(true, pages{
		{"id": id(1), "name": "reused", "status": archived},
		{"id": id(2), "name": "reused"},
		{"id": id(3), "name": "old", "status": archived},
		{"id": id(4), "name": "twice"},
		{"id": id(5), "name": "twice"},
	})
	for name, want := range map[string]string{
		"reused": id(2), "old": id(3), id(9): id(9),
		"twice": "ID: is the name of 2 policies; use one of the IDs:\n  " + id(4) + "  twice\n  " + id(5) + "  twice",
		"other": "ID: no policy that you can see has this ID or name; check the spelling, or use the ID",
	} {
		if got := lookUp(t, f, "ret", name); got != want {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

// fixed answers each call with the same output.
type fixed struct{ output any }

func (f fixed) Run(context.Context, *op.Call) (*op.Reply, error) {
	raw, err := op.Marshal(f.output)
	return &op.Reply{Output: raw}, err
}

func TestNameOfSecondFactor(t *testing.T) {
	t.Parallel()
	const id = "mfa_01890a5d0c1e7000a000000000000002"
	list := fixed{auth.Protection{Methods: []auth.Factor{{ID: "mfa_01890a5d0c1e7000a000000000000001"}, {ID: id, Name: "telephone"}}}}
	if got := lookUp(t, kinds.Finder(true, list), urn.PrefixFactor, "telephone"); got != id {
		t.Errorf("got %q, want %s", got, id)
	}
}

// endless answers each call with a full page that is not the last one.
type endless struct{}

func (endless) Run(context.Context, *op.Call) (*op.Reply, error) {
	raw, err := op.Marshal(op.NewPage(make([]struct{}, op.MaxLimit), "next"))
	return &op.Reply{Output: raw}, err
}

func TestSearchIsBounded(t *testing.T) {
	t.Parallel()
	if got := lookUp(t, kinds.Finder(false, endless{}), "whk", "orders"); got != errTooMany.Error() {
		t.Errorf("got %q", got)
	}
}

// must runs an operation and returns a member of its output.
func must(t *testing.T, as op.Runner, name, member, input string, args ...any) string {
	t.Helper()
	o, _ := kinds.catalog().Lookup(name)
	reply, err := as.Run(t.Context(), &op.Call{Op: name, Operation: o, Input: fmt.Appendf(nil, input, args...)})
	var out map[string]any
	if err != nil || json.Unmarshal(reply.Output, &out) != nil {
		t.Fatalf("%s: %v", name, err)
	}
	return fmt.Sprint(out[member])
}

// TestOfferedScopeCapturesNoName covers the lists that cannot omit offers.
func TestOfferedScopeCapturesNoName(t *testing.T) {
	t.Parallel()
	for prefix, kind := range map[string]struct{ create, input string }{
		"inb": {"inbox.create", `{"name":%q,"scope_id":%q}`},
		"job": {"job.enqueue", `{"name":%q,"scope_id":%q,"queue":"q"}`},
	} {
		t.Run(prefix, func(t *testing.T) {
			t.Parallel()
			s := testkit.New(t)
			ann, stranger := s.User("ann"), s.User("stranger")
			own, foreign := must(t, ann, "scope.create", "id", `{"name":"Shop"}`), must(t, stranger, "scope.create", "id", `{"name":"Shop"}`)
			offer := must(t, stranger, "scope.add_member", "id", `{"id":%q,"principal_id":"ann","role":"admin"}`, foreign)
			mine := must(t, ann, kind.create, "id", kind.input, "orders", own)
			must(t, stranger, kind.create, "id", kind.input, "orders", foreign)
			bait := must(t, stranger, kind.create, "id", kind.input, "bait", foreign)

			if got := lookUp(t, kinds.Finder(false, ann), prefix, "orders"); got != mine {
				t.Errorf("a name that the stranger has too: got %q, want %s", got, mine)
			}
			if got := lookUp(t, kinds.Finder(false, ann), prefix, "bait"); !strings.Contains(got, onlyOffered) && !strings.Contains(got, "has this ID or name") {
				t.Errorf("a name of the stranger: got %q", got)
			}
			if all := slices.Collect(kinds.All(t.Context(), ann, []string{prefix})); len(all) != 1 || string(all[0].ID) != mine {
				t.Errorf("completion: got %v, want only %s", all, mine)
			}
			must(t, ann, "offer.accept", "id", `{"id":%q}`, offer)
			if got := lookUp(t, kinds.Finder(false, ann), prefix, "bait"); got != bait {
				t.Errorf("after accepting: got %q, want %s", got, bait)
			}
		})
	}
}
