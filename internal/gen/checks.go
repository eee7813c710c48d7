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

// ownGuards are the guards that the handlers of a path apply themselves, since commit cannot refuse it or has no check for it.
var ownGuards = map[change.Cases]string{
	change.Request.With(change.Transfer): "redaction",
	change.Cascade.With(change.Delete):   "holds, frozen scopes, the rules for the owner, references that restrict",
	change.Cascade.With(change.Restore):  "the rules for the owner",
	change.Cleanup.With(change.Purge):    "holds; retain_until, except for erasures; for `object.purge` also the rules for purge and delete",
	change.Cleanup.With(change.Delete):   "holds, except for `offer.decline`; for a file also retain_until, except for erasures",
}

// changeRows are all pairs of a path and an effect that callers can cause. An upload counts as its create or update.
var changeRows = []changeRow{
	{change.Request, change.Create, "`object.create`, `object.create_many`, `object.upsert`, `object.import`; uploads", true},
	{change.Request, change.Update, "`object.update`, `object.patch`, `object.modify`, `object.upsert`, `object.import`; uploads, `file.update`", true},
	{change.Request, change.Delete, "`object.delete`, `file.delete`", true},
	{change.Request, change.Restore, "`object.restore`", true},
	{change.Request, change.Transfer, "`object.transfer`, `offer.accept`, and handing over the objects of a principal", false},
	{change.Adoption, change.Enter, "`org.adopt`, and a rollback to data from before it", true},
	{change.Promotion, change.Enter, "`environment.promote`", true},
	{change.Rollback, change.Update, "back to earlier data", true},
	{change.Rollback, change.Delete, "of a creation, a restore or a promotion", true},
	{change.Rollback, change.Restore, "of a deletion", true},
	{change.Rollback, change.Enter, "that promotes an object again", true},
	{change.Rollback, change.Transfer, "of a transfer or a promotion", false},
	{change.Undo, change.Update, "the mode `fields`; an editor rolls back its own or its agent's edit", true},
	{change.Undo, change.Delete, "the same for a creation, or for the upload of a file", true},
	{change.Cleanup, change.Delete, "`offer.decline`, retention rules, erasures", true},
	{change.Cleanup, change.Transfer, "`offer.decline`, if a rule can deny the previous owner the deletion", false},
	{change.Cleanup, change.Purge, "`object.purge`, retention rules, erasures", true},
	{change.Cascade, change.Delete, "the deletion of the target of a reference", false},
	{change.Cascade, change.Restore, "the rollback of that deletion", false},
	{change.Connector, change.Create, "a partner shares an object", false},
	{change.Connector, change.Update, "a partner changes it", false},
	{change.Connector, change.Delete, "a partner withdraws it", false},
	{change.Connector, change.Restore, "a partner shares it again", false},
}

const checksIntroduction = `# Checks of changes

Each change of an object or a file has a path and an effect. After the [access decision](../tasks/access/rules.md) for its call, it passes
the guards in its row, in this order. The first one that fails undoes the change. A rollback with several effects passes the guards of each.
The table describes feature level 12 and later.

| path | effect | caused by | guards of an object | guards of a file |
|---|---|---|---|---|
`

// checksOutsideCommit has the rows for shares, which change no header.
const checksOutsideCommit = "| request | share | `scope.project`, also in imports, environments and promotions | redaction, channels, hooks before scope.project | does not occur |\n" +
	"| rollback | share | of the end of a share, or of a lower level | rules for the effect, redaction, channels, hooks before scope.project with rollbacks | does not occur |\n" +
	"| request | share | `tuple.create`, `share.create` and invitations, with a role | redaction, rules for the effect | does not occur |\n" +
	"\nOperations also have [conditions of their own](operations.md). For example, uploads and `file.update` check the key and `retain_until` of the file.\n" +
	"Deleting an object hides its files without changing them, so their guards apply only to its purge.\n" +
	"Calls that end access without changing an object, such as `environment.discard` and `org.revoke`, are not a `delete`; rules can deny their own actions.\n"

// exemptions lists the calls that pass a guard on purpose. TestGuardsAcrossTheCatalog reads it in the page, and fails for any other such call.
const exemptions = "\n## Exemptions\n\n" +
	"| calls | guards that do not apply | reason |\n|---|---|---|\n" +
	"| `offer.decline`, `scope.leave`, `membership.self_leave` by a member without `objects_to`, `user.disable` | rules, hooks | No principal can be kept from leaving. |\n" +
	"| `object.cascade` | rules for the deleter, hooks | The owner of a referrer has accepted its deletion by referring. The rules for that owner apply. |\n" +
	"| `erasure.step`, `retention.step` | rules, hooks | The cluster cannot handle a refusal. Holds stop both, and retain_until stops retention rules. |\n" +
	"| `connector.receive` | contracts, hooks | A partner cannot handle a refusal. The rules of the connector apply. |\n" +
	"| `rollback.create`, `object.restore`, `environment.restore` | contracts | " +
	"The data were valid when they were written. " +
	"Data from before an adoption, an editor's undo and the mode `fields` are checked. |\n" +
	"| `org.adopt` by an owner of the organization | contracts, hooks | The owners can remove both, and must be able to take over the objects that exist. |\n" +
	"| `tuple.create` by a holder of the permission for it | rules, redaction | The application grants this access. Rules that deny `tuple_create` apply. |\n" +
	"| `invitation.accept` | redaction | It was checked for the author of the invitation. |\n" +
	"| `principal.archive`, `membership.admin_remove` | redaction | The caller has no access of its own to the objects that it hands over. |\n"

// checks returns the page with the checks of each change.
func checks(w objects.Wiring) (string, error) {
	var b strings.Builder
	b.WriteString(generated)
	b.WriteString(checksIntroduction)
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
	b.WriteString(checksOutsideCommit + exemptions)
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
	if own := ownGuards[row.path.With(row.effect)]; own != "" {
		names = append(names, own)
	}
	if len(names) == 0 {
		return "none"
	}
	return strings.Join(names, ", ")
}
