package contract_test

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// company is an organization with an owner, an admin and an editor, whose calls name it.
type company struct {
	*testkit.Solo
	id                   urn.ID
	owner, admin, editor op.Runner
}

// naming sends the header Weir-Org with each call.
type naming struct {
	op.Runner
	org urn.ID
}

func (r naming) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	named := *call
	named.Trace.OrgID = r.org
	return r.Runner.Run(ctx, &named)
}

func newCompany(t *testing.T) *company {
	t.Helper()
	c := &company{Solo: testkit.New(t)}
	owner := c.User("usr_01890a5d0c1e7000a000000000000001")
	c.id = testkit.Do(t, owner, org.Create.Call, org.CreateInput{OwnsObjects: true}).Org.ID
	join := func(id urn.ID, role tenancy.Role) op.Runner {
		user := c.User(id)
		testkit.Do(t, user, offer.Accept.Call, offer.Input{ID: testkit.Do(t, owner, org.AddMember.Call, org.AddMemberInput{ID: c.id, UsrID: id, Role: role}).ID})
		return naming{user, c.id}
	}
	c.owner, c.admin, c.editor = naming{owner, c.id}, join("usr_01890a5d0c1e7000a000000000000002", tenancy.Admin), join("usr_01890a5d0c1e7000a000000000000003", tenancy.Editor)
	return c
}

// answers fails the test unless a call returns a fault with the code, or succeeds if that is empty.
func answers[In, Out any](t *testing.T, code fault.Code, as op.Runner, call func(context.Context, op.Runner, In) (Out, error), in In) {
	t.Helper()
	_ = testkit.Fails(t, code, as, call, in)
}

func invoices(schema string) contract.SetInput {
	return contract.SetInput{Type: "invoice", Schema: op.Value(schema)}
}

var (
	getInvoices     = contract.GetInput{Type: "invoice"}
	archiveInvoices = contract.ArchiveInput{Type: "invoice"}
)

func trying(schema, data string) contract.ValidateInput {
	return contract.ValidateInput{Trial: contract.Trial{Type: "invoice", Schema: op.Value(schema)}, Data: op.Value(data)}
}

func TestVersionsOfAContract(t *testing.T) {
	t.Parallel()
	root := testkit.New(t).Admin()
	first := invoices(`{"properties":{"a":{},"b":{},"c":{},"d":{}}}`)
	created := testkit.Do(t, root, contract.Set.Call, first)
	if again := testkit.Do(t, root, contract.Set.Call, first); again.Version != 1 || again.Mode != "enforce" || again.Formats != "assert" {
		t.Errorf("the same schema again gives %+v", again)
	}
	second := invoices(`{"properties":{"a":{},"b":{"type":"null"},"c":{}},"required":["c","e"]}`)
	second.Version = 2
	answers(t, fault.VersionConflict, root, contract.Set.Call, second)
	second.Version = 1
	testkit.Do(t, root, contract.Set.Call, second)
	want := contract.PropertyChanges{Added: []string{"e"}, Removed: []string{"d"}, Changed: []string{"b", "c"}}
	if got := testkit.Do(t, root, contract.Get.Call, getInvoices); got.Version != 2 || !reflect.DeepEqual(got.Changes, want) {
		t.Errorf("got %+v", got)
	}
	if got := testkit.Do(t, root, contract.Get.Call, contract.GetInput{Type: "invoice", Version: 1}); !reflect.DeepEqual(got.Contract, created) || len(got.Changes.Added) != 4 {
		t.Errorf("version 1 is %+v", got)
	}
	answers(t, fault.NotFound, root, contract.Get.Call, contract.GetInput{Type: "invoice", Version: 3})

	for range 2 {
		if got := testkit.Do(t, root, contract.Archive.Call, archiveInvoices); got.Status != contract.Archived || got.Version != 3 {
			t.Errorf("archived is %+v", got)
		}
	}
	answers(t, fault.NotFound, root, contract.Validate.Call, trying("", `{}`))
	for status, want := range map[string]int{"": 0, contract.Archived: 1} {
		if got := testkit.Do(t, root, contract.List.Call, contract.ListInput{Status: status}).Items; len(got) != want {
			t.Errorf("the list for status %q has %+v", status, got)
		}
	}
	if got := testkit.Do(t, root, contract.Set.Call, first); got.ID != created.ID || got.Status != contract.Active || got.Version != 4 {
		t.Errorf("reactivated is %+v", got)
	}

	var types []string
	for _, e := range testkit.Do(t, root, events.List.Call, events.ListInput{Filter: events.Filter{Type: "contract.*"}}).Items {
		types = append(types, e.Type)
	}
	slices.Sort(types)
	if strings.Join(types, " ") != "contract.archived contract.created contract.updated contract.updated" {
		t.Errorf("the events are %v", types)
	}
	for _, r := range testkit.Checks(t, root) {
		if r.Found > 0 || r.Check == "contract_integrity" && r.Checked != 5 {
			t.Errorf("%+v", r)
		}
	}
}

