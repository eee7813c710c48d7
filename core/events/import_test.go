package events_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	ownerID    = "usr_01890a5d0c1e7000a0000000000000e0"
	readerID   = "usr_01890a5d0c1e7000a0000000000000e1"
	outsiderID = "usr_01890a5d0c1e7000a0000000000000e2"
)

// imports is an organization with a connector. The outsider is a member of the organization, but not of the incoming scope.
type imports struct {
	*testkit.Solo
	t                       *testing.T
	connector               *testkit.Importer
	owner, reader, outsider op.Runner
}

func newImports(t *testing.T) *imports {
	t.Helper()
	solo, script := testkit.NewScripted(t)
	s := &imports{Solo: solo, t: t}
	s.owner, s.reader, s.outsider = s.User(ownerID), s.User(readerID), s.User(outsiderID)
	s.connector = script.NewImporter(testkit.Do(s.t, s.owner, org.Create.Call, org.CreateInput{}).Org.ID, ownerID)
	for _, user := range []urn.ID{readerID, outsiderID} {
		testkit.Do(s.t, s.owner, org.AddMember.Call, org.AddMemberInput{ID: s.connector.OrgID, UsrID: user, Role: tenancy.Guest})
	}
	testkit.Do(s.t, s.owner, tenancy.Add.Call, tenancy.AddInput{ID: s.connector.Incoming, PrincipalID: readerID})
	s.connector.Lease(time.Hour)
	return s
}

// both runs a check before and after the audit index has the entries.
func (s *imports) both(check func()) {
	s.t.Helper()
	index := s.Config.AuditIndex
	s.Configure(func(c *gateway.Config) { c.AuditIndex = nil })
	check()
	s.Configure(func(c *gateway.Config) { c.AuditIndex = index })
	if err := s.Index.CatchUp(s.t.Context()); err != nil {
		s.t.Fatal(err)
	}
	check()
}

// list returns the targets and types of the events on all pages.
func (s *imports) list(as op.Runner, f events.Filter, order string, limit int) (found []string) {
	s.t.Helper()
	for in := (events.ListInput{Filter: f, Order: order, Paging: op.Paging{Limit: limit}}); ; {
		page := testkit.Do(s.t, as, events.List.Call, in)
		for _, e := range page.Items {
			found = append(found, fmt.Sprint(e.TargetID, " ", e.Type))
		}
		in.Cursor = string(page.NextCursor)
		if !page.HasMore {
			return found
		}
	}
}

func lines(word string, ids ...urn.ID) (all []string) {
	for _, id := range ids {
		all = append(all, fmt.Sprint(id, " object.", word))
	}
	return all
}

func TestListsHaveAnEventForEachImport(t *testing.T) {
	s := newImports(t)
	invoices, orders := s.connector.ReceiveMany("invoice", 12), s.connector.ReceiveMany("order", 3)
	s.connector.Receive(invoices[4], "invoice", 2, `{}`)
	s.connector.Withdraw(invoices[4])
	all := slices.Concat(lines("created", invoices...), lines("created", orders...), lines("updated", invoices[4]), lines("deleted", invoices[4]))
	s.both(func() {
		for name, x := range map[string]struct {
			as     op.Runner
			filter events.Filter
			want   []string
		}{
			"all":            {s.reader, events.Filter{Type: "object.*"}, all},
			"incoming scope": {s.reader, events.Filter{Type: "object.*", ScopeID: s.connector.Incoming}, all},
			"outgoing scope": {s.owner, events.Filter{Type: "object.*", ScopeID: s.connector.Outgoing}, nil},
			"organization":   {s.reader, events.Filter{Type: "object.*", ScopeID: s.connector.OrgID}, all},
			"actor":          {s.reader, events.Filter{ActorID: s.connector.PrincipalID}, all},
			"target":         {s.reader, events.Filter{TargetID: invoices[4]}, slices.Concat(all[4:5], all[15:])},
			"target type":    {s.reader, events.Filter{TargetType: "order"}, all[12:15]},
			"type":           {s.reader, events.Filter{Type: "object.deleted"}, all[16:]},
			"created":        {s.reader, events.Filter{Effect: events.Created}, all[:15]},
			"other effects":  {s.reader, events.Filter{Effect: "updated,deleted"}, all[15:]},
			"outsider":       {s.outsider, events.Filter{Type: "object.*"}, nil},
		} {
			for _, limit := range []int{1, 5, 12, 100} {
				reversed := s.list(x.as, x.filter, "-sequence", limit)
				slices.Reverse(reversed)
				if got := s.list(x.as, x.filter, "", limit); !slices.Equal(got, x.want) || !slices.Equal(reversed, x.want) {
					t.Errorf("%s, in pages of %d: got %v, and in reverse %v", name, limit, got, reversed)
				}
			}
		}
	})

	e := testkit.Do(s.t, s.reader, events.List.Call, events.ListInput{Filter: events.Filter{TargetID: invoices[10]}}).Items[0]
	got := testkit.Do(s.t, s.reader, events.Get.Call, events.GetInput{ID: e.ID})
	if !strings.HasSuffix(string(e.ID), ".11") || got.TargetID != invoices[10] || got.Version != 1 || got.OrgID != s.connector.OrgID ||
		string(*got.Data) != `{"connector_id":"`+string(s.connector.ID)+`"}` {
		t.Errorf("got %+v with %s", got, *got.Data)
	}
	plain, _ := e.ID.CutNumber()
	for id, as := range map[urn.ID]op.Runner{e.ID: s.outsider, plain: s.Admin(), plain + ".13": s.Admin()} {
		if _, err := events.Get.Call(t.Context(), as, events.GetInput{ID: id}); !fault.Is(err, fault.NotFound) {
			t.Errorf("%s: %v", id, err)
		}
	}
	for _, suffix := range []urn.ID{".", ".0", ".01", ".+1", ".1.1", ".99999999999999999999"} {
		if _, err := events.Get.Call(t.Context(), s.reader, events.GetInput{ID: plain + suffix}); !fault.Is(err, fault.InvalidID) {
			t.Errorf("%s: %v", suffix, err)
		}
	}
	s.connector.Hide(true)
	if got := s.list(s.reader, events.Filter{Type: "object.*"}, "", 100); got != nil {
		t.Errorf("after the lease: %v", got)
	}
	hidden := testkit.Do(s.t, s.reader, events.List.Call, events.ListInput{Filter: events.Filter{Type: "scope.lifecycle_changed", TargetID: s.connector.Incoming}}).Items
	if len(hidden) != 1 || !strings.Contains(string(*hidden[0].Data), `"lifecycle":"hidden"`) {
		t.Errorf("the lost lease has the events %+v", hidden)
	}
}

