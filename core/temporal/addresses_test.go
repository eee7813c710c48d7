package temporal_test

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	localPart  = "sam.private"
	samAddress = localPart + "@example.org"
)

// trailWith returns the entries and the bodies of entries that contain a text.
func trailWith(t *testing.T, s *testkit.Solo, text string) (found []string) {
	t.Helper()
	err := s.Look(func(v state.View) error {
		audit.Each(v, 1, audit.Size(v), func(sequence uint64, entry []byte) {
			parts := [][]byte{entry}
			if b, ok := reads.Find(v, sequence); ok {
				parts = append(parts, b.Body)
			}
			if b, ok := audit.BodyOf(v, sequence); ok {
				parts = append(parts, b.Text)
			}
			if whole := bytes.Join(parts, nil); bytes.Contains(whole, []byte(text)) {
				found = append(found, string(whole))
			}
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

func itemsOf(page map[string]any) []any { return page["items"].([]any) }

func TestTrailHasNoAddressFromAnyInput(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	callers := []op.Runner{s.User("ann"), s.Admin()}
	catalog := core.NewCatalog()
	for _, o := range catalog.Operations() {
		example, err := op.Marshal(o.Example)
		if err != nil {
			t.Fatal(err)
		}
		var input map[string]any
		if err := json.Unmarshal(example, &input); err != nil {
			t.Fatal(err)
		}
		// The first two would make the address the ID of a principal, and the others end the test's access.
		if slices.Contains([]string{"principal.create", "user.create", "cluster.configure", "cluster.pause"}, o.Name) || o.Feed != nil {
			continue
		}
		for _, field := range o.Input.Fields {
			member := field.Name
			if field.Form != op.FormString {
				continue
			}
			for _, text := range []string{samAddress, localPart + "%40example.org"} {
				planted := maps.Clone(input)
				planted[member] = text
				encoded, err := json.Marshal(planted)
				if err != nil {
					t.Fatal(err)
				}
				for _, as := range callers {
					call := &op.Call{Op: o.Name, Input: encoded, RequestID: text, Trace: op.Trace{Client: text}}
					if _, err := as.Run(t.Context(), call); fault.Is(err, fault.Internal) {
						t.Errorf("%s with %s: %v", o.Name, encoded, err)
					}
				}
			}
		}
	}
	s.Configure(func(*gateway.Config) {}) // commits the denials and reads that wait
	if n := len(trailWith(t, s, "hmac-sha256:id:")); n < 100 {
		t.Errorf("only %d entries have a pseudonym", n)
	}
	for _, entry := range trailWith(t, s, localPart) {
		t.Errorf("the trail has the address: %s", entry)
	}
}

func TestRequestIDWithAnAddressIsFoundAndUndone(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.At(t, 11))
	before, after, other := c.note(c.ann), c.note(c.ann), c.note(c.ann)
	c.edit(c.ann, samAddress, before, 1)
	c.System(system.RaiseLevel.Operation, system.RaiseLevelInput{Level: 12})
	c.edit(c.ann, samAddress, after, 1)
	c.edit(c.ann, "other@example.org", other, 1)

	testkit.EqualText(t, len(itemsOf(c.Call(c.ann, "audit.entries", `{"request_id":%q}`, samAddress))), 2)
	for range 2 { // a repeat does not undo the rollback
		c.Call(within{c.ann, "zqplant@example.com"}, "rollback.create", `{"request_id":%q,"reason":%[1]q}`, samAddress)
		c.expect(before, 0)
		c.expect(after, 0)
		c.expect(other, 1)
	}
	testkit.EqualText(t, len(trailWith(t, c.Solo, localPart)), 1)

	// weir undo takes the ID from the newest entry.
	newest := itemsOf(c.Call(c.ann, "audit.entries", `{"target_id":%q,"changes":true,"order":"-sequence"}`, other))[0].(map[string]any)
	c.Call(c.ann, "rollback.create", `{"request_id":%q}`, newest["request_id"])
	c.expect(other, 0)
	c.Verify()
}

func TestEditorCannotSplitARequestWithAnAddress(t *testing.T) {
	t.Parallel()
	c := newColleagues(t, testkit.New(t))
	a, b := c.note(c.ann), c.note(c.ann)
	c.edit(c.bob, samAddress, a, 1)
	c.edit(c.bob, samAddress, b, 1)
	c.Refused(fault.RollbackDenied, c.bob, "rollback.create", `{"entry_id":%q}`, c.newestEntry(a))
	c.Call(c.bob, "rollback.create", `{"request_id":%q}`, samAddress)
	c.expect(a, 0)
	c.expect(b, 0)
}

func TestNamesWithAnAtSignKeepWorking(t *testing.T) {
	t.Parallel()
	const name = "note@v2"
	p := setUp(t)
	note := p.Call(p.alice, "object.create", `{"type":%q,"data":{}}`, name)["id"]
	p.Call(p.Admin(), "read.set_policy", `{"type":%q,"mode":"strict"}`, name)
	policy := p.one(func() { p.Call(p.Admin(), "read.set_policy", `{"type":%q,"mode":"off"}`, name) })
	p.undo(p.Admin(), policy)
	p.Call(p.alice, "object.get", `{"id":%q}`, note)
	p.Call(p.alice, "object.list", `{}`)

	events := itemsOf(p.Call(p.alice, "event.list", `{"target_type":%q}`, name))
	testkit.EqualText(t, len(events), 1)
	testkit.EqualText(t, events[0].(map[string]any)["target_type"], name)
	testkit.EqualText(t, len(itemsOf(p.Call(p.alice, "audit.reads", `{"type":%q}`, name))), 2)
	testkit.EqualText(t, len(itemsOf(p.Call(p.Admin(), "audit.entries", `{"target_id":"type:%s"}`, name))), 3)
	testkit.EqualText(t, trailWith(t, p.Solo, name), "[]")
	p.Verify()
}

func TestTrailKeepsTheIDsOfPrincipals(t *testing.T) {
	t.Parallel()
	const id urn.ID = "kim@example.org"
	p := setUp(t)
	kim := p.User(id)
	scope := p.Call(p.alice, "scope.create", `{"name":"team"}`)["id"]
	p.Call(p.alice, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, scope, id)
	p.Call(kim, "object.create", `{"type":"note","data":{}}`)
	for _, member := range []string{"target_id", "actor_id", "metadata.principal_id"} {
		if len(trailWith(t, p.Solo, `"`+member+`":"`+string(id))) == 0 {
			t.Errorf("no entry has the ID as %s", member)
		}
	}
	if found := trailWith(t, p.Solo, "hmac-sha256:id:"); len(found) > 0 {
		t.Errorf("entries with pseudonyms:\n%s", strings.Join(found, "\n"))
	}
}
