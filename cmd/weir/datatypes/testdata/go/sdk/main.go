// A correct program for the module that weir sdk go writes.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"weir"
	"weir/filter"
	"weir/typed"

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
	store := weir.New(os.Getenv("WEIR_SERVER"), os.Getenv("WEIR_TOKEN"))
	companies, contacts := typed.Of(store, crm.CompanyType), typed.Of(store, crm.ContactType)

	acme, existing, err := companies.Upsert(ctx, crm.CompanyCreate{Name: "Acme"}, weir.ObjectUpsertInput{Key: "name"})
	expect(must(existing, err), false)
	acme.Data.Employees = new(int64(3))
	must(companies.Update(ctx, acme.Data, weir.ObjectUpdateInput{ID: acme.ID}))

	for _, name := range []string{"Ann", "Ben", "Cy"} {
		data := crm.ContactCreate{Name: name, Company: new(crm.CompanyID(acme.ID))}
		created := must(contacts.Create(ctx, data, weir.ObjectCreateInput{}))
		expect(created.Data.Plan, crm.ContactPlanFree)
		must(contacts.Patch(ctx, crm.ContactPatch{Mobile: crm.Some("1")}, weir.ObjectPatchInput{ID: created.ID}))
	}

	page := must(contacts.List(ctx, weir.ObjectListInput{Filter: filter.New("data.name = ?", "Ben").String(), Expand: "data.company"}))
	company, found := typed.IncludedFrom(page.Included, page.Items[0].Object, *page.Items[0].Data.Company)
	expect(found && *company.Data.Employees == 3 && company.Version == 2, true)

	modification := crm.ContactModify{Add: &crm.ContactModifyAdd{DataBalance: new(must(crm.ParseNumber("0.10")))}}
	modified := must(contacts.Modify(ctx, modification, weir.ObjectModifyInput{ID: page.Items[0].ID}))
	expect(modified.Data.Balance.String(), "0.10")

	names := ""
	for contact, err := range contacts.All(ctx, weir.ObjectListInput{Limit: 1, Offset: 1}) {
		names += must(contact, err).Data.Name + *contact.Data.Mobile
	}
	expect(names, "Ben1Cy1")

	var problem *weir.Problem
	_, err = contacts.Get(ctx, weir.ObjectGetInput{ID: acme.ID})
	expect(errors.As(err, &problem) && problem.Code == "not-found", true)
	_, err = contacts.Patch(ctx, crm.ContactPatch{}, weir.ObjectPatchInput{ID: acme.ID})
	expect(errors.As(err, &problem) && problem.Code == "not-found", true)
	_, err = contacts.Update(ctx, crm.ContactUpdate{}, weir.ObjectUpdateInput{ID: acme.ID})
	expect(errors.As(err, &problem) && problem.Code == "not-found", true)
}
