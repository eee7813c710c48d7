package main

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/change"
)

// changeRow is a way to change an object, with the calls that take it.
type changeRow struct {
	path   change.Path
	effect change.Effect
	calls  string
	// files reports whether files have this change too.
	files bool
}

// changeRows are all pairs of a path and an effect that callers can cause. An upload counts as its create or update.
var changeRows = []changeRow{
	{change.Request, change.Create, "`object.create`, `object.create_many`, `object.import`; uploads", true},
	{change.Request, change.Update, "`object.update`, `object.patch`, `object.import`; uploads, `file.update`", true},
	{change.Request, change.Delete, "`object.delete`, `file.delete`", true},
	{change.Request, change.Restore, "`object.restore`", true},
	{change.Request, change.Transfer, "`object.transfer`, `offer.accept`, and handing over the objects of a principal", false},
	{change.Adoption, change.Enter, "`org.adopt`, and a rollback to data from before it", true},
	{change.Promotion, change.Enter, "`environment.promote`", true},
	{change.Rollback, change.Update, "back to earlier data", true},
	{change.Rollback, change.Delete, "of a creation or a restore", true},
	{change.Rollback, change.Restore, "of a deletion", true},
	{change.Rollback, change.Enter, "that promotes an object again", true},
	{change.Rollback, change.Transfer, "of a transfer or a promotion", false},
	{change.Undo, change.Update, "an editor rolls back its own request", true},
	{change.Undo, change.Delete, "an editor rolls back its own upload of a file", true},
	{change.Cleanup, change.Delete, "`offer.decline`, retention rules, erasures", true},
	{change.Cleanup, change.Transfer, "`offer.decline`, if a rule denies the previous owner to delete the object", false},
	{change.Cleanup, change.Purge, "`object.purge`, retention rules, erasures", true},
	{change.Connector, change.Create, "a partner shares an object", false},
	{change.Connector, change.Update, "a partner changes it", false},
	{change.Connector, change.Delete, "a partner withdraws it", false},
	{change.Connector, change.Restore, "a partner shares it again", false},
}

// checks returns the page with the checks of each change.
func checks(w objects.Wiring) (string, error) {
	var b strings.Builder
	b.WriteString(generated)
	b.WriteString("# Checks of changes\n\n" +
		"Each change of an object or a file has a path and an effect. After the [access decision](../tasks/access/rules.md) for its call, it passes\n" +
		"the checks in its row, in this order. The first one that fails undoes the change. A rollback that leaves a deleted object deleted checks only `retain_until`.\n\n" +
		"Operations also have [conditions of their own](operations.md). For example, uploads and `file.update` check the key and `retain_until` of the file themselves,\n" +
		"and a purge checks legal holds.\n\n" +
		"| path | effect | caused by | checks of an object | checks of a file |\n|---|---|---|---|---|\n")
	all := slices.Concat(w.BeforeSeal, w.BeforeStore, w.AfterStore)
	var listed change.Cases
	for _, row := range changeRows {
		listed |= row.path.With(row.effect)
		ofObject := row.names(all, func(k objects.Check) change.Cases { return k.Objects })
		ofFile := "does not occur"
		if row.files {
			ofFile = row.names(all, func(k objects.Check) change.Cases { return k.Files })
		}
		fmt.Fprintf(&b, "| %s | %s | %s | %s | %s |\n", row.path, row.effect, row.calls, ofObject, ofFile)
	}
	for _, k := range all {
		if (k.Objects|k.Files)&^listed != 0 {
			return "", fmt.Errorf("the check %q applies to a path and an effect that changeRows lacks; add them there, or remove them from the check", k.Name)
		}
	}
	return b.String(), nil
}

// names returns the names of the checks whose cases include the row.
func (row changeRow) names(all []objects.Check, cases func(objects.Check) change.Cases) string {
	var names []string
	for _, k := range all {
		if cases(k).Has(row.path, row.effect) {
			names = append(names, k.Name)
		}
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