func TestManagersAndReaders(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	stranger, unnamed := c.User("dan"), c.owner.(naming).Runner
	testkit.Do(t, c.Admin(), contract.Set.Call, invoices(`{"required":["total"]}`))
	for _, row := range []struct {
		as   op.Runner
		want fault.Code
	}{
		{c.owner, ""},
		{c.admin, ""},
		{c.editor, fault.PermissionDenied},
		{unnamed, fault.PermissionDenied}, // a membership never selects an organization
		{naming{unnamed, op.Personal}, fault.PermissionDenied},
		{naming{stranger, c.id}, fault.NotFound},
	} {
		answers(t, row.want, row.as, contract.Set.Call, invoices(`true`))
		answers(t, row.want, row.as, contract.Archive.Call, archiveInvoices)
	}
	testkit.Do(t, c.admin, contract.Set.Call, invoices(`{"required":["currency","total"]}`))
	for _, row := range []struct {
		as   op.Runner
		orgs []urn.ID
	}{{c.editor, []urn.ID{"", c.id}}, {unnamed, []urn.ID{""}}, {stranger, []urn.ID{""}}} {
		var listed []urn.ID
		for in := (contract.ListInput{Paging: op.Paging{Limit: 1}}); ; {
			page := testkit.Do(t, row.as, contract.List.Call, in)
			listed, in.Cursor = append(listed, page.Items[0].OrgID), string(page.NextCursor)
			if !page.HasMore {
				break
			}
		}
		shown, verdict := testkit.Do(t, row.as, contract.Get.Call, getInvoices), testkit.Do(t, row.as, contract.Validate.Call, trying("", `{}`))
		if !slices.Equal(listed, row.orgs) || shown.OrgID != row.orgs[len(row.orgs)-1] || len(verdict.Errors) != len(row.orgs) {
			t.Errorf("want %v: listed %v, shown %+v, verdict %+v", row.orgs, listed, shown, verdict)
		}
	}
	answers(t, fault.NotFound, naming{stranger, c.id}, contract.Get.Call, getInvoices)
	for _, reserved := range []string{"secret", "weir.flag"} {
		answers(t, fault.ValidationFailed, c.Admin(), contract.Set.Call, contract.SetInput{Type: reserved, Schema: op.Value(`true`)})
	}
}

func TestRollbackOfAContract(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	stranger := c.User("dan")
	absent := fmt.Sprint(c.Published())
	id := testkit.Do(t, c.admin, contract.Set.Call, invoices(`true`)).ID
	first := fmt.Sprint(c.Published())
	testkit.Do(t, c.admin, contract.Set.Call, invoices(`false`))
	for _, step := range []struct{ at, want string }{{first, "3 true active"}, {absent, "4 true archived"}, {first, "5 true active"}} {
		in := temporal.CreateInput{Target: string(id), At: step.at}
		answers(t, fault.NotFound, stranger, temporal.Create.Call, in)
		testkit.Do(t, c.admin, temporal.Create.Call, in)
		if got := testkit.Do(t, c.editor, contract.Get.Call, getInvoices); fmt.Sprintf("%d %s %s", got.Version, got.Schema, got.Status) != step.want {
			t.Errorf("got %+v, want %s", got, step.want)
		}
	}
}

func TestContractsOfAnOrganizationAreLimited(t *testing.T) {
	t.Parallel()
	c := newCompany(t)
	for i := range 999 {
		testkit.Do(t, c.admin, contract.Set.Call, contract.SetInput{Type: fmt.Sprint("type", i), Schema: op.Value(`true`)})
	}
	testkit.Do(t, c.admin, contract.Set.Call, invoices(`true`))
	another := contract.SetInput{Type: "another", Schema: op.Value(`true`)}
	answers(t, fault.LimitExceeded, c.admin, contract.Set.Call, another)
	testkit.Do(t, c.admin, contract.Set.Call, invoices(`false`))
	testkit.Do(t, c.admin, contract.Archive.Call, archiveInvoices)
	testkit.Do(t, c.admin, contract.Set.Call, another)
	answers(t, fault.LimitExceeded, c.admin, contract.Set.Call, invoices(`false`))
}

func TestReferencesLoadNothing(t *testing.T) {
	t.Parallel()
	root, file := testkit.New(t).Admin(), filepath.Join(t.TempDir(), "schema.json")
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err == nil {
		err = os.WriteFile(file, []byte(`true`), 0o600)
	}
	if err != nil {
		t.Fatal(err)
	}
	connected := make(chan bool)
	go func() {
		connection, err := listener.Accept()
		if err == nil {
			_ = connection.Close()
		}
		connected <- err == nil
	}()
	for _, uri := range []string{"https://" + listener.Addr().String(), "http://" + listener.Addr().String(), "file://" + file, file} {
		for _, keyword := range []string{"$ref", "$dynamicRef", "$schema"} {
			schema := fmt.Sprintf(`{%q:%q}`, keyword, uri)
			answers(t, fault.ValidationFailed, root, contract.Set.Call, invoices(schema))
			answers(t, fault.ValidationFailed, root, contract.Validate.Call, trying(schema, `1`))
		}
	}
	_ = listener.Close()
	if <-connected {
		t.Error("the node opened a connection")
	}
}
