package model_test

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/model"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

var modelPart = regexp.MustCompile("(?s)cat >>? model.yaml <<'END'\n(.*?\n)END\n")

// TestCommonPermissions applies the model of the guide "Common permissions", and tries to get around each recipe.
func TestCommonPermissions(t *testing.T) {
	t.Parallel()

	guide, err := os.ReadFile("../../docs/tasks/access/permissions.md")
	if err != nil {
		t.Fatal(err)
	}

	var text strings.Builder
	for _, part := range modelPart.FindAllStringSubmatch(string(guide), -1) {
		text.WriteString(part[1])
	}
	recipes := load(t, text.String())

	story.Run(t, "testdata/permissions.txt", func(t *testing.T, solo *testkit.Solo) *story.Store {
		s := story.New(t, solo)
		s.Play(`root principal.permit {"id":"root","permission":"data.read"}
			root principal.permit {"id":"root","permission":"data.write"}`)

		plan, err := recipes.Diff(t.Context(), building{s}, plain)
		if err == nil {
			err = plan.Apply(t.Context(), model.Run{Runner: building{s}})
		}
		if err != nil {
			t.Fatalf("apply the model of the guide: %v", err)
		}

		s.Names["none"] = string(op.Personal)
		s.Callers["visitor"] = solo.As("")
		s.Callers["tries"] = story.Func(func(call *op.Call) any { return tryAllWays(t, s, call) })

		return s
	})
}

// building is the administrator of a store without a leader. It finishes the builds before each call.
type building struct{ store *story.Store }

func (b building) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	b.store.Play("link")

	return b.store.Callers["root"].Run(ctx, call)
}

// attempt makes one change in all ways, and collects the outcomes.
type attempt struct {
	t     *testing.T
	store *story.Store
	user  string
	org   urn.ID
	// outcomes has the codes of the refusals, and the names of the ways that have succeeded.
	outcomes map[string]bool
}

// tryAllWays answers the line "tries USER INPUT", with an input of object.create, object.patch or object.delete.
func tryAllWays(t *testing.T, s *story.Store, call *op.Call) any {
	t.Helper()

	var in struct {
		ID, Type    string
		Data, Patch object
	}
	decoder := json.NewDecoder(strings.NewReader(string(call.Input)))
	decoder.UseNumber()
	if err := decoder.Decode(&in); err != nil {
		t.Fatal(err)
	}

	a := attempt{t, s, call.Op, call.Trace.OrgID, map[string]bool{}}
	switch {
	case in.ID == "":
		a.create(object{"type": in.Type, "data": in.Data})
	case in.Patch == nil:
		a.everyCaller("object.delete", object{"id": in.ID})
	default:
		a.update(in.ID, in.Patch)
	}

	return object{"got": strings.Join(slices.Sorted(maps.Keys(a.outcomes)), ",")}
}

func (a attempt) create(in object) {
	a.everyCaller("object.create", in)
	a.note("create_many", a.try(a.user, "", "object.create_many", object{"items": []any{in}}))
	a.importItem(in)

	workspace := a.must(a.user, "environment.create", object{"name": "workspace"})["id"]
	homed := maps.Clone(in)
	homed["environment_id"] = workspace

	r := a.try(a.user, "", "object.create", homed)
	if r.err == nil {
		r = a.try(a.user, "", "environment.promote", object{"id": workspace, "object_ids": []any{r.out["id"]}})
	}
	a.note("promotion", r)
}

func (a attempt) update(id string, patch object) {
	stored := a.must("root", "object.get", object{"id": id, "all_data": true})
	data := stored["data"].(object)
	maps.Copy(data, patch)
	maps.DeleteFunc(data, func(_ string, value any) bool { return value == nil })

	a.everyCaller("object.patch", object{"id": id, "patch": patch})
	a.note("update", a.try(a.user, "", "object.update", object{"id": id, "data": data}))
	a.note("modify", a.try(a.user, "", "object.modify", object{"id": id, "set": patch}))
	a.importItem(object{"id": id, "type": stored["type"], "data": data})
}

// everyCaller makes a call in a branch that the user then merges, directly, in a batch, and by an agent.
func (a attempt) everyCaller(operation string, in object) {
	branch := a.must(a.user, "environment.create", object{"name": "branch", "branch": true})["id"].(string)
	r := a.try(a.user, branch, operation, in)
	if r.err == nil {
		draft := a.must(a.user, "environment.diff", object{"id": branch})["items"].([]any)[0].(object)
		item := object{"id": draft["id"], "state": draft["state"]}
		r = a.try(a.user, "", "environment.merge", object{"id": branch, "items": []any{item}})
	}
	a.note("merge", r)

	a.note(operation, a.try(a.user, "", operation, in))
	a.note("batch", a.try(a.user, "", op.Batch, object{"items": []any{object{"op": operation, "input": in}}}))

	agent := a.must(a.user, "agent.create", object{"name": "agent", "scopes": []string{"*.*"}})
	a.store.Callers["agent"] = a.store.Solo.As(agent["token"].(string))
	a.note("agent", a.try("agent", "", operation, in))
}

func (a attempt) importItem(item object) {
	r := a.try(a.user, "", "object.import", object{"items": []any{item}})
	if r.err == nil {
		if problem, failed := r.out["items"].([]any)[0].(object)["error"].(object); failed {
			r.err = fault.New(fault.Code(fmt.Sprint(problem["code"])), "%v", problem["detail"])
		}
	}

	a.note("import", r)
}

type result struct {
	out object
	err error
}

func (a attempt) note(way string, r result) {
	if r.err != nil {
		a.t.Logf("%s by %s: %v", way, a.user, r.err)
		way = string(testkit.CodeOf(a.t, r.err))
	}

	a.outcomes[way] = true
}

func (a attempt) try(caller, branch, operation string, in object) (r result) {
	input, err := json.Marshal(in)
	if err != nil {
		a.t.Fatal(err)
	}

	call := op.Call{Op: operation, Input: input, Trace: op.Trace{EnvironmentID: urn.ID(branch)}}
	if caller != "root" {
		call.Trace.OrgID = a.org
	}

	reply, err := a.store.Do(caller, call)
	r.err = err
	if err == nil && len(reply.Output) > 0 {
		r.err = json.Unmarshal(reply.Output, &r.out)
	}

	return r
}

func (a attempt) must(caller, operation string, in object) object {
	r := a.try(caller, "", operation, in)
	if r.err != nil {
		a.t.Fatalf("%s by %s: %v", operation, caller, r.err)
	}

	return r.out
}