// A stream has each event once, also if it resumes or a part ends within an entry.
func TestStreamsResumeWithinAnEntry(t *testing.T) {
	s := newImports(t)
	var want []urn.ID
	for _, n := range []int{3, 256, 230, 256, 1} {
		want = append(want, s.connector.ReceiveMany(strings.Repeat("t", 100), n)...)
		want = append(want, testkit.Do(s.t, s.reader, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID)
	}
	in := events.StreamInput{Filter: events.Filter{Type: "object.*", Since: 1}}
	for _, take := range []int{1000, 129} { // the number of messages before each interruption
		var got []urn.ID
		s.connector.View(func(v *op.View) {
			v.Caller = op.Caller{ID: readerID}
			for part := (op.Part{More: true}); part.More; {
				var err error
				if part, err = events.Stream.Feed.Read(v, in, part.Next); err != nil {
					t.Fatal(err)
				}
				if len(part.Messages) > take {
					part.Messages, part.Next, part.More = part.Messages[:take], part.Messages[take-1].Cursor, true
				}
				for _, m := range part.Messages {
					var e events.Event
					if err := op.Unmarshal(m.Data, &e); err != nil {
						t.Fatal(err)
					}
					got = append(got, e.TargetID)
				}
			}
		})
		if !slices.Equal(got, want) {
			t.Errorf("with interruptions after %d messages: %d events, want %d", take, len(got), len(want))
		}
	}
}

func TestHistoryOfAnImport(t *testing.T) {
	s := newImports(t)
	batch := s.connector.ReceiveMany("invoice", 3)
	id := s.connector.Receive(batch[1], "invoice", 2, `{"total":2}`)
	s.connector.Receive(batch[2], "invoice", 2, `{}`)
	s.both(func() {
		history := testkit.Do(s.t, s.reader, temporal.History.Call, temporal.HistoryInput{Entity: op.EntityObject, ID: string(id), Sharing: true})
		entries := testkit.Do(s.t, s.owner, audit.Entries.Call, audit.EntriesInput{Filter: audit.Filter{TargetID: id, ActorID: s.connector.PrincipalID}}).Items
		if len(history.Items) != 2 || len(entries) != 2 {
			t.Fatalf("the history is %+v, the entries are %+v", history.Items, entries)
		}
		for i, c := range history.Items {
			if c.Action != []string{"create", "update"}[i] || c.Version != uint64(i+1) || c.TraceID != entries[i].ID || entries[i].Action != "connector_receipt" {
				t.Errorf("change %d is %+v, its entry %+v", i, c, entries[i])
			}
		}
		shown, err := op.Marshal(history)
		if err != nil || !strings.Contains(string(shown), `"total":2`) || strings.Contains(string(shown), string(batch[0])) {
			t.Errorf("the history is %s: %v", shown, err)
		}
		states := testkit.Do(s.t, s.reader, temporal.HistoryAt.Call, temporal.HistoryAtInput{
			Entity: op.EntityObject, ID: string(id), Times: []string{fmt.Sprint(entries[1].Revision - 1), fmt.Sprint(entries[1].Revision)},
		}).Items
		if states[0].TraceID != entries[0].ID || states[0].Version != 1 || states[1].TraceID != entries[1].ID {
			t.Errorf("the states are %+v", states)
		}
		// The receipt is about other objects too.
		if n := testkit.Do(s.t, s.reader, audit.Count.Call, audit.CountInput{Filter: audit.Filter{TargetID: id, Entity: audit.EntityStatement}}).Count; n != 0 {
			t.Errorf("the reader sees %d receipts", n)
		}
	})
	if _, err := temporal.History.Call(t.Context(), s.outsider, temporal.HistoryInput{Entity: op.EntityObject, ID: string(id)}); !fault.Is(err, fault.NotFound) {
		t.Errorf("the outsider: %v", err)
	}
}
