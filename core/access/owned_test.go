package access_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	unaID  = "usr_01890a5d0c1e7000a0000000000000b1"
	ottoID = "usr_01890a5d0c1e7000a0000000000000b2"
	idaID  = "usr_01890a5d0c1e7000a0000000000000b3"
)

type reply map[string]any

func (r reply) id() string { return r["id"].(string) }

// inOrg is a runner whose calls name an organization.
type inOrg struct {
	op.Runner
	org string
}

func (r inOrg) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.Trace.OrgID = urn.ID(r.org)
	return r.Runner.Run(ctx, call)
}

// ownedWorld is an organization of una, in which otto is an administrator. ida owns another one.
type ownedWorld struct {
	*testkit.Solo
	t               *testing.T
	una, otto, ida  op.Runner
	org, membership string
}

func newOwnedWorld(t *testing.T, level uint64) *ownedWorld {
	t.Parallel()
	s := testkit.At(t, level)
	w := &ownedWorld{Solo: s, t: t, una: s.User(unaID), otto: s.User(ottoID), ida: s.User(idaID)}
	w.org = w.Call(w.una, "org.create", `{"name":"Acme"}`)["org"].(map[string]any)["id"].(string)
	w.Call(w.ida, "org.create", `{"name":"Other"}`)
	w.membership = w.Call(w.una, "org.add_member", `{"id":%q,"usr_id":%q,"role":"admin"}`, w.org, ottoID)["id"].(string)
	return w
}

