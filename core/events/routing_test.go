package events_test

import (
	"slices"
	"testing"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// routeToOutsider shares an import into a new scope, of which the outsider is a viewer.
func (s *imports) routeToOutsider(id urn.ID) (team urn.ID) {
	s.t.Helper()
	s.connector.Route(true)

	team = testkit.Do(s.t, s.owner, tenancy.Create.Call, tenancy.CreateInput{Name: "t", ParentID: s.connector.OrgID}).ID
	member := tenancy.AddInput{ID: team, PrincipalID: outsiderID, Role: tenancy.Viewer}
	testkit.Do(s.t, s.owner, tenancy.Add.Call, member)
	testkit.Do(s.t, s.owner, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: id})

	return team
}

func TestEventsOfRoutedImports(t *testing.T) {
	s := newImports(t)
	ids := s.connector.ReceiveMany("invoice", 2)
	team := s.routeToOutsider(ids[0])
	for _, id := range ids {
		s.connector.Receive(id, "invoice", 2, `{}`)
		s.connector.Withdraw(id)
	}

	filters := []events.Filter{{Type: "object.*"}, {Type: "object.*", ScopeID: team}}
	want := slices.Concat(lines("updated", ids[0]), lines("deleted", ids[0]))
	s.both(func() {
		for _, f := range filters {
			if got := s.list(s.outsider, f, "", 100); !slices.Equal(got, want) {
				t.Errorf("the filter %+v finds %v, want %v", f, got, want)
			}
		}
	})

	s.connector.Route(false)
	for _, f := range filters {
		if got := s.list(s.outsider, f, "", 100); got != nil {
			t.Errorf("without the term, the filter %+v finds %v, want nothing", f, got)
		}
	}
}

func TestStreamsReportTheEndOfRouting(t *testing.T) {
	s := newImports(t)
	s.routeToOutsider(s.connector.Receive("", "invoice", 1, `{}`))

	in := events.StreamInput{Filter: events.Filter{Type: "object.*"}, AccessChanges: true}
	var next op.Cursor
	read := func() (messages int) {
		s.connector.View(func(v *op.View) {
			v.Caller = op.Caller{ID: outsiderID}
			part, err := events.Stream.Feed.Read(v, in, next)
			if err != nil {
				t.Fatal(err)
			}

			next = part.Next
			messages = len(part.Messages)
		})

		return messages
	}
	read()

	for i, change := range []func(){
		func() { s.connector.Hide(true) }, func() { s.connector.Hide(false) }, func() { s.connector.Route(false) },
	} {
		change()
		if got := read(); got != 1 {
			t.Errorf("after change %d, the stream has %d messages, want one notice", i, got)
		}
	}

	s.connector.Hide(true)
	if got := read(); got != 0 {
		t.Errorf("without the term, a lost lease causes %d messages, want none", got)
	}
}
