package verbs

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
)

// stepwise reports whether the operation is a command that changes many things in steps. Its input has
// a cursor, and its output has next_cursor and has_more.
func (v *verb) stepwise() bool {
	_, ok := v.op.Input.Field("cursor")
	return ok && v.op.Kind == op.KindCommand
}

// steps runs all steps of a command and prints their results as one. The timeout applies to each step.
func (v *verb) steps(c *cobra.Command, runner op.Runner, call *op.Call) error {
	runner = v.target.Patient(runner)
	return v.once(c.Context(), c, AllSteps(c, v.op, runner), call, nil)
}

// AllSteps returns a runner that follows the cursor of a command in steps, unless the flag --all is off.
func AllSteps(c *cobra.Command, o *op.Operation, runner op.Runner) op.Runner {
	if c.Flags().Lookup("all").Value.String() != "false" {
		return stepper{Runner: runner, output: o.Output, command: c}
	}
	return runner
}

// stepper repeats a command with the cursor of its last output until it is complete.
type stepper struct {
	op.Runner
	output *op.Shape
	// command prints how to continue after an error. It may be nil.
	command *cobra.Command
	// enough reports whether the steps end early after a reply. It may be nil.
	enough func(*op.Reply) bool
}

// Run implements op.Runner. Each step has an idempotency key of its own, derived from the first, so
// that a retry with --idempotency-key repeats no step.
func (s stepper) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	reply, err := s.Runner.Run(ctx, call)
	if err != nil || !hasMore(reply) {
		return reply, err
	}
	input := map[string]json.RawMessage{}
	if err := json.Unmarshal(call.Input, &input); err != nil {
		return nil, fmt.Errorf("input: %w", err)
	}
	var results []map[string]json.RawMessage
	for next := *call; ; {
		var result map[string]json.RawMessage
		if err := json.Unmarshal(reply.Output, &result); err != nil {
			return nil, fmt.Errorf("the response is not an object: %w", err)
		}
		results = append(results, result)
		if !hasMore(reply) || (s.enough != nil && s.enough(reply)) {
			reply.Output = s.combine(results)
			return reply, nil
		}
		input["cursor"] = result["next_cursor"]
		if next.Input, err = op.Marshal(input); err != nil {
			return nil, err
		}
		next.IdempotencyKey = fmt.Sprintf("%s-%d", call.IdempotencyKey, len(results)+1)
		if reply, err = s.Runner.Run(ctx, &next); err != nil {
			if s.command != nil {
				flags := s.resumeFlags(call, input, err)
				s.command.PrintErrf("steps completed: %d; to continue, repeat the command%s\n", len(results), flags)
			}

			return nil, err
		}
	}
}

// resumeFlags returns the flags that continue a command after an error. They include the period, because relative
// times would select other changes later. A command that does not offer a cursor skips its completed steps.
func (s stepper) resumeFlags(call *op.Call, input map[string]json.RawMessage, err error) string {
	var flags strings.Builder
	if conflictAdvice(s.command, call, err) != "" {
		flags.WriteString(" --partial")
	}
	if modeOf(call) == temporal.Fields && !s.command.Flags().Changed("mode") { // the user has accepted the offer
		flags.WriteString(" --mode fields")
	}
	for _, name := range []string{"since", "until", "cursor"} {
		if value, flag := input[name], s.command.Flags().Lookup(name); value != nil && (flag == nil || !flag.Hidden) {
			fmt.Fprintf(&flags, " --%s %s", name, value)
		}
	}
	if flags.Len() == 0 {
		return ""
	}
	return " with" + output.Clean(flags.String())
}

// conflictAdvice returns how to proceed if a conflict has stopped the rollback of several changes; otherwise "".
func conflictAdvice(c *cobra.Command, call *op.Call, err error) string {
	if !fault.Is(err, fault.RollbackConflict) || c.Flags().Lookup("partial") == nil {
		return ""
	}
	isSet := func(name string) bool { return string(canon.Peek(call.Input, name)) == "true" }
	if isSet("partial") || canon.Peek(call.Input, "entry_id") != nil && !isSet("cascade") {
		return ""
	}

	f, _ := fault.Of(err)
	if slices.ContainsFunc(f.Items, func(item fault.Item) bool { return item.Code == wholeObjects }) {
		return "Add --mode fields to undo only the changed fields, or --partial to keep what is in conflict."
	}

	isOther := func(item fault.Item) bool { return !IsLaterDeletion(item.Detail) }
	if IsLaterDeletion(f.Detail) || (len(f.Items) > 0 && !slices.ContainsFunc(f.Items, isOther)) {
		return "Add --partial to leave out the deleted and erased objects, and undo the rest."
	}

	return "Add --partial to keep what is in conflict and undo the rest, or undo the later change first."
}

// IsLaterDeletion reports whether the reason of a conflict is a deletion, which a rollback with all_data cannot undo.
func IsLaterDeletion(reason string) bool {
	return strings.Contains(reason, "was deleted or erased later")
}

// combine returns the results of all steps as one output.
func (s stepper) combine(results []map[string]json.RawMessage) op.JSON {
	var members []string
	for _, f := range s.output.Fields {
		if value := combineMember(f, results); value != "" {
			members = append(members, strconv.Quote(f.Name)+":"+value)
		}
	}
	return op.JSON("{" + strings.Join(members, ",") + "}")
}

// repeatedLists are the lists in which several steps can have the same item.
var repeatedLists = []string{"cascades", "findings", "warnings"}

// distinctItems returns a JSON array with the first of all equal items.
func distinctItems(list string) string {
	var items []json.RawMessage
	if json.Unmarshal([]byte(list), &items) != nil {
		return list
	}

	var distinct []string
	seen := map[string]bool{}
	for _, item := range items {
		if !seen[string(item)] {
			seen[string(item)] = true
			distinct = append(distinct, string(item))
		}
	}

	return "[" + strings.Join(distinct, ",") + "]"
}

// combineMember joins lists, adds counts, and returns true only if all steps did. Other members come
// from the last step. It returns "" if the member is absent.
func combineMember(f *op.Field, results []map[string]json.RawMessage) string {
	var items []string
	value, sum := "", 0
	for _, result := range results {
		switch value = string(result[f.Name]); {
		case value == "false":
			return value
		case f.Form == op.FormArray && strings.HasPrefix(value, "[") && value != "[]":
			items = append(items, value[1:len(value)-1])
		case strings.HasSuffix(f.Name, "_count"):
			n, _ := strconv.Atoi(value) // 0 if it is absent
			sum += n
			value = strconv.Itoa(sum)
		}
	}

	if len(items) > 0 && slices.Contains(repeatedLists, f.Name) {
		return distinctItems("[" + strings.Join(items, ",") + "]")
	}
	if len(items) > 0 {
		return "[" + strings.Join(items, ",") + "]"
	}
	return value
}
