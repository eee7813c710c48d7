package catalog_test

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

func TestSettings(t *testing.T) { runStories(t, "testdata/settings.txt") }

// TestOnlyMembersSeeValuesOfSettings asks for a value by all ways that show settings, their history or their events.
func TestOnlyMembersSeeValuesOfSettings(t *testing.T) {
	t.Parallel()
	p := seeded(t, `alice scope.create {"name":"child","parent_id":"$team"} child=id
		alice scope.add_member {"id":"$child","principal_id":"zoe","role":"guest"}
		alice scope.add_member {"id":"$child","principal_id":"$una","role":"viewer"}
		alice setting.set {"id":"$child","key":"a","value":"planted first"} set=id`)
	p.names["first"] = fmt.Sprint(p.Published())
	p.script(`alice setting.set {"id":"$child","key":"a","value":"planted second"}`)
	for _, c := range []struct {
		call, at string
		// member is the text that a member receives.
		member string
	}{
		{`setting.get {"id":"$child","key":"a"}`, "", "planted second"},
		{`setting.get {"id":"$child","key":"a"}`, "first", "planted first"},
		{`setting.list {"id":"$child"}`, "first", "planted first"},
		{`temporal.history {"entity":"setting","id":"$set"}`, "", "planted first"},
		{`temporal.reconstruct {"entity":"setting","id":"$set"}`, "first", "planted first"},
		{`temporal.reconstruct_many {"targets":[{"entity":"setting","id":"$set"}]}`, "", "planted second"},
		{`temporal.history_at {"entity":"setting","id":"$set","times":["$first"]}`, "", "planted first"},
		{`rollback.create {"entity":"setting","target":"$set","at":"$first","dry_run":true}`, "", "roll"},
		{`rollback.create {"actor_id":"alice","since":"2020-01-01T00:00:00Z","dry_run":true}`, "", "roll"},
		{`event.list {"target_id":"$set"}`, "", "setting.updated"},
		{`audit.entries {"limit":200}`, "", "items"},
	} {
		for _, as := range []string{"una", "root", "bob", "zoe", "otto"} { // a viewer; an auditor, a reader from above, a guest, a stranger
			x := parse(as + " " + c.call)
			reply, err := p.runner(as).Run(t.Context(), &op.Call{Op: x.op, Input: op.JSON(p.expand(x.input)), At: p.names[c.at]})
			var got []byte
			if f, ok := fault.Of(err); ok {
				got, _ = f.MarshalJSON()
			} else {
				got = reply.Output
			}
			shows := as == "una" && strings.HasPrefix(c.member, "planted")
			if bytes.Contains(got, []byte("planted")) != shows || as == "una" && !bytes.Contains(got, []byte(c.member)) {
				t.Errorf("%s %s: %s", as, c.call, got)
			}
		}
	}
}

func TestSettingsAreScannedAndCharged(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	_, token := s.Register("ann@example.com")
	ann := s.As(token)
	scope := testkit.Call(t, ann, op.Call{Op: "scope.create"}, map[string]any{"name": "shop"})["id"]
	in := func(value any) map[string]any { return map[string]any{"id": scope, "key": "a", "value": value} }
	testkit.Refused(t, fault.SecretLeakDetected, ann, "setting.set", in([]string{s.Root}))
	testkit.Call(t, s.Admin(), op.Call{Op: "cluster.configure"}, map[string]any{"max_write_bytes_per_hour": 40_000})
	testkit.Call(t, ann, op.Call{Op: "setting.set"}, in(strings.Repeat("x", 16_000)))
	testkit.Refused(t, fault.RateLimited, ann, "setting.set", in(1))
	testkit.Call(t, ann, op.Call{Op: "setting.delete"}, map[string]any{"id": scope, "key": "a"})
}