func (w *ownedWorld) equal(got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

// list returns the IDs on all pages, which have one item each.
func (w *ownedWorld) list(as op.Runner, noun string, all bool) (ids []string) {
	w.t.Helper()
	for cursor := ""; ; {
		page := w.Call(as, noun+".list", `{"all":%t,"limit":1%s}`, all, cursor)
		for _, item := range page["items"].([]any) {
			ids = append(ids, reply(item.(map[string]any)).id())
		}
		if page["has_more"] != true {
			return ids
		}
		cursor = fmt.Sprintf(`,"cursor":%q`, page["next_cursor"])
	}
}

// ownedKind is a kind of records, with the commands that create one without a scope and that end it.
type ownedKind struct{ noun, create, input, end string }

var ownedKinds = []ownedKind{
	{"webhook", "create", `{"url":"https://app.example/hooks","headers":{"x-token":"sesame"}}`, "archive"},
	{"schedule", "create", `{"name":"report","interval_seconds":60,"job":{"queue":"q","name":"n","grant":["object.read"]}}`, "archive"},
	{"notification_rule", "create", `{"event_types":["object.*"],"recipients":{"principals":["` + ottoID + `"]}}`, "archive"},
	{"job", "enqueue", `{"queue":"q","name":"n"}`, "cancel"},
}

// create creates a record of otto.
func (w *ownedWorld) create(k ownedKind, org string) string {
	w.t.Helper()
	return w.Call(inOrg{w.otto, org}, k.noun+"."+k.create, "%s", k.input)["id"].(string)
}

func TestOwnershipCountsForMembers(t *testing.T) {
	t.Parallel()
	for _, k := range ownedKinds {
		for _, end := range []string{"membership.admin_remove", "membership.suspend"} {
			t.Run(k.noun+" after "+end, func(t *testing.T) {
				w := newOwnedWorld(t, state.Format)
				id, personal := w.create(k, w.org), w.create(k, "none")
				w.Call(w.una, end, `{"id":%q}`, w.membership)
				for _, verb := range []string{".get", "." + k.end} {
					w.Refused(fault.NotFound, w.otto, k.noun+verb, `{"id":%q}`, id)
					w.Refused(fault.NotFound, w.ida, k.noun+verb, `{"id":%q}`, id)
					w.Refused(fault.NotFound, w.una, k.noun+verb, `{"id":%q}`, personal)
				}
				if k.noun != "job" {
					w.Refused(fault.NotFound, w.otto, "temporal.history", `{"entity":%q,"id":%q}`, k.noun, id)
					w.Refused(fault.NotFound, w.otto, "rollback.create", `{"entity":%q,"target":%q,"at":"1"}`, k.noun, id)
					w.Call(w.una, "temporal.history", `{"entity":%q,"id":%q}`, k.noun, id)
				}
				w.equal(w.list(w.otto, k.noun, true), []string{personal})
				w.equal(len(w.list(w.una, k.noun, false))+len(w.list(w.ida, k.noun, true)), 0)
				w.equal(w.list(w.una, k.noun, true), []string{id})
				w.Call(w.una, k.noun+".get", `{"id":%q}`, id)
				w.Call(w.una, k.noun+"."+k.end, `{"id":%q}`, id)
				w.Verify()
			})
		}
	}
}

func TestRecordsOfEarlierLevels(t *testing.T) {
	t.Parallel()
	for _, k := range ownedKinds {
		t.Run(k.noun, func(t *testing.T) {
			w := newOwnedWorld(t, 10)
			w.create(k, "none")
			want := []string{w.create(k, w.org), w.create(k, w.org)}
			w.Refused(fault.NotFound, w.una, k.noun+"."+k.end, `{"id":%q}`, want[0])
			w.Call(w.una, "membership.suspend", `{"id":%q}`, w.membership)
			w.Call(w.otto, k.noun+".get", `{"id":%q}`, want[0])
			w.Call(w.una, "membership.reinstate", `{"id":%q}`, w.membership)
			for level := 11; level <= state.Format; level++ {
				w.Call(w.Admin(), system.RaiseLevel.Name, `{"level":%d}`, level)
			}
			w.create(k, "none")
			want = append(want, w.create(k, w.org))
			w.equal(w.list(w.una, k.noun, true), want)
			w.Verify()
		})
	}
}

func TestTransfer(t *testing.T) {
	t.Parallel()
	checks := map[string]func(w *ownedWorld, r reply){
		"webhook": func(w *ownedWorld, r reply) {
			w.equal([]any{r["status"], r["headers"], r["only_org"], len(r["secrets"].([]any))}, []any{"paused", nil, w.org, 1})
			w.equal(strings.HasPrefix(r["secret"].(string), "whsec_"), true)
		},
		"schedule": func(w *ownedWorld, r reply) {
			w.equal([]any{r["status"], r["job"].(map[string]any)["grant"]}, []any{"paused", nil})
			w.equal(w.Call(w.una, "schedule.trigger", `{"id":%q}`, r.id())["owner_id"], unaID)
		},
		"notification_rule": func(w *ownedWorld, r reply) { w.equal(r["recipients"], map[string]any{"principals": []string{unaID}}) },
	}
	for _, k := range ownedKinds[:3] {
		t.Run(k.noun, func(t *testing.T) {
			w, transfer := newOwnedWorld(t, state.Format), k.noun+".transfer"
			id, personal := w.create(k, w.org), w.create(k, "none")
			before := w.Published()
			w.Refused(fault.PreconditionFailed, w.otto, transfer, `{"id":%q}`, personal)
			w.Refused(fault.PermissionDenied, w.otto, transfer, `{"id":%q,"owner_id":%q}`, id, unaID)
			w.Refused(fault.NotFound, w.ida, transfer, `{"id":%q}`, id)
			w.Refused(fault.OrgMismatch, w.una, transfer, `{"id":%q,"owner_id":%q}`, id, idaID)
			offered := w.Call(w.una, "org.add_member", `{"id":%q,"usr_id":%q,"role":"member"}`, w.org, idaID)["id"].(string)
			w.Refused(fault.OrgMismatch, w.una, transfer, `{"id":%q,"owner_id":%q}`, id, idaID)

			taken := w.Call(w.una, transfer, `{"id":%q}`, id)
			w.equal(taken["owner_id"], unaID)
			checks[k.noun](w, taken)
			w.Refused(fault.NotFound, w.otto, k.noun+".get", `{"id":%q}`, id)
			w.Refused(fault.PreconditionFailed, w.una, transfer, `{"id":%q}`, id)
			w.Call(w.una, k.noun+".update", `{"id":%q,"name":"taken"}`, id)
			w.Refused(fault.PreconditionFailed, w.una, "rollback.create", `{"entity":%q,"target":%q,"at":"%d"}`, k.noun, id, before)
			w.Call(w.ida, "offer.accept", `{"id":%q}`, offered)
			w.Call(w.una, transfer, `{"id":%q,"owner_id":%q}`, id, idaID)
			w.equal(w.list(w.ida, k.noun, false), []string{id})
			w.Verify()
		})
	}
}

func TestSourceOfFormerMember(t *testing.T) {
	w := newOwnedWorld(t, state.Format)
	scope := w.Call(w.otto, "scope.create", `{"name":"team","parent_id":%q}`, w.org)["id"].(string)
	id := w.Call(w.otto, "inbox.create", `{"name":"github","scope_id":%q,"scheme":"hmac_sha256_hex","signature_header":"X-Signature","secret":"a shared secret"}`, scope)["id"].(string)
	const message = `{"id":%q,"body":"{}","headers":{"x-signature":"11ed4cbe363231beef4e05aa21f1bd5bd812c20be4585a2629984198809f4424"}}`
	w.Call(w.As(""), "inbox.receive", message, id)
	w.equal([]any{w.list(w.una, "inbox", false), w.list(w.una, "inbox", true)}, [][]string{nil, {id}})
	w.Call(w.una, "membership.suspend", `{"id":%q}`, w.membership)
	w.Refused(fault.NotFound, w.As(""), "inbox.receive", message, id)
	w.equal(w.Call(w.una, "inbox.transfer", `{"id":%q}`, id)["owner_id"], unaID)
	w.Refused(fault.Unauthenticated, w.As(""), "inbox.receive", message, id)
	w.Call(w.una, "inbox.update", `{"id":%q,"secret":"a shared secret"}`, id)
	w.Call(w.As(""), "inbox.receive", message, id)
}

func TestOwnersSeeNoResults(t *testing.T) {
	w := newOwnedWorld(t, state.Format)
	id := w.create(ownedKinds[3], w.org)
	w.equal(w.Call(w.una, "queue.reserve", `{"queue":"q"}`)["jobs"], nil)
	lease := w.Call(w.otto, "queue.reserve", `{"queue":"q"}`)["jobs"].([]any)[0].(map[string]any)["lease_token"]
	w.Call(w.otto, "job.ack", `{"id":%q,"lease_token":%q,"result":"private"}`, id, lease)
	w.equal([]any{w.Call(w.otto, "job.get", `{"id":%q}`, id)["result"], w.Call(w.una, "job.get", `{"id":%q}`, id)["result"]}, []any{"private", nil})
}

func TestLeftRecordsFreeTheLimit(t *testing.T) {
	t.Parallel()
	for _, k := range []ownedKind{ownedKinds[0], ownedKinds[2]} {
		t.Run(k.noun, func(t *testing.T) {
			w := newOwnedWorld(t, state.Format)
			for range 100 {
				w.create(k, w.org)
			}
			w.Refused(fault.LimitExceeded, w.otto, k.noun+".create", "%s", k.input)
			w.Call(w.una, "membership.admin_remove", `{"id":%q}`, w.membership)
			w.create(k, "none")
		})
	}
}

func TestSchedulesOfOfferedScopes(t *testing.T) {
	w := newOwnedWorld(t, state.Format)
	w.Call(w.una, "schedule.create", `{"name":"report","scope_id":%q,"interval_seconds":60,"job":{"queue":"q","name":"n"}}`, w.org)
	accepted := func(as op.Runner) int { return len(w.Call(as, "schedule.list", `{"accepted":true}`)["items"].([]any)) }
	w.equal([]int{len(w.list(w.otto, "schedule", false)), accepted(w.otto), accepted(inOrg{w.otto, w.org}), accepted(w.una)}, []int{1, 0, 1, 1})
}

func TestHistoryOfSecrets(t *testing.T) {
	w := newOwnedWorld(t, state.Format)
	id := w.Call(inOrg{w.otto, w.org}, "secret.create", `{"name":"db","value":"v"}`)["id"].(string)
	w.Call(w.otto, "temporal.history", `{"entity":"secret","id":%q}`, id)
	w.Call(w.una, "membership.admin_remove", `{"id":%q}`, w.membership)
	w.Refused(fault.NotFound, w.otto, "temporal.history", `{"entity":"secret","id":%q}`, id)
}
