package compliance

import (
	"encoding/hex"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// RunInput selects the checks to run.
type RunInput struct {
	Checks string `json:"checks,omitempty" op:"query,max=1024" doc:"a comma-separated list of checks; all when absent"`
	op.Paging
}

// rowsPerPage is the number of rows that one page checks. Further pages check the same revision as
// the first.
const rowsPerPage = 20_000

// Run runs the checks on one revision, with a limited number of rows per page.
var Run = op.NewQuery(Ops, op.Spec[RunInput, op.Page[Result]]{
	Name:    "run",
	Summary: "Check the invariants on all stored data.",
	Doc:     "Requires cluster administrator rights or the permission audit.read. Each page checks a limited number of rows; an unfinished check continues on the next page. Further pages require the parameter at with the revision of the first page. weir compliance run does this automatically.",
	Route:   "GET /v1/compliance/run",
	Access:  op.Anyone("access_check"),
	Faults:  []fault.Code{fault.PermissionDenied, fault.ValidationFailed, fault.InvalidCursor},
	Example: RunInput{Checks: "trace_integrity,version_integrity"},
	Result:  op.NewPage([]Result{example}, ""),
	Validate: func(in *RunInput) *fault.Fault {
		_, f := selectChecks(in.Checks)
		return f
	},
}, func(v *op.View, in RunInput) (op.Page[Result], error) {
	if err := requireAuditor(v); err != nil {
		return op.Page[Result]{}, err
	}
	page, f := RunPage(v, in, rowsPerPage)
	if f != nil {
		return page, f
	}
	v.AuditRead(op.Record{
		Action: "access_check", Operation: Ops.Noun + ".run", Entity: Ops.Noun, TargetType: Ops.Noun, TargetID: "run",
		Metadata: []fault.Member{{Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)}},
	})
	return page, nil
})

// RunPage returns one page of a run, for which it checks at most budget rows.
func RunPage(v *op.View, in RunInput, budget int) (op.Page[Result], *fault.Fault) {
	selected, f := selectChecks(in.Checks)
	if f != nil {
		return op.Page[Result]{}, f
	}
	from, f := resume(in.Cursor, v.Revision(), selected)
	if f != nil {
		return op.Page[Result]{}, f
	}
	return op.NewPage(run(v, selected, from, budget)), nil
}

// requireAuditor returns a fault unless the caller may check the whole store.
func requireAuditor(v *op.View) error {
	if v.Caller.Holds(op.Administer) || v.Caller.Holds(op.ReadAudit) {
		return v.RequireClusterWide("access_check")
	}
	return fault.New(fault.PermissionDenied, "only cluster administrators and holders of audit.read can run compliance checks")
}

// position is the position at which a run continues: a check, and the last key that it read.
type position struct {
	check string
	after []byte
}

// run runs the checks from the given position until they are complete or the budget is used up.
func run(v *op.View, selected []*check, from position, budget int) ([]Result, op.Cursor) {
	at := 0
	if from.check != "" {
		at = slices.IndexFunc(selected, func(c *check) bool { return c.name == from.check })
	}
	var results []Result
	for ; at < len(selected); at++ {
		k := selected[at]
		if budget == 0 {
			return results, cursor(v, position{check: k.name})
		}
		r := Result{Check: k.name, Details: k.doc, Warnings: []string{}, Violations: []string{}}
		c := checkRun{v: v, ScanPosition: state.ScanPosition{After: from.after, Budget: budget}, result: &r}
		r.Done = c.advance(k)
		r.settle()
		if len(from.after) > 0 {
			r.Empty = false // an earlier page may have had rows
		}
		from.after = nil
		results = append(results, r)
		if !r.Done {
			return results, cursor(v, position{k.name, c.After})
		}
		budget = c.Budget
	}
	return results, ""
}

func cursor(v *op.View, p position) op.Cursor {
	return op.Cursor(strconv.FormatUint(v.Revision(), 10) + "." + p.check + "." + hex.EncodeToString(p.after))
}

// resume parses a cursor, which is valid for one revision.
func resume(text string, revision uint64, selected []*check) (position, *fault.Fault) {
	if text == "" {
		return position{}, nil
	}
	bad := fault.New(fault.InvalidCursor, "the cursor does not belong to this run; start again without a cursor")
	parts := strings.Split(text, ".")
	if len(parts) != 3 || !slices.ContainsFunc(selected, func(c *check) bool { return c.name == parts[1] }) {
		return position{}, bad
	}
	if parts[0] != strconv.FormatUint(revision, 10) {
		return position{}, fault.New(fault.InvalidCursor, "the run checks revision %s; add at=%s to each further page", parts[0], parts[0])
	}
	after, err := hex.DecodeString(parts[2])
	if err != nil {
		return position{}, bad
	}
	return position{parts[1], after}, nil
}

var example = Result{
	Check: "version_integrity", Outcome: Passed, Done: true, Checked: 42, Warnings: []string{}, Violations: []string{},
	Details: "the versions of each object are numbered without gaps and match their commitments",
}
