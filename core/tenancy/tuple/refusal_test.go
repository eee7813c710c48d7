package tuple_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/tuple"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestRefusedGrants(t *testing.T) { tenants.Run(t, "testdata/grants.txt") }

func TestRightsByTupleRules(t *testing.T) { tenants.Run(t, "testdata/rules.txt") }

func TestSizeOfRules(t *testing.T) {
	t.Parallel()
	s := newTupleStore(t)

	for _, c := range []struct {
		relations, nodes int
		want             fault.Code
	}{{64, 16, ""}, {65, 1, fault.LimitExceeded}, {1, 17, fault.LimitExceeded}} {
		in := tuple.PutInput{ObjectType: "doc", Rules: map[string][]tuple.Node{}}
		for i := range c.relations {
			name := fmt.Sprintf("%c%c", 'a'+i/26, 'a'+i%26)
			in.Rules[name] = slices.Repeat([]tuple.Node{computed("editor")}, c.nodes)
		}

		if _, got := stage.Do(s.Stage, host, tuple.Put.Call, in); got != c.want {
			t.Errorf("%d relations with %d nodes: got %q, want %q", c.relations, c.nodes, got, c.want)
		}
	}
}

func TestEvaluationReadsALimitedNumberOfTuples(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))
	s.Play(`root cluster.configure {"max_tuple_fan_out":1}`)
	s.Names["doc"] = doc

	follow := hop("parent", "viewer")
	follow.SubjectType = "dir"
	rules := tuple.PutInput{ObjectType: "doc", Rules: map[string][]tuple.Node{"viewer": {follow}}}
	testkit.Do(t, s.Callers["host"], tuple.Put.Call, rules)

	const object = `"object_type":"doc","object_id":"$doc"}`
	for i := 1; i <= 17; i++ {
		s.Names["box"] = string(thing("box", i))
		s.Play(`host tuple.create {"subject_type":"box","subject_id":"$box","relation":"parent",` + object)

		want := "allowed=false"
		if i > 16 {
			want = "evaluation-limit ~max_tuples"
		}
		s.Play(`host tuple.check {"subject_type":"usr","subject_id":"$zoe","relation":"viewer",` + object + " -> " + want)
	}
}

func TestGrantNeedsAnExistingSubject(t *testing.T) {
	t.Parallel()
	s := newTupleStore(t)

	s.Change(func(tx *op.Tx) {
		_, _, err := tuple.Grant(tx, tuple.Key{Subject: gone, Relation: "viewer", Object: s.note}, ann, "")
		testkit.ExpectCode(t, "a grant to an unknown user", err, fault.NotFound)
	})
}

func TestUnchangedTupleIsNotReverted(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`host tuple.create {"subject_type":"usr","subject_id":"$zoe","relation":"tester",` +
		`"object_type":"org","object_id":"$org"} tuple=id`)

	s.ExpectNothingToRevert("una", tuple.Entity, urn.ID(s.Names["tuple"]), s.Solo.Engine.Published())
}

func TestObjectOfTheApplicationCanHaveTheUUIDOfAnImport(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	imported := s.Script.NewImporter(urn.ID(s.Names["org"]), urn.ID(s.Names["una"])).Receive("", "note", 1, `{}`)
	s.Names["digits"] = strings.TrimPrefix(string(imported), "obj_")

	const create = `host tuple.create {"subject_type":"usr","subject_id":"$otto","relation":"viewer",` +
		`"object_id":"$digits",`
	s.Play(create + `"object_type":"obj"} -> not-found`)
	s.Play(create + `"object_type":"doc"}`)
}
