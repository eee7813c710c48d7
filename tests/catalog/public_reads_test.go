package catalog_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

func TestPublicReaders(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/public_reads.txt", func(t *testing.T, s *testkit.Solo) *story.Store { return story.New(t, s) })
}

// No command reports a public object as missing, if that is the only record of others in its input.
func TestRefusalsOfPublicObjectsGiveTheReason(t *testing.T) {
	t.Parallel()

	w := publicTenant(t, func(p *scenarioStore) op.Runner { return p.runner("otto") })
	w.foreign = map[string]string{"obj": w.foreign["obj"]}
	w.script(`otto scope.create {"name":"own"} scp=id
otto pipeline.create {"name":"own","scope_id":"$scp","stages":[{"name":"draft"},{"name":"review"}]} pip=id
otto rule.create {"name":"r","rule_type":"access","effect":"deny","conditions":{"action":"delete"},"scope_id":"$scp"} rul=id`)
	for _, prefix := range []string{"scp", "pip", "rul"} {
		w.own[prefix] = w.names[prefix]
	}

	explained := 0
	for _, o := range w.Catalog.Operations() {
		if o.Kind != op.KindCommand || w.exempt(o) || o.Noun == "offer" { // there, the ID names an offer
			continue
		}

		for _, in := range w.inputs(o) {
			got := w.call(o, in, "")
			if strings.Contains(got, onlyPublic) {
				explained++
				continue
			}

			namesRequest := strings.Contains(in, `"request_id"`)
			if strings.Contains(got, `"code":"not-found"`) && w.namesOnlyKnown(in) && !namesRequest {
				t.Errorf("%s %s = %s, want the reason", o.Name, in, got)
			}
		}
	}

	if explained < 15 {
		t.Errorf("%d refusals give the reason, want at least 15", explained)
	}
}

// namesOnlyKnown reports whether each ID in an input is of the caller, or is the foreign object.
func (w *isolation) namesOnlyKnown(in string) bool {
	for _, id := range prefixedID.FindAllString(in, -1) {
		if id != w.own[id[:3]] && id != w.foreign[id[:3]] {
			return false
		}
	}

	return true
}

// published returns a store at a feature level, with an object that all users read.
func published(t *testing.T, level uint64) (*testkit.Solo, string) {
	t.Helper()

	s := testkit.At(t, level)
	blog := s.Call(s.Admin(), "scope.create", `{"name":"blog"}`)["id"]
	s.Call(s.Admin(), "scope.update", `{"id":%q,"public":{"read":"users"}}`, blog)

	return s, s.Call(s.Admin(), "object.create", `{"type":"post","data":{},"scope_id":%q}`, blog)["id"].(string)
}

func TestPublicObjectsAreNotFoundAtEarlierLevels(t *testing.T) {
	t.Parallel()

	s, post := published(t, feature.PublicRefusals.Level()-1)
	_, err := s.User("zoe").Run(t.Context(), &op.Call{Op: "object.delete", Input: op.JSON(`{"id":"` + post + `"}`)})
	testkit.ExpectCode(t, "object.delete", err, fault.NotFound)

	if strings.Contains(err.Error(), onlyPublic) {
		t.Errorf("object.delete: %v, want the detail of a missing object", err)
	}
}

func TestStreamsFollowAPublicObject(t *testing.T) {
	t.Parallel()

	s, post := published(t, feature.PublicRefusals.Level())
	f := &follower{t: t, as: s.User("zoe"), filter: events.Filter{TargetID: urn.ID(post), Since: 1}}
	f.until(nil)

	s.Call(s.Admin(), "object.patch", `{"id":%q,"patch":{"n":1}}`, post)
	if got := f.until(post); len(got) != 1 || !strings.HasPrefix(got[0], "object.updated") {
		t.Errorf("the stream has %v, want only the update after its opening", got)
	}
}
