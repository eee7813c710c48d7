package sync

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/weir-store/weir/cmd/weir/reconcile"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// sending is a side whose data lane runs step by step, against the listener of the other side.
type sending struct {
	*testkit.Side
	t      *testing.T
	lane   *dataLane
	files  *fileLane
	reader *trail
	// told has the requests with batches, the evidence and the exports of the trails so far.
	told string
}

func newSending(t *testing.T) *sending {
	t.Helper()
	a, _ := testkit.Sides(t)
	a.Connect(connector.TermsInput{Send: []string{"invoice"}})

	return sendingOf(t, a)
}

// sendingOf returns the sender of a connected side, as a new leader would start it.
func sendingOf(t *testing.T, a *testkit.Side) *sending {
	t.Helper()
	l := newLink(t.Context(), a.ID, &SenderConfig{Store: a.Store.Gateway, Keys: a.Keys}, newSignal())
	t.Cleanup(l.stop)

	l.queue.Store(newQueue(a.Flow().Out.Position))
	if _, err := l.open(t.Context(), func(*op.View, *call) error { return nil }); err != nil {
		t.Fatal(err)
	}

	l.client = clientOf(t, a) // instead of one for the announced endpoint; the link keeps it, because the peer does not change
	links := func() map[urn.ID]*link { return map[urn.ID]*link{a.ID: l} }

	return &sending{
		Side: a, t: t, lane: newDataLane(l, make(chan struct{}, 1)), files: newFileLane(l),
		reader: newTrail(links, func(state.View) {}),
	}
}

// step runs one step, and reports whether there may be more.
func (s *sending) step() bool {
	s.t.Helper()
	s.View(func(v *op.View) { s.reader.read(v) })
	if s.Flow().Out.InFlight != nil {
		s.told += wire.Encode(s.Batch())
	}
	s.lane.seen.Store(s.Other.Flow().Log.Size) // the heartbeats do not pass the link
	_, more, err := s.lane.step(s.t.Context())
	if err != nil {
		s.t.Fatal(err)
	}
	return more
}

// want runs the lane until it rests, and checks the copy of an object and the evidence on both sides.
func (s *sending) want(id urn.ID, data string) {
	s.t.Helper()
	for steps := 0; s.step(); steps++ {
		if steps == 30 {
			s.t.Fatal("the lane does not come to rest")
		}
	}
	b := s.Other
	b.Store.System(connector.Renew.Operation, b.Heartbeat())
	copied := b.Imports()[id]
	if string(copied.Data) != data || len(s.Differences()) > 0 || s.Flow().Out.Withdrawal != nil || s.Row().State != connector.Active || b.Row().State != connector.Active {
		s.t.Fatalf("the copy is %s, want %s; the differences are %q, and the flow is %+v", copied.Data, data, s.Differences(), s.Flow().Out)
	}
	for side, id := range map[*testkit.Side]urn.ID{s.Side: id, b: copied.ID} {
		e := testkit.Must(side, exchange.ObjectEvidence.Call, exchange.EvidenceInput{ID: id})
		if _, err := e.Verify(); err != nil || e.Data != data {
			s.t.Fatalf("the evidence is for %s, want %s: %v", e.Data, data, err)
		}
		s.told += wire.Encode(e)
	}
}

// reconcile joins the trails of both sides, as weir connector reconcile does.
func (s *sending) reconcile() {
	s.t.Helper()
	export := func(side *testkit.Side) reconcile.Source {
		out, err := audit.Export.Call(s.t.Context(), side.Store.Admin(), audit.ExportInput{})
		s.told += string(out.Body)
		return reconcile.Source{Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(out.Body)), err }}
	}
	if report, err := reconcile.Join(string(s.ID), export(s.Side), export(s.Other)); err != nil || !report.Valid || len(report.Findings) > 0 || report.Sent.Items == 0 {
		s.t.Errorf("the trails do not agree: %+v, %v", report, err)
	}
}

