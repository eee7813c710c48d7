// Package mistakes has an error in exactly the lines that end with a comment.
package mistakes

import (
	"context"

	"github.com/weir-store/weir/client/typed"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"

	"program/crm"
)

func _(ctx context.Context, c op.Runner) {
	contacts := typed.Of(c, crm.ContactType)
	got, _ := contacts.Get(ctx, objects.GetInput{})
	page, _ := contacts.List(ctx, objects.ListInput{})
	company, _ := typed.Included(page.Included, *got.Data.Company)

	_ = crm.ContcatType                                                      // a misspelled type
	contacts.Create(ctx, crm.ContactCreate{Nmae: ""}, objects.CreateInput{}) // a misspelled field
	contacts.Create(ctx, crm.CompanyCreate{}, objects.CreateInput{})         // the data of another type
	contacts.Update(ctx, crm.ContactUpdate{Name: 1}, objects.UpdateInput{})  // another kind
	contacts.Update(ctx, got.Data, objects.UpdateInput{})                    // data that may be redacted
	contacts.Patch(ctx, crm.ContactUpdate{}, objects.PatchInput{})           // not a patch
	contacts.Upsert(ctx, crm.ContactCreate{Name: 1}, portable.UpsertInput{}) // another kind
	_ = crm.ContactCreate{Balance: new("ten")}                               // a string for a number
	_ = crm.ContactPatch{Name: crm.Null[string]()}                           // a required field cannot be removed
	_ = crm.ContactPatch{Mobile: crm.Some(1)}                                // another kind
	contacts.Modify(ctx, crm.CompanyModify{}, objects.ModifyInput{})         // the change of another type
	_ = crm.ContactModifyAdd{DataName: new(int64(1))}                        // not a number
	_ = crm.ContactModifyLists{DataTags: []int{1}}                           // another kind of item
	_ = got.Data.Nmae                                                        // a misspelled field of a get
	_ = page.Items[0].Data.Nmae                                              // a misspelled field of a list
	_ = company.Data.Email                                                   // a company has no such field
	_ = *got.Data.Salary + 1                                                 // a hidden number can be a string
}
