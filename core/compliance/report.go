package compliance

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
)

// ReportInput selects the parts of the report.
type ReportInput struct {
	Parts string `json:"parts,omitempty" op:"query,max=64" doc:"a comma-separated list of checks, layers and registry; all when absent"`
}

// Layer describes a layer and its parts in this build.
type Layer struct {
	Number     uint64   `json:"number" doc:"the number of the layer"`
	Name       string   `json:"name" doc:"the name of the layer"`
	Present    bool     `json:"present" doc:"whether this build contains the layer"`
	Operations uint64   `json:"operations" doc:"the number of its operations"`
	Tables     []string `json:"tables" doc:"its tables"`
	Invariants []uint64 `json:"invariants" doc:"the numbers of the invariants that the layer must maintain"`
	Checks     []string `json:"checks" doc:"the checks for the layer"`
	Outcome    string   `json:"outcome,omitempty" doc:"passed, failed or unfinished, from the results of its checks; absent without the part checks"`
	Checked    *uint64  `json:"checked,omitempty" doc:"the sum of the rows that its checks have examined; absent without the part checks"`
	Empty      bool     `json:"empty,omitempty" doc:"true if it has passed although its checks have examined no row"`
}

// Topic is an extension or an invariant, with the checks that cover it.
type Topic struct {
	Number  uint64   `json:"number" doc:"its number"`
	Name    string   `json:"name" doc:"its name"`
	Checks  []string `json:"checks" doc:"the checks that cover it"`
	Outcome string   `json:"outcome,omitempty" doc:"passed, failed or unfinished, from the results of its checks; absent without the part checks"`
	Checked *uint64  `json:"checked,omitempty" doc:"the sum of the rows that its checks have examined; absent without the part checks"`
	Empty   bool     `json:"empty,omitempty" doc:"true if it has passed although its checks have examined no row"`
}

// Report is a summary for auditors.
type Report struct {
	GeneratedAt state.Time `json:"generated_at" doc:"the time of the revision"`
	Revision    uint64     `json:"revision" doc:"the revision that was checked"`
	Passed      bool       `json:"passed" doc:"whether no violations were found"`
	Complete    bool       `json:"complete" doc:"false if the store is too large for one reply; use weir compliance run to check everything"`
	Checks      []Result   `json:"checks" doc:"the results of the checks"`
	Layers      []Layer    `json:"layers" doc:"the layers and their parts"`
	Extensions  []Topic    `json:"extensions,omitempty" doc:"the features that span layers; with the part layers"`
	Invariants  []Topic    `json:"invariants,omitempty" doc:"the invariants; with the part layers"`
	// Registry is nil unless requested.
	Registry *registry.Report `json:"registry,omitempty" doc:"statistics of the registry, for its first entries"`
	Text     string           `json:"text" doc:"the report as text"`
}

var parts = []string{"checks", "layers", "registry"}

// Reporting returns a report with a limited number of checked rows.
var Reporting = op.NewQuery(Ops, op.Spec[ReportInput, Report]{
	Name:    "report",
	Summary: "Report on invariants, layers and the registry, as JSON and as text.",
	Doc:     "Requires cluster administrator rights or the permission audit.read. The report checks as many rows as one page of compliance.run; complete is false if there are more.",
	Route:   "GET /v1/compliance/report",
	Access:  op.Anyone("export"),
	Faults:  []fault.Code{fault.PermissionDenied, fault.ValidationFailed},
	Example: ReportInput{Parts: "checks,layers"},
	Result: Report{
		GeneratedAt: sample.Time, Revision: 42, Passed: true, Complete: true, Checks: []Result{example},
		Layers: []Layer{{Number: 3, Name: "objects", Present: true, Operations: 17, Tables: []string{"object"}, Invariants: []uint64{1, 3, 4, 5, 8, 9}, Checks: []string{"version_integrity"}, Outcome: Passed, Checked: new(example.Checked)}},
		Text:   "…",
	},
	Validate: func(in *ReportInput) *fault.Fault {
		for _, p := range strings.Split(in.Parts, ",") {
			if in.Parts != "" && !slices.Contains(parts, p) {
				return fault.InvalidAs("/parts", "unknown-part", "must be a comma-separated list of the names "+strings.Join(parts, ", "))
			}
		}
		return nil
	},
}, func(v *op.View, in ReportInput) (Report, error) {
	if err := requireAuditor(v); err != nil {
		return Report{}, err
	}
	v.AuditRead(op.Record{
		Action: "export", Operation: Ops.Noun + ".report", Entity: Ops.Noun, TargetType: Ops.Noun, TargetID: "report",
		Metadata: []fault.Member{{Name: "as_of", Value: strconv.FormatUint(v.Revision(), 10)}},
	})
	asked := func(part string) bool { return in.Parts == "" || strings.Contains(","+in.Parts+",", ","+part+",") }
	r := Report{GeneratedAt: audit.TimeNear(v.Now, v.Revision()), Revision: v.Revision(), Passed: true, Complete: true, Checks: []Result{}, Layers: []Layer{}}
	if asked("checks") {
		results, more := run(v, checks, position{}, rowsPerPage)
		r.Checks, r.Complete = results, more == ""
		for _, x := range results {
			r.Passed = r.Passed && x.Found == 0
		}
	}
	if asked("layers") {
		r.group(v.Catalog)
	}
	if asked("registry") {
		var err error
		if damage := attempt(func() { err = r.addRegistry(v) }); damage != nil {
			r.Passed = false
			r.Text = r.render() + "\nRegistry: the statistics cannot be computed: " + damage.Error() + "\n"
			return r, nil
		}
		if err != nil {
			return Report{}, err
		}
	}
	r.Text = r.render()
	return r, nil
})