func TestRedactionRulesOfAConnector(t *testing.T) {
	t.Parallel()
	type members = map[string]any
	for _, target := range []string{"connector", "outgoing scope", "organization", "type", "object"} {
		t.Run(target, func(t *testing.T) {
			t.Parallel()
			s := newSending(t)
			admin := func(name string, in members) members { return testkit.Call(t, s.Store.Admin(), op.Call{Op: name}, in) }
			hiding := func(strategy string) members {
				return members{"redactions": members{"iban": members{"strategy": strategy}}}
			}
			id := s.Share("invoice", `{"iban":"planted","n":1}`)
			testkit.Must(s.Side, org.Adopt.Call, org.AdoptInput{ID: s.OrgID, ObjectIDs: []urn.ID{id}})
			update := func(data string) {
				testkit.Must(s.Side, objects.Update.Call, objects.UpdateInput{ID: id, Data: op.JSON(data)})
			}
			rule := admin("rule.create", members{"name": "r", "rule_type": "redaction", "effect": "deny", "conditions": hiding("replace")})["id"]
			to := map[string][2]any{
				"connector": {"connector", s.ID}, "outgoing scope": {"scope", s.Row().OutgoingScopeID()}, "organization": {"scope", s.OrgID},
				"type": {"object_type", "invoice"}, "object": {"object", id},
			}[target]
			binding := members{"id": rule, "target_type": to[0], "target_id": to[1]}
			commit := func() {
				for i := 0; s.Flow().Out.InFlight == nil; i++ {
					s.step()
					if i == 30 {
						t.Fatal("no batch is committed")
					}
				}
			}

			admin("rule.bind", binding)
			s.want(id, `{"iban":"[REDACTED]","n":1}`)
			admin("rule.update", members{"id": rule, "conditions": hiding("omit")})
			s.want(id, `{"n":1}`)
			update(`{"iban":"planted again","n":2}`)
			commit() // the rule changes while a batch is in flight
			admin("rule.update", members{"id": rule, "conditions": hiding("replace")})
			s.want(id, `{"iban":"[REDACTED]","n":2}`)

			update(`{"iban":"public","n":3}`)
			commit()
			admin("rule.unbind", binding)
			s.want(id, `{"iban":"public","n":3}`)
			admin("rule.bind", binding)
			s.want(id, `{"iban":"[REDACTED]","n":3}`)
			admin("rule.unbind", binding)
			s.want(id, `{"iban":"public","n":3}`)

			update(`{"iban":"planted in flight","n":4}`)
			commit()
			admin("rule.bind", binding)
			s.want(id, `{"iban":"[REDACTED]","n":4}`)

			sent := s.Flow().Out.Last
			admin("rule.update", members{"id": rule, "priority": 1})
			s.want(id, `{"iban":"[REDACTED]","n":4}`)
			if s.Flow().Out.Last != sent {
				t.Error("a comparison sends an equal copy again")
			}
			s.reconcile()
			versions := testkit.Must(s.Other, objects.Versions.Call, objects.VersionsInput{ID: s.Other.Imports()[id].ID})
			if strings.Contains(s.told+wire.Encode(versions), "planted") {
				t.Error("the partner has received the hidden value")
			}
		})
	}
}

// A batch that exceeded the budget of its command for masks would be rejected again and again.
func TestCostlyRedactionRulesShortenABatch(t *testing.T) {
	t.Parallel()
	type members = map[string]any
	s := newSending(t)
	for i := range 20 {
		paths := members{}
		for j := range 64 {
			paths[fmt.Sprintf("%02d%0238d", i, j)] = members{}
		}
		rule := testkit.Call(t, s.Store.Admin(), op.Call{Op: "rule.create"}, members{"name": "r", "rule_type": "redaction", "effect": "deny", "conditions": members{"redactions": paths}})
		testkit.Call(t, s.Store.Admin(), op.Call{Op: "rule.bind"}, members{"id": rule["id"], "target_type": "connector", "target_id": s.ID})
	}
	var last urn.ID
	for range 15 {
		last = s.Share("invoice", `{"n":1}`)
	}
	s.want(last, `{"n":1}`)
}

func TestRenameRedactsTheCopiesOfAPartner(t *testing.T) {
	t.Parallel()
	s := newSending(t)
	admin := s.Store.Admin()
	s.Store.Call(admin, "rule.create", `{"name":"r","rule_type":"redaction","effect":"deny",
		"conditions":{"redactions":{"iban":{"strategy":"omit"}}},
		"targets":[{"target_type":"object_type","target_id":"invoice"}]}`)
	id := s.Share("invoice", `{"account":"planted","n":1}`)
	s.want(id, `{"account":"planted","n":1}`)

	s.Store.Call(admin, "contract.set", `{"type":"invoice","schema":{},"renamed":{"data.iban":"data.account"}}`)
	s.Store.Call(admin, "contract.set", `{"type":"invoice","schema":{"type":"object"}}`)
	s.want(id, `{"n":1}`)

	s.Store.Call(admin, "contract.set", `{"type":"invoice","schema":{},"renamed":{}}`)
	s.want(id, `{"account":"planted","n":1}`)
}
