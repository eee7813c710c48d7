package integrations

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

// pending is a change whose before-hooks have not run yet.
type pending struct {
	point string
	// tenant is the organization of the change, or else the caller.
	caller, agent, tenant urn.ID
	// withEffect is the item for the plugins that check rollbacks.
	item, withEffect op.JSON
	runs             []run
	// withheld is input.withheld.
	withheld bool
	// total and plugins are the size of the items and the plugins of the call so far.
	total   int
	plugins map[urn.ID]*Row

	skipped []byte
	refusal *fault.Fault
}

// run is a step with its plugin.
type run struct {
	step
	plugin *Row
}

// maxInput is the size of the items of one run, unless there is only one. The time limit of a run grows up to about this size.
const maxInput = 512 << 10

// Answer runs the before-hooks for the deferred questions of a rehearsal. A plugin gets the items of a call together.
func Answer(ctx context.Context, rt Runtime, sealer op.Sealer, deferred []op.Deferred) ([]op.Answer, error) {
	all := slicesx.Map(deferred, func(d op.Deferred) *pending { return d.Item.(*pending) })
	plugins := slices.SortedFunc(maps.Values(all[0].plugins), func(a, b *Row) int {
		return cmp.Or(cmp.Compare(min(len(a.OrgID), 1), min(len(b.OrgID), 1)), cmp.Compare(a.Priority, b.Priority), cmp.Compare(a.ID, b.ID))
	})
	for _, p := range plugins {
		for _, point := range [...]string{objects.PointWrite, objects.PointDelete, objects.PointProject, objects.PointDeploy} {
			if err := (&hookRun{rt, sealer, p, point}).checkAll(ctx, all); err != nil {
				return nil, err
			}
		}
	}
	answers := make([]op.Answer, len(all))
	for i, p := range all {
		answers[i] = op.Answer{Question: deferred[i].Question, Value: p.skipped}
		if p.refusal != nil {
			encoded, err := p.refusal.MarshalJSON()
			if err != nil {
				return nil, err
			}
			answers[i].Value, answers[i].Refused = encoded, true
		}
	}
	return answers, nil
}

// hookRun runs one plugin for one point.
type hookRun struct {
	runtime Runtime
	sealer  op.Sealer
	plugin  *Row
	point   string
}

// find returns the run of the plugin for a change, unless it has none or an earlier plugin has decided.
func (h *hookRun) find(p *pending) (run, bool) {
	i := slices.IndexFunc(p.runs, func(r run) bool { return r.plugin == h.plugin })
	if i < 0 || p.point != h.point || p.refusal != nil {
		return run{}, false
	}
	return p.runs[i], true
}

// itemOf returns a change as the plugin gets it.
func (h *hookRun) itemOf(p *pending) op.JSON {
	if r, _ := h.find(p); r.rollbacks {
		return p.withEffect
	}
	return p.item
}

// checkAll gives the plugin its changes in parts, each of one caller. After a failure, it is not run for the others.
func (h *hookRun) checkAll(ctx context.Context, all []*pending) error {
	rest := slices.DeleteFunc(slices.Clone(all), func(p *pending) bool {
		_, ok := h.find(p)
		return !ok
	})
	slices.SortStableFunc(rest, func(a, b *pending) int { return cmp.Compare(a.caller, b.caller) })

	for len(rest) > 0 {
		n := 1
		for size := len(rest[0].item); n < len(rest) && rest[n].caller == rest[0].caller; n++ {
			size += len(rest[n].item)
			if size > maxInput {
				break
			}
		}

		err := h.check(ctx, rest[:n])
		if cause, failed := errors.AsType[Failure](err); failed {
			return h.fail(rest, cause)
		}
		if err != nil {
			return err
		}
		rest = rest[n:]
	}
	return nil
}

// memberPlugin is the member of the faults of hooks that names the plugin.
const memberPlugin = "plugin_id"

// fail skips the plugin for the changes that allow it, and refuses the others. If another attempt can succeed, it returns a retryable
// fault for the whole call instead of a refusal.
func (h *hookRun) fail(changes []*pending, cause Failure) error {
	if cause != Overloaded {
		h.runtime.CountFailure(h.plugin.ID)
	}
	failed := fault.New(fault.HookFailed, "the plugin %s failed to check this (%s); ask one of its managers to repair or suspend it", h.plugin.Name, string(cause)).
		With(memberPlugin, string(h.plugin.ID)).With("cause", string(cause))
	for _, p := range changes {
		switch r, _ := h.find(p); {
		case r.optional:
			p.skipped = append(p.skipped, h.plugin.ID...)
		case cause == Overloaded:
			return h.retryLater(cause, "this node is too busy to run the plugin %s in time; nothing was changed, try again or send fewer items")
		case cause == ModuleUnavailable:
			return h.retryLater(cause, "this node cannot load the plugin %s now; nothing was changed, try again or ask an operator to read its log")
		default:
			p.refusal = failed
		}
	}
	return nil
}

