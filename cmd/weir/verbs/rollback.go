package verbs

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

const (
	// longOutcome is the number of entries above which a table shortens the outcome of a rollback.
	longOutcome = 20
	// shownEntries is the length of each shortened list.
	shownEntries = 3
)

// adjustRollback adds the advice on the mode fields, and the short table.
func (v *verb) adjustRollback() {
	if v.perform == nil {
		v.perform = v.rollBack
	}

	v.shortenOutcome()
}

// PreviewSteps is AllSteps for a rollback, but ends after the first step whose outcome is enough.
func PreviewSteps(c *cobra.Command, runner op.Runner, enough func(*temporal.Outcome) bool) op.Runner {
	steps, ok := AllSteps(c, temporal.Create.Operation, runner).(stepper)
	if !ok {
		return runner
	}

	steps.command = nil // a dry run has nothing to continue
	steps.enough = onOutcome(enough)

	return steps
}

// onOutcome returns a test of replies for a test of outcomes, which may be nil.
func onOutcome(test func(*temporal.Outcome) bool) func(*op.Reply) bool {
	return func(reply *op.Reply) bool {
		var o temporal.Outcome

		return test != nil && op.Unmarshal(reply.Output, &o) == nil && test(&o)
	}
}

// shortenOutcome makes the conflicts of a large rollback easy to find. All denials, rights and warnings stay in the table.
func (v *verb) shortenOutcome() {
	v.shorten = func(c *cobra.Command, raw op.JSON) (op.JSON, error) {
		var o temporal.Outcome
		if err := op.Unmarshal(raw, &o); err != nil {
			return nil, fmt.Errorf("read the response: %w", err)
		}
		if o.EntryCount <= longOutcome {
			return raw, nil
		}
		var counts []string
		for _, list := range []struct {
			name string
			ids  *[]urn.ID
		}{
			{"rolled_back", &o.RolledBack},
			{"rollback_trace_ids", &o.RollbackTraceIDs},
			{"skipped", &o.Skipped},
			{"denied", &o.Denied},
			{"would_rollback", &o.WouldRollback},
			{"would_skip", &o.WouldSkip},
			{"would_deny", &o.WouldDeny},
		} {
			if n := len(*list.ids); n > 0 {
				counts = append(counts, fmt.Sprintf("%s %d", list.name, n))
				*list.ids = (*list.ids)[:min(n, shownEntries)]
			}
		}
		o.Ranges = o.Ranges[:min(len(o.Ranges), shownEntries)]
		o.Reasons = shortenReasons(o.Reasons)
		c.PrintErrf("entries: %s; long lists are shortened, unless you use -o wide or -o json\n", strings.Join(counts, ", "))
		return op.Marshal(o)
	}
}

// shortenReasons keeps all denials, and the first skipped entries for each cause, because a skipped change may still be in effect.
func shortenReasons(reasons []temporal.Reason) (kept []temporal.Reason) {
	seen := map[string]int{}
	for _, r := range reasons {
		cause := r.Detail
		if strings.HasPrefix(cause, temporal.RolledBackBy) {
			cause = temporal.RolledBackBy
		}
		seen[cause]++
		if r.Code != "skipped" || seen[cause] <= shownEntries {
			kept = append(kept, r)
		}
	}
	return kept
}
