package temporal_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/cascade"
)

// The users of the model. All are admins of the scope that has the objects, except the editor.
const (
	modelOwner  urn.ID = "ann" // creates and deletes the objects
	modelAdmin  urn.ID = "bob"
	modelMasked urn.ID = "cy"  // cannot see hiddenField
	modelEditor urn.ID = "eve" // cannot see hiddenField
	modelMerger urn.ID = "dee" // only works with branches
)

const modelTurns = 60

// Random writes and undos of several users have the same results in the store as in the reference implementation.
func TestUndoByFieldEqualsTheModel(t *testing.T) {
	t.Parallel()

	for seed := range uint64(size.Of(12, 400)) {
		t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Parallel()

			m := newModel(t, seed)
			if err := m.play(); err != nil {
				t.Fatalf("%v\nafter these calls:\n%s", err, strings.Join(m.calls, "\n"))
			}

			m.Verify()
		})
	}
}

// The comparison detects a store that undoes in another way.
func TestTheModelDetectsWrongUndos(t *testing.T) {
	t.Parallel()

	for name, distort := range map[string]func(in *temporal.CreateInput){
		"commands are split":    func(in *temporal.CreateInput) { in.Split = true },
		"later work is lost":    func(in *temporal.CreateInput) { in.Mode = temporal.Overwrite },
		"conflicts are ignored": func(in *temporal.CreateInput) { in.Partial = true },
		"until is ignored":      func(in *temporal.CreateInput) { in.Until = 0 },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			for seed := range uint64(100) {
				m := newModel(t, seed)
				m.distort = distort
				if err := m.play(); err != nil {
					t.Logf("seed %d: %v", seed, err)
					return
				}
			}

			t.Error("no seed shows a difference, want one")
		})
	}
}

// undoModel makes the same calls in a store and in the reference.
type undoModel struct {
	*testkit.Solo
	t      *testing.T
	random *rand.Rand
	ref    reference
	users  map[urn.ID]op.Runner
	scope  urn.ID
	// ids has the objects in the order of their creation.
	ids      []urn.ID
	requests []*modelRequest
	// calls describes all calls so far, for the report of a difference.
	calls []string
	// distort changes the input of each undo in the store only.
	distort func(in *temporal.CreateInput)
}

// modelRequest is a request with one or more commands.
type modelRequest struct {
	id    string
	actor urn.ID
	// since and until enclose its commands, and no others.
	since, until state.Time
	// undo is its input if it is an undo.
	undo temporal.CreateInput
}

