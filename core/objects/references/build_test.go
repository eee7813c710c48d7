package references_test

import (
	"testing"

	"github.com/weir-store/weir/core/objects/references"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
	"github.com/weir-store/weir/worker/runner"
)

// plan returns the next step of the only build, as a leader would that has not committed it yet.
func plan(t *testing.T, s *story.Store) references.BuildInput {
	t.Helper()
	in, err := runner.Plan(t.Context(), s.Solo.Gateway, func(v *op.View) (references.BuildInput, error) {
		b, _ := new(references.Turns).Next(v)
		return b.Plan(v)
	})
	if err != nil {
		t.Fatalf("Plan: %v", err)
	}

	return in
}

func TestChangesBetweenThePlanAndItsStep(t *testing.T) {
	t.Parallel()
	const (
		get      = `root contract.get {"type":"comment"} -> `
		building = get + "references.0.build.status=building\n"
		ready    = get + "references.0.build.status=ready references.0.build.examined=1\n"
		deletion = `una object.delete {"id":"$note"}`
		refusal  = deletion + " -> precondition-failed\n"
	)

	for name, test := range map[string]struct{ between, after string }{
		"another field": {`una object.patch {"id":"$comment","patch":{"text":"a"}}`, ready + refusal},
		"another owner": {`una object.transfer {"id":"$comment","owner_id":"$zoe"}`, ready + deletion},
		"a removed value": {
			`una object.patch {"id":"$comment","patch":{"on":null}}`, building + "link\n" + ready + deletion,
		},
		"an added value": {
			`una object.patch {"id":"$comment","patch":{"on":["$note","$other"]}}`,
			ready + refusal + `una object.delete {"id":"$other"} -> precondition-failed`,
		},
		"a deleted referrer": {
			`una object.delete {"id":"$comment"}`, `una object.restore {"id":"$comment"}` + "\n" + refusal,
		},
		"another leader": {"link", ready + refusal},
		"another build": {
			`root contract.archive {"type":"comment"}
			una object.patch {"id":"$comment","patch":{"on":null}}
			root contract.set {"type":"comment","schema":{}}`,
			building + "link\n" + ready + deletion,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := story.New(t, testkit.NewSealed(t))
			s.Play(`una object.create {"type":"note","data":{}} note=id
				una object.create {"type":"note","data":{}} other=id
				una object.create {"type":"comment","data":{"on":"$note"}} comment=id
				root contract.set {"type":"comment","schema":{},"references":[` +
				`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}`)

			step := plan(t, s)
			s.Play(test.between)
			testkit.Do(t, s.Solo.Gateway.System(), references.BuildStep.Call, step)

			s.Play(test.after)
			s.Comply()
		})
	}
}

func TestOneUserCannotStallTheBuildOfTheCluster(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))
	s.Play(`una object.create {"type":"note","data":{}} note=id
		una object.create {"type":"comment","data":{"on":"$note"}} busy=id
		una object.create {"type":"comment","data":{}} other=id
		una rule.create {"name":"r","rule_type":"access","effect":"deny",` +
		`"conditions":{"action":"read"},"object_id":"$other"} rule=id
		una rule.bind {"id":"$rule","target_type":"object","target_id":"$other"}
		root contract.set {"type":"comment","schema":{},"references":[` +
		`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}`)

	for range 101 {
		step := plan(t, s)
		s.Play(`una object.patch {"id":"$busy","patch":{"text":"a"}}
			una object.patch {"id":"$other","patch":{"on":"$note"}}
			una object.patch {"id":"$other","patch":{"on":null}}
			root contract.get {"type":"comment"} -> references.0.build.status=building`)
		testkit.Do(t, s.Solo.Gateway.System(), references.BuildStep.Call, step)
	}

	s.Play(`root contract.get {"type":"comment"} -> references.0.build.status=ready references.0.build.dangling=1`)
}
