package compliance_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/tests/testkit"
)

func TestChecksOfImports(t *testing.T) {
	for name, x := range map[string]struct {
		change func(t *testing.T, s *testkit.Solo, c *testkit.Importer)
		// want is the violation; empty for none.
		want string
	}{
		"compacted lists": {func(t *testing.T, s *testkit.Solo, _ *testkit.Importer) {
			testkit.Do(t, s.Admin(), audit.Compact.Call, audit.CompactInput{BeforeSequence: 1000})
		}, ""},
		"data that are not an object": {func(_ *testing.T, _ *testkit.Solo, c *testkit.Importer) {
			c.Receive("", "invoice", 1, `[`)
		}, ""},
		"another commitment": {func(_ *testing.T, _ *testkit.Solo, c *testkit.Importer) {
			in := c.Seal("", "invoice", 1, `{}`)
			in.Commitment[0]++
			_, _ = c.Put(in) // the check finds nothing if this fails
		}, "do not match their commitment"},
		"damaged content": {func(_ *testing.T, _ *testkit.Solo, c *testkit.Importer) {
			in := c.Seal("", "invoice", 1, `{}`)
			in.Sealed[0]++
			_, _ = c.Put(in)
		}, "do not match their commitment"},
		"not in the list": {func(_ *testing.T, _ *testkit.Solo, c *testkit.Importer) {
			in := c.Seal("", "invoice", 1, `{}`)
			c.Change(func(tx *op.Tx) {
				_, _ = objects.PutImport(tx, in)
				c.Record(tx, "create")
			})
		}, "the audit trail has no entry for it"},
	} {
		t.Run(name, func(t *testing.T) {
			const owner = "usr_01890a5d0c1e7000a0000000000000e0"
			s, script := testkit.NewScripted(t)
			c := script.NewImporter(testkit.Do(t, s.User(owner), org.Create.Call, org.CreateInput{}).Org.ID, owner)
			s.Clock.Advance(time.Second)
			id := c.Receive("", "invoice", 1, `{}`)
			s.Clock.Advance(time.Second)
			c.Withdraw(id)
			s.Clock.Advance(time.Second)
			x.change(t, s, c)
			page, err := compliance.Run.Call(context.Background(), s.Admin(), compliance.RunInput{})
			if err != nil {
				t.Fatal(err)
			}
			var found []string
			for _, r := range page.Items {
				if r.Check != "connector_integrity" {
					found = append(found, r.Violations...)
				}
			}
			if (len(found) == 0) != (x.want == "") || !strings.Contains(strings.Join(found, "\n"), x.want) {
				t.Errorf("the violations are %q", found)
			}
		})
	}
}
