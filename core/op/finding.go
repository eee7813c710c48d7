package op

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// GuardFinding is a reason why a guard has no effect, or less than it appears to have.
type GuardFinding struct {
	Code    string `json:"code" doc:"the kind of the problem, such as rule-unbound; codes never change"`
	Pointer string `json:"pointer" doc:"the JSON Pointer of the cause in the input that creates the guard; empty for the whole guard"`
	Detail  string `json:"detail" doc:"the problem"`
	Fix     string `json:"fix" doc:"the likely fix"`

	ObjectID urn.ID `json:"object_id,omitempty" doc:"for field-conflict, the object; for command-split in a merge, the object whose change is left out"`
	// Paths is a pointer, so that programs can compare findings.
	Paths *[]string `json:"paths,omitempty" doc:"for field-conflict, the JSON Pointers of the fields with later changes"`
}

// The codes of the findings that describe a correct call; see GuardFinding.IsNotice.
const (
	CodeSentToPartner    = "sent-to-partner"
	CodeCopiesNotCovered = "copies-not-covered"
)

// IsNotice reports whether the finding is about a correct call, which strict accepts.
func (f GuardFinding) IsNotice() bool {
	return f.Code == CodeSentToPartner || f.Code == CodeCopiesNotCovered
}

// Warning returns the finding as a text for the released fields warning and warnings.
func (f GuardFinding) Warning() string { return f.Detail + "; " + f.Fix }

// Examined is embedded in the output of a command that has an Examiner. Its handler leaves it empty, since the node
// that receives the call adds the findings to the reply.
type Examined struct {
	// Findings is a pointer, so that programs can compare outputs.
	Findings *[]GuardFinding `cbor:"-" json:"findings,omitempty" doc:"why a guard has no effect, or less than it appears to have; absent if there is no reason"`
}

// SetFindings replaces the findings. An empty list leaves the field absent.
func (f *Examined) SetFindings(all []GuardFinding) {
	f.Findings = nil
	if len(all) > 0 {
		f.Findings = &all
	}
}

// AddsFindings lets a command whose output is Nothing have an Examiner. A reply with findings then has an Examined as
// its output.
func AddsFindings(o *Operation) { o.HasFindings = true }

// Strictness is embedded in the input of a command that has an Examiner.
type Strictness struct {
	Strict bool `json:"strict,omitempty" op:"unlogged" doc:"fail with validation-failed, and change nothing, if the reply would have findings"`
}

// IsStrict reports whether a decoded input has strict: true.
func IsStrict(in any) bool {
	s, ok := in.(interface{ isStrict() bool })
	return ok && s.isStrict()
}

func (s Strictness) isStrict() bool { return s.Strict }

// Examiner computes the findings of a command.
type Examiner struct {
	command *Operation
	run     func(v *View, in, out any) []GuardFinding
	// member and possible are the precondition; see If.
	member   string
	possible func(call Applied) bool `wiring:"optional"`
}

// Examine returns the Examiner of a command whose output embeds Examined. The function gets the state after the call,
// or after its whole batch, with the caller's rights. It runs on the receiving node, so it needs no feature level. Its
// result must not depend on anything that the caller may not see.
func Examine[In, Out any](c Command[In, Out], run func(v *View, in In, out Out) []GuardFinding) Examiner {
	untyped := func(v *View, in, out any) []GuardFinding { return run(v, in.(In), out.(Out)) }

	return Examiner{command: c.Operation, run: untyped}
}

// If adds a precondition, for a frequent command that rarely has findings. An examination decodes the input and the
// output, and waits until the node has applied the call. The node skips it unless the input has the member, and
// possible returns true. Either can be omitted.
func (e Examiner) If(member string, possible func(call Applied) bool) Examiner {
	e.member = member
	e.possible = possible

	return e
}

// MergeExaminers returns one Examiner for each command. It runs all that the command has if the precondition of any is
// met, so a precondition must only save work.
func MergeExaminers(all []Examiner) (merged []Examiner) {
	for _, e := range all {
		i := slices.IndexFunc(merged, func(other Examiner) bool { return other.command == e.command })
		if i < 0 {
			merged = append(merged, e)
			continue
		}

		first := merged[i]
		merged[i] = Examiner{
			command: e.command,
			run: func(v *View, in, out any) []GuardFinding {
				return append(first.run(v, in, out), e.run(v, in, out)...)
			},
			possible: func(call Applied) bool { return first.isMet(call) || e.isMet(call) },
		}
	}

	return merged
}

