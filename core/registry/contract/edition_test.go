package contract_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/tests/testkit"
)

// Only the first edition accepts badMail, and only the second one accepts lookahead.
const (
	mailSchema = `{"properties":{"mail":{"format":"email"}}}`
	badMail    = `{"mail":"@example.org"}`
	lookahead  = `{"pattern":"^(?!_)"}`
)

// schemaOfSize returns a schema with a number of bytes.
func schemaOfSize(size int, filler string) string {
	return `{"title":"` + strings.Repeat(filler, size-len(`{"title":""}`)) + `"}`
}

// wideSchema returns a schema of nearly 256 KiB with many more names than other inputs can have.
func wideSchema(typ string) string {
	var properties []string
	for i := range 9000 {
		properties = append(properties, fmt.Sprintf(`"p%04d":{"type":%q}`, i, typ))
	}
	return `{"properties":{` + strings.Join(properties, ",") + `}}`
}

func inEdition(edition uint64, in contract.SetInput) contract.SetInput {
	in.Edition = edition
	return in
}

func TestTheSecondEditionNeedsItsLevel(t *testing.T) {
	t.Parallel()
	root := testkit.At(t, feature.ContractEditions.Level()-1).Admin()
	answers(t, fault.ValidationFailed, root, contract.Set.Call, invoices(lookahead))
	answers(t, fault.ValidationFailed, root, contract.Validate.Call, trying(lookahead, `1`))
	answers(t, fault.PayloadTooLarge, root, contract.Set.Call, invoices(schemaOfSize(64<<10+1, "a")))
	answers(t, fault.FeatureLevel, root, contract.Set.Call, inEdition(2, invoices(lookahead)))
	answers(t, fault.FeatureLevel, root, contract.Check.Call, contract.CheckInput{Trial: contract.Trial{Type: "invoice", Edition: 2}})
}

func TestAContractKeepsItsEdition(t *testing.T) {
	t.Parallel()
	s := testkit.At(t, feature.ContractEditions.Level()-1)
	root := s.Admin()
	expect := func(step string, version, edition uint64) {
		t.Helper()
		if got := testkit.Do(t, root, contract.Get.Call, getInvoices); got.Version != version || got.Edition != edition {
			t.Fatalf("%s: got version %d in edition %d", step, got.Version, got.Edition)
		}
		valid := edition != contract.SecondEdition
		_, err := objects.Create.Call(t.Context(), root, objects.CreateInput{Type: "invoice", Data: op.JSON(badMail)})
		stored, sent := testkit.Do(t, root, contract.Validate.Call, trying("", badMail)), testkit.Do(t, root, contract.Validate.Call, trying(mailSchema, badMail))
		if (err == nil) != valid || stored.Valid != valid || sent.Valid != valid {
			t.Errorf("%s: the write returns %v, and the validations %+v and %+v", step, err, stored, sent)
		}
	}
	id := testkit.Do(t, root, contract.Set.Call, invoices(mailSchema)).ID
	before := fmt.Sprint(s.Published())
	testkit.Do(t, root, system.RaiseLevel.Call, system.RaiseLevelInput{Level: feature.ContractEditions.Level()})
	expect("after the upgrade", 1, 0)
	if page := testkit.Do(t, root, contract.Check.Call, contract.CheckInput{Trial: contract.Trial{Type: "invoice", Edition: 2}}); len(page.Items) != 1 {
		t.Errorf("the check for edition 2 returns %+v", page)
	}
	testkit.Do(t, root, contract.Set.Call, invoices(strings.ReplaceAll(mailSchema, ":", ": ")))
	expect("set again", 1, 0)
	testkit.Do(t, root, contract.Archive.Call, archiveInvoices)
	described := invoices(mailSchema)
	described.Description = "what was billed"
	testkit.Do(t, root, contract.Set.Call, described)
	expect("resumed with a description", 3, 0)
	testkit.Do(t, root, contract.Set.Call, inEdition(2, described))
	testkit.Do(t, root, contract.Set.Call, described)
	expect("moved", 4, 2)
	testkit.Do(t, root, temporal.Create.Call, temporal.CreateInput{Target: string(id), At: before})
	expect("rolled back", 5, 0)

	answers(t, fault.ValidationFailed, root, contract.Set.Call, inEdition(1, invoices(lookahead)))
	if got := testkit.Do(t, root, contract.Set.Call, invoices(lookahead)); got.Edition != contract.SecondEdition {
		t.Errorf("a changed schema gives %+v", got)
	}
}

func TestLargestSchemas(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	root, first := s.Admin(), wideSchema("string")
	id := testkit.Do(t, root, contract.Set.Call, invoices(first)).ID
	before := fmt.Sprint(s.Published())
	testkit.Do(t, root, contract.Set.Call, invoices(schemaOfSize(256<<10, "b")))
	testkit.Do(t, root, temporal.Create.Call, temporal.CreateInput{Target: string(id), At: before})
	if got := testkit.Do(t, root, contract.Get.Call, getInvoices); string(got.Schema) != first || len(got.Changes.Added) != 9000 {
		t.Errorf("the rollback gives %.40s", got.Schema)
	}
	answers(t, "", root, contract.Validate.Call, trying(first, `{}`))
	answers(t, fault.PayloadTooLarge, root, contract.Set.Call, invoices(schemaOfSize(256<<10+1, "a")))

	manyLongErrors := `{"properties":{"` + strings.Repeat("a", 30_000) + `":{"allOf":[` + strings.Repeat(`1,`, 49) + `1]}}}`
	answers(t, fault.ValidationFailed, root, contract.Set.Call, invoices(manyLongErrors))
}