func (r *Report) addRegistry(v *op.View) error {
	out, err := registry.Introspect.Answer(v, registry.IntrospectInput{})
	if err != nil {
		return err
	}
	r.Registry = new(out.(registry.Report))
	return nil
}

// coverage compares the list of layers with this build.
func (r *Report) coverage(c *op.Catalog) []Layer {
	return slicesx.Map(layers, func(l layer) Layer {
		n := l.operations(c)
		sum := r.summarize(l.checks())
		return Layer{
			Number: uint64(l.number), Name: l.doc, Present: n > 0, Operations: uint64(n),
			Tables: l.tables(), Invariants: l.invariants, Checks: l.checks(),
			Outcome: sum.outcome, Checked: sum.checked, Empty: sum.empty,
		}
	})
}

func (r *Report) topics(list []topic) (all []Topic) {
	for _, t := range list {
		names := strings.Fields(t.checks)
		sum := r.summarize(names)
		all = append(all, Topic{
			Number: uint64(len(all) + 1), Name: t.name, Checks: names,
			Outcome: sum.outcome, Checked: sum.checked, Empty: sum.empty,
		})
	}
	return all
}

// summary is the combined result of some checks.
type summary struct {
	outcome string
	checked *uint64
	empty   bool
}

// summarize combines the results of some checks. It returns the zero value if the report has no results.
func (r *Report) summarize(names []string) summary {
	if len(r.Checks) == 0 {
		return summary{}
	}
	sum, done := Result{}, 0
	for _, x := range r.Checks {
		if slices.Contains(names, x.Check) {
			sum.Found += x.Found
			sum.Checked += x.Checked
			if x.Done {
				done++
			}
		}
	}
	sum.Done = done > 0 && done == len(names)
	sum.settle()
	return summary{outcome: sum.Outcome, checked: new(sum.Checked), empty: sum.Empty}
}

// render returns the report as text.
func (r *Report) render() string {
	var b strings.Builder
	verdict := "no violations found"
	switch {
	case !r.Passed:
		verdict = "violations found"
	case len(r.Checks) == 0:
		verdict = "the checks were not run"
	case !r.Complete:
		verdict = "no violations found so far; run all checks to verify the rest"
	}
	fmt.Fprintf(&b, "Compliance at revision %d, %s: %s.\n", r.Revision, r.GeneratedAt, verdict)
	for _, x := range r.Checks {
		fmt.Fprintf(&b, "\n%-16s %s (%d)", outcomeText(x.Outcome, x.Empty), x.Check, x.Checked)
		for _, text := range slices.Concat(x.Problems()) {
			fmt.Fprintf(&b, "\n    %s", text)
		}
	}
	if len(r.Layers) > 0 {
		b.WriteString("\n" + r.renderGroups())
	}
	if r.Registry != nil {
		fmt.Fprintf(&b, "\nRegistry: %d entries, %d duplicates, %d orphans.\n", r.Registry.Entries, len(r.Registry.Duplicates), len(r.Registry.Orphans))
	}
	return b.String()
}

// Grouped returns the results of all checks as text, by layer, extension and invariant.
func Grouped(c *op.Catalog, results []Result) string {
	r := Report{Checks: results}
	r.group(c)
	return r.renderGroups()
}

func (r *Report) group(c *op.Catalog) {
	r.Layers, r.Extensions, r.Invariants = r.coverage(c), r.topics(extensions), r.topics(invariants)
}

func (r *Report) renderGroups() string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n%-21s %10s %7s %7s  %-16s %9s\n", "Layer", "operations", "tables", "checks", "result", "rows")
	for _, l := range r.Layers {
		fmt.Fprintf(&b, "%2d %-18s %10d %7d %7d  %-16s %9s\n",
			l.Number, l.Name, l.Operations, len(l.Tables), len(l.Checks), outcomeText(l.Outcome, l.Empty), countText(l.Checked))
	}
	return b.String() + renderTopics("Extension", r.Extensions) + renderTopics("Invariant", r.Invariants)
}

func renderTopics(title string, topics []Topic) string {
	var b strings.Builder
	fmt.Fprintf(&b, "\n%-32s %-16s %9s  checks\n", title, "result", "rows")
	for _, t := range topics {
		fmt.Fprintf(&b, "%2d %-29s %-16s %9s  %s\n", t.Number, t.Name, outcomeText(t.Outcome, t.Empty), countText(t.Checked), strings.Join(t.Checks, ", "))
	}
	return b.String()
}

func outcomeText(outcome string, empty bool) string {
	if empty {
		return outcome + NoRows
	}
	return cmp.Or(outcome, "-")
}

func countText(checked *uint64) string {
	if checked == nil {
		return "-"
	}
	return strconv.FormatUint(*checked, 10)
}
