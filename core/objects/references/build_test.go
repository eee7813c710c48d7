package references_test

import (
	"fmt"
	"strings"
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
		"another field":   {`una object.patch {"id":"$comment","patch":{"text":"a"}}`, ready + refusal},
		"another owner":   {`una object.transfer {"id":"$comment","owner_id":"$zoe"}`, ready + deletion},
		"a removed value": {`una object.patch {"id":"$comment","patch":{"on":null}}`, ready + deletion},
		"a value that returns": {
			`una object.patch {"id":"$comment","patch":{"on":null}}
			una object.patch {"id":"$comment","patch":{"on":"$note"}}`,
			ready + refusal,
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
			s.Play(`root principal.permit {"id":"root","permission":"data.read"}
				una object.create {"type":"note","data":{}} note=id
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

func TestNoWriterCanStallABuild(t *testing.T) {
	t.Parallel()
	for _, manager := range []string{"root", "una@org"} {
		t.Run(manager, func(t *testing.T) {
			t.Parallel()
			s := story.New(t, testkit.NewSealed(t))
			s.Play(`una@org object.create {"type":"note","data":{},"scope_id":"$org"} kept=id
				una@org object.create {"type":"note","data":{},"scope_id":"$org"} removed=id
				otto@org object.create {"type":"comment","data":{"on":["$kept","$removed"]}} comment=id
				` + manager + ` contract.set {"type":"comment","schema":{},"references":[` +
				`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}`)

			step := plan(t, s)
			s.Play(`otto object.patch {"id":"$comment","patch":{"on":["$kept"]}}
				otto object.patch {"id":"$comment","patch":{"text":"a"}}
				otto tuple.create {"subject_type":"usr","object_type":"obj","subject_id":"$una",` +
				`"relation":"viewer","object_id":"$comment"}`)
			testkit.Do(t, s.Solo.Gateway.System(), references.BuildStep.Call, step)

			s.Play(manager + ` contract.get {"type":"comment"} -> references.0.build.status=ready
				una object.delete {"id":"$kept"} -> precondition-failed
				una object.delete {"id":"$removed"}`)
			s.Comply()
		})
	}
}

func TestPlanReadsAVersionOnceForAllValues(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))
	var targets []string
	for range 20 {
		s.Play(`una object.create {"type":"note","data":{}} note=id`)
		targets = append(targets, `"`+s.Names["note"]+`"`)
	}

	const comments = 3
	for range comments {
		s.Play(`una object.create {"type":"comment","data":{"text":"` + strings.Repeat("a", 200<<10) + `"}} comment=id
			una object.patch {"id":"$comment","patch":{"on":[` + strings.Join(targets, ",") + `]}}`)
	}

	// The values of a suspended owner are looked up in the history.
	s.Play(`root principal.suspend {"id":"$una"}
		root contract.set {"type":"comment","schema":{},"references":[` +
		`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}`)

	if step := plan(t, s); len(step.Items) < 2 {
		t.Errorf("the work of a step suffices for %d of %d objects, want at least 2", len(step.Items), comments)
	}
}

func TestStepFromBeforeARenameChangesNothing(t *testing.T) {
	t.Parallel()
	s := story.New(t, testkit.New(t))
	s.Play(`una@org object.create {"type":"note","data":{}} note=id
		una@org object.create {"type":"comment","data":{"about":"$note"}}
		una@org contract.set {"type":"comment","schema":{},"references":[` +
		`{"path":"data.on","type":"note","on_delete":"restrict","existing":true}]}`)

	outdated := plan(t, s)
	s.Play(`root contract.set {"type":"comment","schema":{},"renamed":{"data.on":"data.about"}}`)
	for _, step := range []references.BuildInput{outdated, plan(t, s), outdated} {
		testkit.Do(t, s.Solo.Gateway.System(), references.BuildStep.Call, step)
		s.Play(`una@org contract.get {"type":"comment"} -> references.0.build.status=building`)
	}

	s.Play(`link
		una object.delete {"id":"$note"} -> precondition-failed`)
}

func TestRenameRestartsTheBuildsOfManyOrganizations(t *testing.T) {
	t.Parallel()
	var declared []string
	for i := range 16 {
		declared = append(declared, fmt.Sprintf(`{"path":"data.on.n%d","type":"note","existing":true}`, i))
	}

	const orgs = 7 // their builds do not fit into one step
	s := story.New(t, testkit.New(t))
	for i := range orgs {
		s.Play(fmt.Sprintf(`una org.create {"name":"o%d"} o%[1]d=org.id
			una@o%[1]d object.create {"type":"comment","data":{"about":{"n9":"none"}}}
			una@o%[1]d contract.set {"type":"comment","schema":{},"references":[%s]}`, i, strings.Join(declared, ",")))
	}

	s.Play(`link
		root contract.set {"type":"comment","schema":{},"renamed":{"data.on":"data.about"}}
		link`)
	for i := range orgs {
		s.Play(fmt.Sprintf(`una@o%d contract.get {"type":"comment"} -> references.9.build.dangling=1 !~building`, i))
	}

	s.Comply()
}

func TestChangesBetweenThePlanAndTheStepOfAnInherit(t *testing.T) {
	t.Parallel()
	const (
		reads  = `zoe object.get {"id":"$comment"}`
		denied = reads + " -> not-found"
	)

	for name, test := range map[string]struct{ between, after string }{
		"another field":      {`pat object.patch {"id":"$comment","patch":{"text":"a"}}`, reads},
		"a removed value":    {`pat object.patch {"id":"$comment","patch":{"on":null}}`, denied},
		"a deleted referrer": {`pat object.delete {"id":"$comment"}`, `pat object.restore {"id":"$comment"}` + "\n" + reads},
		"a value that a write would refuse": {
			`pat rollback.create {"target":"$comment","at":"$planted"}`, denied,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			// pat could read one post when setting the reference, and can read neither now.
			s := story.New(t, testkit.NewSealed(t))
			s.Play(`root principal.permit {"id":"root","permission":"data.read"}
				zoe scope.create {"name":"team"} team=id
				zoe scope.add_member {"id":"$team","principal_id":"$pat","role":"viewer"}
				zoe object.create {"type":"post","data":{}} private=id
				zoe object.create {"type":"post","data":{},"scope_id":"$team"} post=id
				pat@none object.create {"type":"comment","data":{"on":"$private"}} comment=id planted=@
				pat object.patch {"id":"$comment","patch":{"on":"$post"}}
				zoe scope.remove_member {"id":"$team","principal_id":"$pat"}
				root contract.set {"type":"comment","schema":{},"references":[` +
				`{"path":"data.on","type":"post","inherit":true}]}`)

			step := plan(t, s)
			s.Play(test.between)
			testkit.Do(t, s.Solo.Gateway.System(), references.BuildStep.Call, step)

			s.Play(test.after)
			s.Comply()
		})
	}
}