// newModel returns a model with a few objects. Its store is sealed if the seed is odd.
func newModel(t *testing.T, seed uint64) *undoModel {
	t.Helper()

	m := &undoModel{
		Solo: [...]func(testing.TB, ...*op.Set) *testkit.Solo{testkit.New, testkit.NewSealed}[seed%2](t), t: t,
		random: rand.New(rand.NewPCG(seed, 0)),
		ref:    newReference(),
		users:  map[urn.ID]op.Runner{}, distort: func(*temporal.CreateInput) {},
	}

	m.users[modelOwner] = m.User(modelOwner)
	m.scope = testkit.Do(t, m.users[modelOwner], tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	for _, id := range []urn.ID{modelAdmin, modelMasked, modelEditor, modelMerger} {
		role := tenancy.Admin
		if id == modelEditor {
			role = tenancy.Editor
		}

		m.users[id] = m.User(id)
		testkit.Do(t, m.users[modelOwner], tenancy.Add.Call, tenancy.AddInput{ID: m.scope, PrincipalID: id, Role: role})
		if isMasked(id) {
			testkit.Hide(t, m.Admin(), id, `{"`+hiddenField+`":{"strategy":"omit"}}`)
		}
	}

	m.Call(m.Admin(), "contract.set",
		`{"type":"comment","schema":{},"references":[{"path":"data.ticket","type":"ticket","on_delete":"cascade"}]}`)
	for range 3 {
		m.create()
	}

	return m
}

func isMasked(id urn.ID) bool { return id == modelMasked || id == modelEditor }

// play makes random requests, and returns the first difference.
func (m *undoModel) play() error {
	for range modelTurns {
		var err error
		switch n := m.random.IntN(20); {
		case n < 1 || len(m.live()) < 2:
			m.create()
		case n < 2:
			m.delete()
		case n < 3:
			m.merge()
		case n < 13:
			m.write()
		default:
			err = m.undo()
		}

		if err == nil {
			err = m.compare()
		}

		if err != nil {
			return err
		}
	}

	return nil
}

// begin starts a request, and returns its runner.
func (m *undoModel) begin(actor urn.ID) (*modelRequest, op.Runner) {
	m.Clock.Advance(time.Second)
	r := &modelRequest{id: fmt.Sprint("r", len(m.requests)), actor: actor}
	r.since = state.Time(m.Clock.Now().UnixMicro())
	r.until = r.since + state.Time(time.Second.Microseconds()/2)
	m.requests = append(m.requests, r)
	m.ref.actors[r.id] = actor

	return r, modelRunner{m: m, actor: actor, request: r.id}
}

// modelRunner makes and describes the calls of a request, and then completes their cascades.
type modelRunner struct {
	m             *undoModel
	actor, branch urn.ID
	request       string
}

func (r modelRunner) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	c := *call
	c.RequestID = r.request
	c.Trace.EnvironmentID = r.branch
	reply, err := r.m.users[r.actor].Run(ctx, &c)

	text := fmt.Sprintf("%s %s %s %s", r.request, r.actor, c.Op, c.Input)
	for _, item := range c.Items {
		text += fmt.Sprintf("\n\t%s %s", item.Op, item.Input)
	}

	r.m.calls = append(r.m.calls, r.m.short(text))
	for tenant := r.m.cascadeStep(""); tenant != ""; {
		tenant = r.m.cascadeStep(tenant)
	}

	return reply, err
}

func (m *undoModel) cascadeStep(after urn.ID) urn.ID {
	tenant, err := cascade.Step(m.t.Context(), m.Gateway, after)
	if err != nil {
		m.t.Fatal(err)
	}

	return tenant
}

// short replaces the IDs of objects by their numbers.
func (m *undoModel) short(text string) string {
	for i, id := range m.ids {
		text = strings.ReplaceAll(text, string(id), fmt.Sprint("o", i))
	}

	return text
}

func (m *undoModel) live() []urn.ID {
	return slices.DeleteFunc(slices.Clone(m.ids), func(id urn.ID) bool { return !m.ref.objects[id].isLive })
}

// compare returns an error unless the store and the reference have equal objects.
func (m *undoModel) compare() error {
	for _, id := range m.ids {
		o := testkit.Do(m.t, m.users[modelOwner], objects.Get.Call, objects.GetInput{ID: id, Include: "tombstoned"})
		want := m.ref.objects[id]
		if isLive := o.Lifecycle != objects.Tombstoned; isLive != want.isLive {
			return fmt.Errorf("%s is live: %t, want %t", m.short(string(id)), isLive, want.isLive)
		}

		var data map[string]any
		if err := json.Unmarshal(o.Data, &data); err != nil {
			return err
		}

		if got, wanted := encode(data), encode(nested(want.data)); string(got) != string(wanted) {
			return errors.New(m.short(fmt.Sprintf("%s has %s, want %s", id, got, wanted)))
		}
	}

	return nil
}

// nested converts values by path to a JSON object.
func nested(values map[string]any) map[string]any {
	data := maps.Clone(values)
	inner := map[string]any{}
	for path, value := range values {
		if name, ok := strings.CutPrefix(path, "meta."); ok {
			delete(data, path)
			inner[name] = value
			data["meta"] = inner
		}
	}

	return data
}

func encode(value any) op.JSON {
	text, err := json.Marshal(value)
	if err != nil {
		panic(err)
	}

	return text
}

func pick[T any](m *undoModel, items ...T) T { return items[m.random.IntN(len(items))] }
