package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/op"
)

const freezingIntroduction = `# Commands in a frozen organization

A [frozen organization](access/organizations.md#frozen-organizations) refuses each command that would change it with
409 ` + "`scope-frozen`" + `, except the commands on this page. They need the same rights as always. The page describes
feature level 13 and later.
`

// freezing returns the page with the commands that declare an exemption, grouped by its reason.
func freezing(sets []*op.Set) string {
	var reasons []string
	commands := map[string][]string{}
	for _, o := range op.NewCatalog(sets...).Operations() {
		reason := o.Frozen.Reason
		if reason == "" {
			continue
		}

		if commands[reason] == nil {
			reasons = append(reasons, reason)
		}

		line := fmt.Sprintf("- [%#q](operations/%s.md#%s)", o.Name, o.Noun, anchor(o))
		if o.Frozen.Condition != "" {
			line += ", only " + o.Frozen.Condition
		}

		commands[reason] = append(commands[reason], line)
	}

	slices.Sort(reasons)
	var page strings.Builder
	page.WriteString(generated + freezingIntroduction)
	for _, reason := range reasons {
		page.WriteString("\n## " + reason + "\n\n" + strings.Join(commands[reason], "\n") + "\n")
	}

	return page.String()
}
