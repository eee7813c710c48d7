package search_test

import (
	"testing"

	"github.com/weir-store/weir/core/op"
)

func TestAGrantOfABlockedGiverLiftsNoMask(t *testing.T) {
	t.Parallel()

	s := newStore(t, 2)
	s.must(root, "principal.permit", input{"id": root, "permission": op.ReadData})
	s.must(root, "contract.set", input{
		"type": "task", "schema": true, "grants": input{"assignee": input{"to": "data.to"}},
	})

	scope := s.must(root, "scope.create", input{"name": "board"}).ID
	s.must(root, "scope.add_member", input{"id": scope, "principal_id": bob, "role": "editor"})
	s.must(root, "scope.add_member", input{"id": scope, "principal_id": ann, "role": "viewer"})

	conditions := input{"role": "viewer", "redactions": input{"pin": input{"strategy": "omit"}}}
	rule := input{"name": "r", "rule_type": "redaction", "effect": "deny", "conditions": conditions}
	id := s.must(root, "rule.create", rule).ID
	s.must(root, "rule.bind", input{"id": id, "target_type": "scope", "target_id": scope})

	s.must(bob, "object.create", input{"type": "task", "data": input{"to": ann, "pin": 1}, "scope_id": scope})
	for range 20 { // a query of few objects decides for each one
		s.must(bob, "object.create", input{"type": "task", "data": input{}, "scope_id": scope})
	}

	in := input{"type": "task", "scope_id": scope, "filter": "data.pin = 1"}
	if got := s.count(ann, in).Count; got != 1 {
		t.Fatalf("with the grant, the count of a field that the scope hides is %d, want 1", got)
	}

	gift := s.create(bob, "gift", input{})
	s.must(bob, "object.transfer", input{"id": gift, "owner_id": ann})
	s.must(ann, "offer.decline", input{"id": gift, "block": true})

	if got := s.count(ann, in).Count; got != 0 {
		t.Errorf("after the block, the count of a field that the scope hides is %d, want 0", got)
	}
}
