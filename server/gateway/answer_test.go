package gateway_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/storage/memdb"
	"github.com/weir-store/weir/storage/rowcache"
	"github.com/weir-store/weir/tests/testkit"
)

// cachedFor returns the number of cached answers for a principal.
func cachedFor(t *testing.T, e *rowcache.Engine, principal urn.ID) (n int) {
	t.Helper()
	s, err := e.Snapshot(e.Published())
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	rowcache.Results(s, func(question, _ any) {
		if q, ok := question.(gateway.CachedQuery); ok && q.Principal == principal {
			n++
		}
	})
	return n
}

// Cached answers belong to one caller, and end with the first change of a row that they depend on.
func TestCachedAnswers(t *testing.T) {
	engine := rowcache.New(memdb.New(), 1<<20, key.Hot)
	s := testkit.Bare(t, engine)
	alice, bob := s.User("alice"), s.User("bob")
	note := do(t, objects.Create.Call, alice, objects.CreateInput{Type: "note", Data: op.JSON(`{"n":1}`)}).ID
	scope := do(t, tenancy.Create.Call, alice, tenancy.CreateInput{Name: "team"}).ID
	do(t, tenancy.Add.Call, alice, tenancy.AddInput{ID: scope, PrincipalID: "bob"})
	do(t, tenancy.Project.Call, alice, tenancy.ProjectInput{ID: scope, ObjectID: note})
	redact := func(targetType, target, strategy string) {
		conditions := op.JSON(`{"redactions":{"n":` + strategy + `}}`)
		rule := do(t, rules.Create.Call, s.Admin(), rules.CreateInput{Name: "r", Type: rules.TypeRedaction, Effect: rules.Deny, Conditions: conditions})
		do(t, rules.Bind.Call, s.Admin(), rules.BindInput{ID: rule.ID, TargetType: targetType, TargetID: target})
	}
	const environment = "env_01890a5d0c1e7000a000000000000009"
	redact(rules.TargetScope, string(scope), `{"replacement":"hidden"}`)
	redact(rules.TargetEnvironment, environment, `{"strategy":"omit"}`)

	check := func(as op.Runner, call op.Call, version uint64, data string) {
		t.Helper()
		call.Op, call.Input = objects.Get.Name, op.JSON(`{"id":"`+string(note)+`"}`)
		for range 3 { // the first call caches rows, the second one the answer
			reply, err := as.Run(t.Context(), &call)
			if err != nil {
				t.Fatal(err)
			}
			var got objects.Object
			if err := op.Unmarshal(reply.Output, &got); err != nil || string(got.Data) != data || got.Version != version || reply.Version != version {
				t.Fatalf("got %s with version %d, want version %d of %s (%v)", reply.Output, reply.Version, version, data, err)
			}
		}
	}
	check(alice, op.Call{}, 1, `{"n":1}`)
	check(bob, op.Call{}, 1, `{"n":"hidden"}`)
	check(bob, op.Call{Trace: op.Trace{EnvironmentID: environment}}, 1, `{}`)
	if n, m := cachedFor(t, engine, "alice"), cachedFor(t, engine, "bob"); n != 1 || m != 2 {
		t.Errorf("the cache has %d answers for alice and %d for bob, want 1 and 2", n, m)
	}
	past := op.Call{At: strconv.FormatUint(engine.Published(), 10)}
	do(t, objects.Update.Call, alice, objects.UpdateInput{ID: note, Data: op.JSON(`{"n":2}`)})
	check(alice, op.Call{}, 2, `{"n":2}`)
	check(alice, past, 1, `{"n":1}`)
	check(bob, op.Call{}, 2, `{"n":"hidden"}`)

	do(t, tenancy.Remove.Call, alice, tenancy.RemoveInput{ID: scope, PrincipalID: "bob"})
	if _, err := objects.Get.Call(t.Context(), bob, objects.GetInput{ID: note}); !fault.Is(err, fault.NotFound) {
		t.Errorf("after the revocation bob got %v", err)
	}
}
