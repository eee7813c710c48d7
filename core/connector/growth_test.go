package connector_test

import (
	"testing"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

var orders = connector.TermsInput{Send: []string{"order"}}

func selfRegisteredSides(t *testing.T) (here, there *testkit.Side) {
	t.Helper()
	t.Parallel()
	s := testkit.New(t)
	_, token := s.Register("ann@example.com")
	return testkit.NewSides(s, token)
}

func TestSelfRegisteredUsersGetAPartOfTheConnectors(t *testing.T) {
	here, _ := selfRegisteredSides(t)
	for range 10 {
		here.Invite(orders)
	}
	second := testkit.Must(here, org.Create.Call, org.CreateInput{}).Org.ID
	_ = testkit.Fails(t, fault.LimitExceeded, here.Owner, connector.Invite.Call, connector.InviteInput{OrgID: second, TermsInput: orders})
}

func TestImportsCountAsWritesOfTheCreator(t *testing.T) {
	here, there := selfRegisteredSides(t)
	there.Connect(orders)
	limited := func() (f *fault.Fault) {
		here.View(func(v *op.View) { f = exchange.CheckBudget(v, v.Time, here.OrgID) })
		return f
	}
	if _, err := system.Configure.Call(t.Context(), here.Store.Admin(), system.ConfigureInput{TenantLimits: system.TenantLimits{WriteBytes: 400_000}}); err != nil {
		t.Fatal(err)
	}
	for n := 0; limited() == nil; n++ {
		if n == 100 {
			t.Fatal("imports are not limited")
		}
		there.Send(there.Share("order", `{}`))
	}
	if len(here.Imports()) == 0 {
		t.Fatal("nothing was imported")
	}
}