// isMet reports whether a call meets the whole precondition.
func (e Examiner) isMet(call Applied) bool {
	if _, given := call.Input.Get(e.member); e.member != "" && !given {
		return false
	}

	return e.possible == nil || e.possible(call)
}

// Applied is a successful operation, as the precondition of an Examiner sees it.
type Applied struct {
	// OrgID is View.OrgID of the call.
	OrgID urn.ID
	// Input has the values of its references to earlier results.
	Input  canon.Value
	Output JSON
	// Earlier are the outputs before it in its batch.
	Earlier [][]byte
	// Peek calls fn with the state that the node has now, which can be older than the call. It does not call fn if it
	// cannot read the state.
	Peek func(fn func(v state.View))
}

// ID returns a member of the input; empty if it is absent.
func (a Applied) ID(member string) urn.ID {
	value, _ := a.Input.Get(member)
	return urn.ID(value.Text)
}

// MayExamine reports whether an operation has an Examiner, and its logged input has the member of the precondition.
func (c *Catalog) MayExamine(o *Operation, logged canon.Value) bool {
	if !o.HasFindings {
		return false
	}

	e := c.examiner(o)
	if e == nil || e.member == "" {
		return e != nil
	}

	_, given := logged.Get(e.member)

	return given
}

// MeetsPrecondition checks the rest of the precondition, after MayExamine. The call has its logged input.
func (c *Catalog) MeetsPrecondition(o *Operation, call Applied) bool {
	e := c.examiner(o)
	if e.possible == nil {
		return true
	}

	var f *fault.Fault
	call.Input, f = Resolve(o, call.Input, call.Earlier, feature.NestedResults.Level()) // it parses the least

	return f != nil || e.possible(call)
}

// Examines reports whether an operation has an Examiner.
func (c *Catalog) Examines(o *Operation) bool { return o.HasFindings && c.examiner(o) != nil }

func (c *Catalog) examiner(o *Operation) *Examiner {
	all := state.LayerOf[Wiring](c.wiring).Examiners
	for i := range all {
		if all[i].command == o || all[i].command == o.variantOf {
			return &all[i]
		}
	}

	return nil
}

// FindingsOf runs the Examiner of an operation. logged is its input in the log, and outputs has the results of its call
// up to its own.
func FindingsOf(v *View, o *Operation, logged canon.Value, outputs [][]byte) ([]GuardFinding, error) {
	last := len(outputs) - 1
	resolved, f := Resolve(o, logged, outputs[:last], v.FeatureLevel())
	if f != nil {
		return nil, f
	}

	in, f := Load(o, resolved)
	if f != nil {
		return nil, f
	}

	out, err := decodeOutput(o, outputs[last])
	if err != nil {
		return nil, err
	}

	return v.Catalog.examiner(o).run(v, in, out.Interface()), nil
}

// WithFindings returns an output with some findings.
func WithFindings(o *Operation, raw JSON, all []GuardFinding) (JSON, error) {
	if len(all) == 0 {
		return raw, nil
	}

	if _, empty := o.Result.(Nothing); empty {
		return Marshal(Examined{Findings: &all})
	}

	return EditOutput(o, raw, func(out any) { out.(findingsSetter).SetFindings(all) })
}

// findingsSetter is a pointer to an output that embeds Examined. An output with a released field for warnings can have
// its own method, which repeats the findings there for released programs.
type findingsSetter interface{ SetFindings(all []GuardFinding) }

// RefusedAsStrict returns the fault of a call with strict: true that would have some findings.
func RefusedAsStrict(all []GuardFinding) *fault.Fault {
	f := fault.New(fault.ValidationFailed, "strict allows no findings: %s", all[0].Warning())
	for _, x := range all {
		f = f.At(fault.Item{Pointer: x.Pointer, Code: x.Code, Detail: x.Warning()})
	}

	return f
}
