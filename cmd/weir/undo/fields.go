package undo

import (
	"context"
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

func (u *undo) byField() bool { return u.input["mode"] == temporal.Fields }

// modeFlag returns the flag for the mode fields after a space, if this run has it.
func (u *undo) modeFlag() string {
	if u.byField() {
		return " --mode fields"
	}

	return ""
}

// asks reports whether a user can answer questions.
func (u *undo) asks() bool { return !u.yes && terminal.Typed(u.command) }

// needsWholePreview reports whether the dry run of a request must cover all steps, which doubles the time of the undo.
// It need not if no user reads it, and the changes that stay cannot make the undone ones wrong.
func (u *undo) needsWholePreview(requestID string) bool {
	if !u.byField() || u.input["dry_run"] == true || u.asks() {
		return true
	}

	return u.input["partial"] != true && !strings.HasPrefix(requestID, audit.RowsPrefix)
}

// advise finds out whether the mode fields undoes objects that the preview keeps. If so, it offers the mode to a user.
func (u *undo) advise(ctx context.Context, r *request) (_ *request, err error) {
	advisor := verbs.FieldsAdvisor{Command: u.command, Runner: u.runner, Call: *u.call}
	if advisor.Call.Input, err = op.Marshal(u.inputFor(r.id)); err != nil {
		return nil, err
	}

	r.fieldsHelp = advisor.Advise(ctx, &r.preview)
	if !r.fieldsHelp || u.input["mode"] != nil || u.input["dry_run"] == true || !u.asks() {
		return r, nil
	}

	u.command.PrintErr(r.describe() + Summary(r.preview))
	if terminal.Confirm(u.command, "Continue with --mode fields?") != nil {
		return r, ctx.Err()
	}

	u.input["mode"] = temporal.Fields
	byField := &request{id: r.id, changes: r.changes}

	return byField, u.preview(ctx, byField)
}

// correctAdvice gives the outcome of the rollback the checked advice of its preview.
func (r *request) correctAdvice(o *temporal.Outcome) {
	verbs.SetFieldsFinding(o, r.fieldsHelp && len(o.Denied) > 0)
}

// conflictingPaths returns the paths with later changes by object, and the warnings that do not repeat them.
func conflictingPaths(o *temporal.Outcome) (paths map[urn.ID]string, warnings []string) {
	paths = map[urn.ID]string{}
	warnings = slices.Clone(o.Warnings)
	for _, f := range optional.Or(o.Findings, nil) {
		if f.Code == "field-conflict" && f.Paths != nil {
			paths[f.ObjectID] = strings.Join(*f.Paths, ", ")
			warnings = slices.DeleteFunc(warnings, func(text string) bool { return text == f.Warning() })
		}
	}

	return paths, warnings
}

// solvedBySplit are the causes for which a change stays only because its command is undone whole.
var solvedBySplit = []string{"command-stays", "command-outside", "command-too-large", "command-overlaps"}

// problemOf returns why a change stays, with the paths of its conflict. Of the advice, it keeps only an option of
// weir undo.
func problemOf(why temporal.Reason, paths map[urn.ID]string) string {
	problem := withoutAdvice(why.Detail)
	switch {
	case paths[why.TargetID] != "" && why.Cause == "field-changed":
		return problem + ": " + paths[why.TargetID]
	case slices.Contains(solvedBySplit, why.Cause):
		return problem + " (--split allows parts)"
	}

	return problem
}
