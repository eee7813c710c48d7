package contract

import (
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// listsPerPage is the number of pages of object.list that one page of a check covers.
const listsPerPage = op.PageScan / op.MaxLimit

// maxPageFindings limits the findings in one page of a check.
const maxPageFindings = 50

// CheckInput selects a page of the objects of a type.
type CheckInput struct {
	Trial
	Cursor  string `json:"cursor,omitempty" op:"max=128" doc:"next_cursor of the previous page"`
	AllData bool   `json:"all_data,omitempty" doc:"check the objects of all owners; requires the permission data.read"`
}

// FailingObject is an object that does not satisfy a schema.
type FailingObject struct {
	ID      urn.ID      `json:"id" doc:"ID of the object"`
	Version uint64      `json:"version" doc:"the version that was checked"`
	Errors  []Violation `json:"errors" doc:"at most 50 violations"`
}

// CheckPage is the result for some objects of a type.
type CheckPage struct {
	Checked    int             `json:"checked" doc:"the number of objects that this page covers"`
	Items      []FailingObject `json:"items" doc:"the objects that fail"`
	Revision   uint64          `json:"revision" doc:"the revision of the objects and the contracts; the same for all pages"`
	NextCursor op.Cursor       `json:"next_cursor" doc:"pass it as cursor to get the next page; null on the last page"`
	HasMore    bool            `json:"has_more" doc:"whether there may be more objects"`
	Covers     string          `json:"covers" op:"enum=readable|all" doc:"readable if the check covers only the objects that you can read, or all with all_data"`
	Denied     uint64          `json:"denied,omitempty" doc:"with all_data: the number of objects that this page leaves out, because a rule denies you to read them"`
	op.Examined
}

// The values of CheckPage.Covers.
const (
	CoversReadable = "readable"
	CoversAll      = "all"
)

// Check validates the stored objects of a type.
var Check = op.NewQuery(Ops, op.Spec[CheckInput, CheckPage]{
	Name:    "check",
	Summary: "Find the objects of a type that do not satisfy its contracts, or a schema.",
	Doc: "It checks the objects that object.list returns to you, or with all_data all of the type, and counts " +
		"as a read of each. Without a schema, it also lists references whose target you cannot read, or that is " +
		"deleted. A page covers at most 1,000 objects, " +
		"or about a second of work. The command line continues to the last page, and exits with 1 if an object fails.",
	Route:   "POST /v1/contracts/{type}/check",
	Access:  Readable("read"),
	Faults:  []fault.Code{fault.NotFound, fault.PermissionDenied, fault.ValidationFailed, fault.EvaluationLimit, fault.InvalidCursor},
	Example: CheckInput{Trial: Trial{Type: example.Type}},
	Result: CheckPage{
		Checked: 12, Items: []FailingObject{{sample.Object, 1, exampleErrors}}, Revision: 42, Covers: CoversReadable,
	},
	Cost:    listsPerPage,
	Schema:  3,
	Options: []op.Option{op.ManyNames},
	Needs:   Needs,
}, func(v *op.View, in CheckInput) (page CheckPage, err error) {
	list := objects.ListInput{Type: in.Type, AllData: in.AllData, Paging: op.Paging{Limit: op.MaxLimit}}
	if d := op.Authorize(objects.List.Operation, *v, list); !d.Allowed { // verdicts reveal content
		return page, &op.AccessDenied{Fault: d.Fault(op.None), Action: "list", Decision: *d}
	}
	if in.Cursor == "" {
		return in.page(v, list)
	}
	number, after, _ := strings.Cut(in.Cursor, ":")
	revision, err := strconv.ParseUint(number, 10, 64)
	if err != nil || revision == 0 || revision > v.Now.Revision() || !urn.IsValid(urn.ID(after), urn.PrefixObject) {
		return page, op.ForeignCursor()
	}
	list.Cursor = after
	v.AtRevision(revision, func(past state.View) {
		then := *v
		then.View = past
		page, err = in.page(&then, list)
	})
	return page, err
})

// page checks the objects from the cursor of a list on.
func (in *CheckInput) page(v *op.View, list objects.ListInput) (CheckPage, error) {
	schemas, f := in.schemas(v)
	if f != nil {
		return CheckPage{}, f
	}
	c := checker{view: v, schemas: schemas, budget: Budget{Turn: op.TurnOf(v)}, page: CheckPage{Items: []FailingObject{}, Revision: v.Revision()}}
	c.trial = &in.Trial
	c.references = len(in.Schema) == 0
	if c.renamed, f = in.renamedFields(v); f != nil {
		return CheckPage{}, f
	}

	c.page.Covers = CoversReadable
	if in.AllData {
		c.page.Covers = CoversAll
	}

	for range listsPerPage {
		out, err := objects.List.Answer(v, list)
		if err != nil {
			return CheckPage{}, err
		}
		listed := out.(op.Page[objects.Object])
		for i := range listed.Items {
			c.check(&listed.Items[i])
			if c.isFull() {
				list.Limit = i + 1
				err := c.countDeniedIn(list, listed.Denied)
				return c.page.continuedAfter(string(listed.Items[i].ID)), err
			}
		}
		c.countDenied(listed.Denied)
		if !listed.HasMore {
			if !in.AllData && in.Cursor == "" && c.page.Checked == 0 {
				c.report(nothingChecked())
			}

			return c.page, nil
		}
		list.Cursor = string(listed.NextCursor)
	}
	return c.page.continuedAfter(list.Cursor), nil
}

func (p CheckPage) continuedAfter(id string) CheckPage {
	p.NextCursor, p.HasMore = op.Cursor(strconv.FormatUint(p.Revision, 10)+":"+id), true
	return p
}

// checker fills a page of a check.
type checker struct {
	view    *op.View
	trial   *Trial
	schemas []Schema
	budget  Budget
	page    CheckPage
	// size is the length of the errors in the page.
	size int
	// references reports whether the stored contracts are checked, and so their references too.
	references bool
	// renamed are the fields whose paths must not have different values.
	renamed rename.Fields
	// reported has the hidden paths and the references for which the page has a finding.
	reported []string
}

func (c *checker) check(o *objects.Object) {
	if len(o.Data) == 0 { // its key was destroyed
		return
	}
	c.page.Checked++
	errors, f := violations(c.validator(o.ID), c.schemas, o.Data, &c.budget)
	c.budget.Spend(len(o.Data) / 2) // reading and parsing
	if f != nil {
		errors = unchecked(f)
	}

	if c.renamed != nil {
		conflicts, f := c.trial.conflicts(c.view, c.renamed, o.Data, c.view.Mask(o.ID), &c.budget)
		if f != nil {
			conflicts = unchecked(f)
		}

		errors = withConflicts(errors, conflicts)
	}

	if c.references {
		errors = append(errors, c.checkReferences(o, MaxErrors-len(errors))...)
	}

	for _, e := range errors {
		c.size += 64 + len(e.Pointer) + len(e.Detail)
	}
	if len(errors) > 0 {
		c.page.Items = append(c.page.Items, FailingObject{o.ID, o.Version, shown(errors)})
	}
}

// unchecked returns the violation for data that have no verdict.
func unchecked(f *fault.Fault) []fault.Item {
	return []fault.Item{{Pointer: "/data", Code: string(f.Code), Detail: f.Detail}}
}

// countDenied adds objects that a rule has kept out of the check.
func (c *checker) countDenied(n uint64) {
	c.page.Denied += n
	if n > 0 && c.isNew("denied") {
		c.report(deniedObjects())
	}
}

// countDeniedIn is countDenied for the first part of a page of a list. whole is the number for all of that page.
func (c *checker) countDeniedIn(part objects.ListInput, whole uint64) error {
	if whole == 0 {
		return nil
	}

	out, err := objects.List.Answer(c.view, part)
	if err == nil {
		c.countDenied(out.(op.Page[objects.Object]).Denied)
	}

	return err
}

// validator returns the validator for the data of an object as the caller reads them, and reports their hidden paths.
func (c *checker) validator(object urn.ID) Validator {
	mask := c.view.Mask(object)
	val := validatorFor(c.view, mask)
	if mask == nil {
		return val
	}

	for _, path := range mask.Paths() {
		if c.isNew("hidden " + path) {
			c.report(hiddenField(path))
		}
	}

	return redactedValidator{val, mask}
}

// isNew reports whether the page has no finding about a subject yet, and has room for one. It then notes the subject.
func (c *checker) isNew(subject string) bool {
	if len(c.reported) == maxPageFindings || slices.Contains(c.reported, subject) {
		return false
	}

	c.reported = append(c.reported, subject)

	return true
}

func (c *checker) report(x op.GuardFinding) {
	c.page.SetFindings(append(optional.Or(c.page.Findings, nil), x))
}

// isFull reports whether the next object might get fewer steps than a write of it would.
func (c *checker) isFull() bool {
	return c.size > pageBytes || c.budget.spent+len(c.schemas)*Steps > sharedSteps
}
