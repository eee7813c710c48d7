package webhook_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/tests/testkit"
)

const secretURL = "https://app.example/hooks/sesame?key=sesame"

var authorization = webhook.HeadersInput{Headers: map[string]string{"authorization": "Bearer 1"}}

func TestHeadersStayWithTheirOrigin(t *testing.T) {
	t.Parallel()
	t.Run("released", func(t *testing.T) { changeOrigins(t, testkit.At(t, 10)) })
	t.Run("newest", func(t *testing.T) { changeOrigins(t, testkit.New(t)) })
}

func changeOrigins(t *testing.T, s *testkit.Solo) {
	t.Helper()
	for url, want := range map[string]int{
		"https://app.example/other": 1, "HTTPS://App.Example:443?a=b": 1,
		"https://app.example:8443/hooks": 0, "https://app.example.net/hooks": 0, "https://b.example?https://app.example/": 0,
	} {
		h := testkit.Do(t, s.Admin(), webhook.Create.Call, webhook.CreateInput{URL: secretURL, HeadersInput: authorization})
		if w := testkit.Do(t, s.Admin(), webhook.Update.Call, webhook.UpdateInput{ID: h.ID, URL: url}); len(w.Headers) != want {
			t.Errorf("%s has %d headers, want %d", url, len(w.Headers), want)
		}
		before := strconv.FormatUint(s.Published(), 10)
		if w := testkit.Do(t, s.Admin(), webhook.Update.Call, webhook.UpdateInput{ID: h.ID, URL: "https://c.example", HeadersInput: authorization}); len(w.Headers) != 1 {
			t.Errorf("headers that were given again: %v", w.Headers)
		}
		testkit.Do(t, s.Admin(), temporal.Create.Call, temporal.CreateInput{Target: string(h.ID), At: before})
		if w := testkit.Do(t, s.Admin(), webhook.Get.Call, webhook.GetInput{ID: h.ID}); len(w.Headers) != want {
			t.Errorf("%s has %d headers after a rollback, want %d", url, len(w.Headers), want)
		}
	}
}

func TestOnlyOwnerSeesPath(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice, bob := s.User("alice"), s.User("bob")
	scope := testkit.Do(t, alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID
	testkit.Do(t, alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: "bob"})
	id := testkit.Do(t, bob, webhook.Create.Call, webhook.CreateInput{URL: secretURL, ScopeID: scope}).ID
	byID, history := fmt.Sprintf(`{"id":%q}`, id), fmt.Sprintf(`{"entity":"webhook","id":%q}`, id)
	for _, c := range []struct {
		op, input string
		others    []op.Runner
	}{
		{webhook.Get.Name, byID, []op.Runner{alice}},
		{webhook.List.Name, fmt.Sprintf(`{"scope_id":%q,"all":true}`, scope), []op.Runner{alice, s.Admin()}},
		{temporal.History.Name, history, []op.Runner{alice, s.Admin()}},
		{temporal.Reconstruct.Name, history, []op.Runner{alice, s.Admin()}},
		{webhook.Pause.Name, byID, []op.Runner{alice, s.Admin()}},
		{webhook.Resume.Name, byID, []op.Runner{s.Admin()}},
		{webhook.Archive.Name, byID, []op.Runner{alice, s.Admin()}},
	} {
		for i, as := range append(c.others, bob) {
			reply, err := as.Run(t.Context(), &op.Call{Op: c.op, Input: []byte(c.input)})
			if err != nil {
				t.Fatalf("%s by caller %d: %v", c.op, i, err)
			}
			if got := string(reply.Output); !strings.Contains(got, "https://app.example") || strings.Contains(got, "sesame") != (i == len(c.others)) {
				t.Errorf("%s by caller %d: %s", c.op, i, got)
			}
		}
	}
}

func TestClusterAdministratorStopsWithoutContent(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	bob, stranger := s.User("bob"), s.User("carol")
	id := testkit.Do(t, bob, webhook.Create.Call, webhook.CreateInput{URL: secretURL, TargetTypes: []string{"note"}, HeadersInput: authorization}).ID
	all := webhook.ListInput{All: true}
	if n := len(testkit.Do(t, s.Admin(), webhook.List.Call, webhook.ListInput{}).Items) + len(testkit.Do(t, stranger, webhook.List.Call, all).Items); n != 0 {
		t.Errorf("%d webhooks without all, and for a stranger", n)
	}
	_ = testkit.Fails(t, fault.NotFound, stranger, webhook.Pause.Call, webhook.GetInput{ID: id})
	_ = testkit.Fails(t, fault.NotFound, s.Admin(), webhook.Deliveries.Call, webhook.DeliveriesInput{ID: id})
	_ = testkit.Fails(t, fault.PermissionDenied, s.Admin(), webhook.Resume.Call, webhook.ResumeInput{ID: id, From: "now"})
	for status, w := range map[string]webhook.Webhook{
		webhook.Active:   testkit.Do(t, s.Admin(), webhook.List.Call, all).Items[0],
		webhook.Paused:   testkit.Do(t, s.Admin(), webhook.Pause.Call, webhook.GetInput{ID: id}),
		webhook.Archived: testkit.Do(t, s.Admin(), webhook.Archive.Call, webhook.GetInput{ID: id}),
	} {
		if w.Status != status || w.OwnerID != "bob" || w.URL != "https://app.example" || len(w.Headers)+len(w.TargetTypes) > 0 {
			t.Errorf("%s: %+v", status, w)
		}
	}
}
