// A correct program for the package client.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/client/filter"
	"github.com/weir-store/weir/client/typed"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"

	"program/crm"
)

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func expect[T comparable](got, want T) {
	if got != want {
		panic(fmt.Sprintf("got %v, want %v", got, want))
	}
}

func main() {
	ctx := context.Background()
	c := must(client.New([]string{os.Getenv("WEIR_SERVER")}, os.Getenv("WEIR_TOKEN")))
	companies, contacts := typed.Of(c, crm.CompanyType), typed.Of(c, crm.ContactType)
	untyped := func(objectType, data string) objects.Object {
		return must(objects.Create.Call(ctx, c, objects.CreateInput{Type: objectType, Data: op.JSON(data)}))
	}

	// An update keeps fields that the type does not declare, also those that differ only in case.
	acme := must(companies.Get(ctx, objects.GetInput{ID: untyped("company", `{"name":"Acme","Name":1.50,"employees":1e1}`).ID}))
	expect(*acme.Data.Employees, 10)
	acme.Data.Employees = nil
	acme = must(companies.Update(ctx, acme.Data, objects.UpdateInput{ID: acme.ID, Version: acme.Version}))
	expect(string(acme.Object.Data), `{"Name":1.50,"name":"Acme"}`)
	_, existing, err := companies.Upsert(ctx, crm.CompanyCreate{Name: "Acme", Employees: new(int64(3))}, portable.UpsertInput{Key: "name"})
	expect(must(existing, err), true)

	ann := must(contacts.Create(ctx, crm.ContactCreate{
		Name: "Ann", Email: "ann@example.com", Plan: new(crm.ContactPlanPro), Salary: 100, Company: new(crm.CompanyID(acme.ID)),
		Nickname: crm.Null[string](), Balance: new(must(crm.ParseNumber("19.90"))), Serial: new(crm.NumberOf(uint64(1 << 63))),
		Home: &crm.ContactAddress{City: "Bern", Zip: 3000}, Tags: []string{},
	}, objects.CreateInput{Reason: "a test"}))
	expect(ann.Data.Balance.String(), "19.90")
	expect(ann.Data.Serial.String(), "9223372036854775808")
	expect(ann.Data.Nickname.IsZero(), false)
	expect(ann.Data.Tags != nil && ann.Data.Offices == nil, true)
	expect(ann.Data.Salary.Value, 100)

	change := crm.ContactPatch{Home: crm.Some(crm.ContactAddressPatch{Zip: new(int64(3001))}), Balance: crm.Null[crm.Number]()}
	ann = must(contacts.Patch(ctx, change, objects.PatchInput{ID: ann.ID}))
	expect(fmt.Sprint(ann.Data.Home.City, ann.Data.Home.Zip, ann.Data.Balance == nil), "Bern3001 true")

	modification := crm.ContactModify{
		Set:    &crm.ContactPatch{Mobile: crm.Some("1")},
		Add:    &crm.ContactModifyAdd{DataBalance: new(must(crm.ParseNumber("0.10")))},
		Insert: &crm.ContactModifyLists{DataTags: []string{"a"}},
	}
	ann = must(contacts.Modify(ctx, modification, objects.ModifyInput{ID: ann.ID, If: "data.name = 'Ann'"}))
	expect(fmt.Sprintf("%s %s %s", *ann.Data.Mobile, ann.Data.Balance, ann.Data.Tags), "1 0.10 [a]")
	_, err = contacts.Modify(ctx, modification, objects.ModifyInput{ID: acme.ID})
	expect(fault.Is(err, fault.NotFound), true)

	query := objects.ListInput{Where: objects.Where{Filter: filter.New("data.name = ?", "Ann").String()}}
	query.Expand = "data.company"
	page := must(contacts.List(ctx, query))
	company, found := typed.IncludedFrom(page.Included, page.Items[0].Object, *page.Items[0].Data.Company)
	expect(found && *company.Data.Employees == 3, true)
	_, err = contacts.Get(ctx, objects.GetInput{ID: acme.ID})
	expect(fault.Is(err, fault.NotFound), true)
	_, err = contacts.Patch(ctx, crm.ContactPatch{}, objects.PatchInput{ID: acme.ID})
	expect(fault.Is(err, fault.NotFound), true)
	_, err = contacts.Update(ctx, crm.ContactUpdate{}, objects.UpdateInput{ID: acme.ID})
	expect(fault.Is(err, fault.NotFound), true)

	// An object that does not fit leaves the others readable.
	huge := untyped("company", `{"name":"Huge","employees":1e30}`)
	listed := must(companies.List(ctx, objects.ListInput{}))
	expect(len(listed.Items) == 1 && listed.Misfits[0].Object.ID == huge.ID, true)
	var errs []error
	for _, err := range companies.All(ctx, objects.ListInput{Order: "-created_at"}) {
		errs = append(errs, err)
	}
	expect(len(errs) == 2 && errors.As(errs[0], new(*typed.MisfitError)) && errs[1] == nil, true)

	tree := crm.Tree{Value: 1, Children: []crm.Tree{{Value: 2, AdditionalProperties: map[string]bool{"flag": true}}}}
	expect(must(typed.Of(c, crm.TreeType).Create(ctx, tree, objects.CreateInput{})).Data.Children[0].AdditionalProperties["flag"], true)
	expect(string(must(typed.Of(c, crm.ClassType).Create(ctx, nil, objects.CreateInput{})).Object.Data), "{}")

	// Each name survives a round trip.
	odd := untyped("2 awkward-names", `{"":"a","-":"b","FirstName":true,"first-name":1,"firstname":"c","a,b\"c`+"`"+`d\\e\n\u2028${f}":"😀","名前":"d"}`)
	awkward := typed.Of(c, crm.X2AwkwardNamesType)
	data := must(awkward.Get(ctx, objects.GetInput{ID: odd.ID})).Data
	expect(len(data.AdditionalProperties), 0)
	expect(string(must(awkward.Update(ctx, data, objects.UpdateInput{ID: odd.ID})).Object.Data), string(odd.Data))

	var rule rules.CreateInput
	must(0, json.Unmarshal([]byte(os.Getenv("REDACTION")), &rule))
	must(rules.Create.Call(ctx, c, rule))
	hidden := must(contacts.Get(ctx, objects.GetInput{ID: ann.ID})).Data
	expect(*hidden.Salary, crm.Redactable[int64]{Redacted: true, Replacement: "[REDACTED]"})
	expect(hidden.Email, nil)
}
