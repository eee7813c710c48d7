package op_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keyscope"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

func TestKeyScopesAreReadStrictly(t *testing.T) {
	rows := []struct {
		text string
		ok   bool
	}{
		{"object.update", true},
		{"scope.add_member", true},
		{"object.*", true},
		{"*.read", true},
		{"*.*", true},
		{"", false},
		{"*", false},
		{"read", false},
		{".", false},
		{"object.", false},
		{".get", false},
		{"object.get.more", false},
		{"obj*.get", false},
		{"Object.get", false},
		{"object .get", false},
		{"objekt.gêt", false},
		{"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa.b", false},
	}
	for _, row := range rows {
		t.Run(row.text, func(t *testing.T) {
			var s keyscope.Scope
			if err := s.UnmarshalText([]byte(row.text)); (err == nil) != row.ok || (row.ok && string(s) != row.text) {
				t.Errorf("got %q, %v", s, err)
			}
		})
	}
}

// A key cannot create keys with more permission scopes than its own.
func TestScopesCover(t *testing.T) {
	type scopes = []keyscope.Scope
	rows := []struct {
		name       string
		have, want scopes
		covered    bool
	}{
		{"all and all", nil, nil, true},
		{"all and some", nil, scopes{"object.*"}, true},
		{"some and all", scopes{"*.read"}, nil, false},
		{"everything in words and all", scopes{"*.*"}, nil, false},
		{"the same", scopes{"object.get"}, scopes{"object.get"}, true},
		{"one of a noun", scopes{"object.*"}, scopes{"object.get"}, true},
		{"those that read, of a noun", scopes{"object.*"}, scopes{"object.read"}, true},
		{"one of a verb", scopes{"*.get"}, scopes{"object.get"}, true},
		{"another noun", scopes{"object.*"}, scopes{"scope.get"}, false},
		{"every noun", scopes{"object.*"}, scopes{"*.get"}, false},
		{"every verb", scopes{"object.get"}, scopes{"object.*"}, false},
		{"one that reads, by its name", scopes{"object.read"}, scopes{"object.get"}, false},
		{"two of two", scopes{"object.*", "*.read"}, scopes{"*.read", "object.update"}, true},
		{"one of two", scopes{"object.*", "*.read"}, scopes{"object.update", "scope.create"}, false},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			c := op.Caller{ID: "alice", Scopes: row.have}
			if got := c.Covers(row.want); got != row.covered {
				t.Errorf("got %v", got)
			}
		})
	}
}

var (
	drinks = &op.Set{Noun: "drink"}
	look   = op.NewQuery(drinks, op.Spec[op.Nothing, op.Nothing]{Name: "look", Access: op.Anyone("read")},
		func(*op.View, op.Nothing) (op.Nothing, error) { return op.Nothing{}, nil })
	pour = op.NewCommand(drinks, op.Spec[op.Nothing, op.Nothing]{Name: "pour", Access: op.Holding("update", op.Administer)},
		func(*op.Tx, op.Nothing) (op.Nothing, error) { return op.Nothing{}, nil })
	smell = op.NewQuery(drinks, op.Spec[op.Nothing, op.Nothing]{Name: "smell", Access: op.Open("read")},
		func(*op.View, op.Nothing) (op.Nothing, error) { return op.Nothing{}, nil })
	stir  = op.NewLocal(drinks, op.Spec[op.Nothing, op.Nothing]{Name: "stir", Route: "POST /v1/drinks/stir", Access: op.Holding("read", op.Administer)})
	empty = op.NewStream(drinks, op.Spec[op.Nothing, op.Raw]{Name: "empty", Access: op.Anyone("empty")})
)

// blind is an Authorizer without rules.
type blind struct{ op.Authorizer }

func (blind) DeniedByRule(state.View, op.Request) (urn.ID, bool) { return "", false }

// Permission scopes are checked with access rights and only restrict them.
func TestScopesNarrow(t *testing.T) {
	rows := []struct {
		scope                          keyscope.Scope
		look, pour, smell, empty, stir bool
	}{
		{"*.*", true, true, true, true, true},
		{"drink.*", true, true, true, true, true},
		{"*.read", true, false, true, false, false},
		{"drink.read", true, false, true, false, false},
		{"drink.pour", false, true, true, false, false},
		{"*.pour", false, true, true, false, false},
		{"food.*", false, false, true, false, false},
		{"drink.empty", false, false, true, true, false},
	}
	for _, row := range rows {
		t.Run(string(row.scope), func(t *testing.T) {
			v := op.View{Authorizer: blind{}, Caller: op.Caller{ID: "alice", Permissions: []op.Permission{op.Administer}, Scopes: []keyscope.Scope{row.scope}}}
			for o, want := range map[*op.Operation]bool{look.Operation: row.look, pour.Operation: row.pour, smell.Operation: row.smell, empty.Operation: row.empty, stir.Operation: row.stir} {
				d := op.Authorize(o, v, op.Nothing{})
				if d.Allowed != want {
					t.Errorf("%s is %v", o.Name, d.Allowed)
				}
				if f := d.Fault(op.None); (f == nil) != want || (f != nil && f.Code != fault.InsufficientScope) {
					t.Errorf("%s is refused with %v", o.Name, f)
				}
			}
			v.Caller.Permissions = nil
			if op.Authorize(pour.Operation, v, op.Nothing{}).Allowed {
				t.Error("a scope gave what its principal may not do")
			}
		})
	}
}