// retryLater returns a retryable fault. format has a verb for the name of the plugin.
func (h *hookRun) retryLater(cause Failure, format string) error {
	return fault.New(fault.DependencyUnavailable, format, h.plugin.Name).
		With(memberPlugin, string(h.plugin.ID)).With("cause", string(cause)).With("retry_after", int64(1))
}

// BeforeInput is the standard input of a before-hook.
type BeforeInput struct {
	Hook     string    `json:"hook"`
	CallerID urn.ID    `json:"caller_id"`
	AgentID  urn.ID    `json:"agent_id,omitempty"`
	Config   op.JSON   `json:"config"`
	Items    []op.JSON `json:"items"`
}

// Refusal is one reason in the output of a before-hook.
type Refusal struct {
	Index   uint64 `json:"index"`
	Reason  string `json:"reason"`
	Pointer string `json:"pointer,omitempty"`
}

// InvalidOutput is the Failure of a before-hook whose output is neither {} nor a list of refusals.
const InvalidOutput Failure = "invalid-output" //nolint:errname // it is an outcome

// ParseOutput returns the refusals in the output of a before-hook for a number of items. The error wraps InvalidOutput, and may
// quote the output.
func ParseOutput(output []byte, items int) ([]Refusal, error) {
	var out struct {
		Refuse *[]Refusal `json:"refuse"`
	}
	switch f := op.ParseInto(output, &out); {
	case f != nil:
		return nil, fmt.Errorf("%w: %s", InvalidOutput, f.Detail)
	case out.Refuse == nil:
		return nil, nil
	case slices.ContainsFunc(*out.Refuse, func(r Refusal) bool { return r.Index >= uint64(items) }):
		return nil, fmt.Errorf("%w: an index is not the position of an item", InvalidOutput)
	}
	return *out.Refuse, nil
}

func (h *hookRun) check(ctx context.Context, changes []*pending) error {
	text, err := op.Marshal(BeforeInput{
		Hook: h.point, CallerID: changes[0].caller, AgentID: changes[0].agent, Config: h.plugin.Configuration(),
		Items: slicesx.Map(changes, h.itemOf),
	})
	if err != nil {
		return err
	}
	output, err := h.runtime.RunBefore(ctx, h.plugin, changes[0].tenant, text)
	if err != nil {
		return err
	}
	refusals, err := ParseOutput(output, len(changes))
	byItem := make([][]Refusal, len(changes))
	for _, r := range refusals {
		byItem[r.Index] = append(byItem[r.Index], r)
	}
	withheld := slices.ContainsFunc(changes, func(p *pending) bool { return p.withheld }) // a reason can quote any item of its run
	for i := 0; i < len(changes) && err == nil; i++ {
		switch {
		case len(byItem[i]) == 0:
		case withheld:
			changes[i].refusal, err = h.refusal([]Refusal{{Reason: reasonWithheld}})
		default:
			changes[i].refusal, err = h.refusal(byItem[i])
		}
	}
	return err
}

const reasonWithheld = "the reason is not shown, because the plugin has checked content that you cannot read"

// The refusals of 500 items must fit into a log entry.
const (
	maxRefusals = 3
	maxReasons  = 480 // bytes, together
	maxPointer  = 80
)

// refusal returns the fault for the refusals of one item. Their pointers and reasons may quote content, so they are sealed.
func (h *hookRun) refusal(refusals []Refusal) (*fault.Fault, error) {
	refusals = refusals[:min(len(refusals), maxRefusals)]
	sealed, err := h.sealer.SealShown(strings.Join(slicesx.Map(refusals, func(r Refusal) string {
		pointer := "/" + strings.TrimPrefix(cmp.Or(r.Pointer, "data"), "/")
		return oneLine(pointer, maxPointer) + "\t" + cmp.Or(oneLine(r.Reason, maxReasons/len(refusals)), "no reason was given")
	}), "\n"))
	return fault.New(fault.HookRefused, "the plugin %s refused this", h.plugin.Name).With(memberPlugin, string(h.plugin.ID)).With(fault.MemberReason, sealed), err
}

// oneLine returns the start of a text, with spaces in place of control characters.
func oneLine(text string, size int) string {
	return strings.TrimSpace(strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, strings.ToValidUTF8(text[:min(len(text), size)], "")))
}
