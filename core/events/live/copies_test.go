package live_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestWatchesFollowReferencesBetweenCopies(t *testing.T) {
	withStore(t, func(s *store) {
		here, there := testkit.NewSides(s.Solo, s.Token(testkit.OrgOwner))
		there.Connect(connector.TermsInput{Send: []string{"customer", "invoice", "other"}})
		there.Compare()

		send := func(typ, data string, args ...any) urn.ID {
			id := there.Share(typ, fmt.Sprintf(data, args...))
			there.Send(id)

			return id
		}

		ann := there.Share("customer", `{"name":"Ann"}`)
		send("invoice", `{"customer":%q}`, ann)

		st := s.watch(here.Owner,
			`{"type":"invoice","expand":"data.customer"}`,
			`{"type":"invoice","filter":"data.customer->data.name = 'Ann'"}`,
			`{"type":"invoice","filter":"data.customer IN (SELECT id FROM customer)"}`,
			`{"type":"customer","filter":"id IN (SELECT data.customer FROM invoice)"}`,
			`{"type":"customer","referrers":"invoice:data.customer"}`,
		)
		s.expect(st, "the start")

		send("other", `{}`)
		s.expect(st, "an unrelated copy")

		there.Send(ann)
		s.expect(st, "the arrival of the target", 0, 1, 2, 3, 4)

		copied := here.Imports()[ann].ID
		byID := s.watch(here.Owner, fmt.Sprintf(`{"type":"invoice","filter":"data.customer = '%s'"}`, copied))
		s.expect(byID, "the start")

		send("invoice", `{"customer":%q}`, ann)
		s.expect(st, "a further referrer", 0, 1, 2, 3, 4)
		s.expect(byID, "a further referrer", 0)

		send("invoice", `{"customer":%q}`, testkit.OriginID)
		s.expect(byID, "an invoice of another customer")
		st.take()

		there.Store.Call(there.Owner, "object.delete", `{"id":%q}`, ann)
		there.Send(ann)
		s.expect(st, "the withdrawal of the target", 0, 1, 2, 3, 4)
		s.expect(byID, "the withdrawal of the target", 0)
	})
}
