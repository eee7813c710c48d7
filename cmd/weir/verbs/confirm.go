package verbs

import (
	"cmp"
	"regexp"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/op"
)

// lasting matches the verbs of commands that end, remove or give away something. Other commands that
// a rollback cannot undo, such as a login, are harmless.
var lasting = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(^|_)(adopt|archive|compact|compromise|decline|destroy|disable|prune|purge|raise|recovery|reject|release|remove|retention|revoke|rotate|uninstall)(_|$)`)
})

// needsConfirmation reports whether a command asks for confirmation on a terminal: those with a
// permanent effect, and those that archive an entity.
func needsConfirmation(o *op.Operation) bool {
	in, declared := o.Example.(op.Destructive)
	ends := lasting().MatchString(o.Verb) || declared && in.Destroys(o.Verb)
	return o.Kind == op.KindCommand && ends && (!o.Undo.Reversible() || strings.Contains(o.Verb, "archive"))
}

// confirm asks whether to run a command that a user typed. Scripts are not asked.
func (v *verb) confirm(c *cobra.Command, args []string, call *op.Call) error {
	dry, final := c.Flags().Lookup("dry-run"), ""
	if v.form.Final != nil {
		final = v.form.Final(call)
	}
	if v.yes || !needsConfirmation(v.op) && final == "" || dry != nil && dry.Value.String() == "true" || !terminal.Typed(c) {
		return nil
	}
	effect := "This cannot be undone: " + cmp.Or(final, v.op.Undo.Why())
	if final == "" && v.op.Undo.Reversible() {
		effect = "To undo it: " + v.op.Undo.By()
	}
	what := output.Clean(strings.Join(append([]string{c.CommandPath()}, args...), " "))
	return terminal.Confirm(c, effect+".\nRun "+what+"?")
}
