package models

import (
	"fmt"
	"strings"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/model"
)

// maxValue is the number of characters of a value that a table shows.
const maxValue = 160

var marks = map[string]string{
	model.Create: "+", model.Update: "~", model.Remove: "-", model.Drift: "!", model.Claim: "=",
}

// describe returns a plan for people. Unless whole is set, it shortens long values.
func describe(plan *model.Plan, whole bool) string {
	var text strings.Builder
	line := func(format string, args ...any) { text.WriteString(output.Clean(fmt.Sprintf(format, args...)) + "\n") }

	for _, c := range plan.Changes {
		line("%s", heading(c))
		for _, f := range c.Fields {
			line("    %s", describeField(f, whole))
		}

		if c.Note != "" {
			line("    note: %s", c.Note)
		}

		for _, misfits := range describeMisfits(c.Misfits) {
			line("    %s", misfits)
		}
	}

	if !plan.Differs {
		return text.String() + "The cluster matches the model " + plan.App + ".\n"
	}

	return text.String() + "\n" + summary(plan) + "\n"
}

func heading(c *model.Change) string {
	text := strings.TrimSpace(marks[c.Action] + " " + c.Kind + " " + c.Name)
	if c.Action == model.Drift {
		text += " (drift: not in the file)"
	}

	if c.Action == model.Claim {
		text += " (becomes part of this model)"
	}

	if c.WidensAccess {
		text += " (widens access)"
	}

	if c.NeedsPrune {
		text += " (only with --prune)"
	}

	return text
}

func describeField(f model.FieldChange, whole bool) string {
	switch {
	case f.From == nil:
		return "+ " + f.Path + ": " + describeValue(f.To, whole)
	case f.To == nil:
		return "- " + f.Path + ": " + describeValue(f.From, whole)
	default:
		return "~ " + f.Path + ": " + describeValue(f.From, true) + " -> " + describeValue(f.To, true)
	}
}

func describeValue(value any, whole bool) string {
	text, _ := op.Marshal(value) // it was JSON
	if runes := []rune(string(text)); !whole && len(runes) > maxValue {
		return string(runes[:maxValue]) + "… (-o wide shows all)"
	}

	return string(text)
}

func describeMisfits(m *model.Misfits) []string {
	switch {
	case m == nil || (m.Checked && m.Objects+m.Denied == 0):
		return nil
	case !m.Checked:
		return []string{"could not check the stored objects without the permission data.read"}
	}

	lines := []string{fmt.Sprintf("%d of %d stored objects would not fit", m.Count, m.Objects)}
	for _, x := range m.Examples {
		lines = append(lines, fmt.Sprintf("  %s %s %s", x.ID, x.Pointer, x.Detail))
	}

	if m.Denied > 0 {
		lines = append(lines, fmt.Sprintf("could not check %d more, because a rule denies it", m.Denied))
	}

	return lines
}

func summary(plan *model.Plan) string {
	applied := func(action string) int {
		return count(plan, func(c *model.Change) bool { return c.Action == action && c.IsApplied() })
	}

	text := fmt.Sprintf("%d to create, %d to update, %d to remove",
		applied(model.Create), applied(model.Update), applied(model.Remove))

	if n := count(plan, func(c *model.Change) bool { return c.NeedsPrune }); n > 0 {
		text += fmt.Sprintf(", %d to remove only with --prune", n)
	}

	if n := count(plan, func(c *model.Change) bool { return c.Action == model.Drift }); n > 0 {
		text += fmt.Sprintf(", %d not in the file", n)
	}

	if n := count(plan, func(c *model.Change) bool { return c.WidensAccess && c.IsApplied() }); n > 0 {
		text += "; access becomes wider by " + plural(n, "change")
	}

	return text + "."
}

func count(plan *model.Plan, match func(*model.Change) bool) (n int) {
	for _, c := range plan.Changes {
		if match(c) {
			n++
		}
	}

	return n
}

func plural(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}

	return fmt.Sprintf("%d %ss", n, noun)
}
