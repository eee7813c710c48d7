package branches

import (
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/verbs"
	"github.com/weir-store/weir/core/environments/branch"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// merge is the command weir environment merge.
type merge struct {
	command *cobra.Command
	target  *remote.Target
	// only, except, resolve, state and yes are the flags that the operation lacks.
	only, except []string
	resolve      string
	state        string
	yes          bool
}

var resolutions = []string{branch.ResolveDraft, branch.ResolveOriginal, branch.ResolveBoth, branch.ResolveReject}

const mergeHelp = "\n\nThe command shows the diff and asks. It merges exactly the states that it has shown, and fails if one of them has changed. " +
	"With --state, it merges the diff that has printed this digest, and does not ask. " +
	"Without a terminal it needs --state, --yes, --dry-run or --items. " +
	"More than 500 changes or 2 MiB are merged in steps, each of them all or none, " +
	"and one command undoes all steps. With --items, it makes one call and does not ask."

func newMerge(target *remote.Target) *cobra.Command {
	m := &merge{target: target}
	c := verbs.Form{
		Example: "weir environment merge cleanup --scope-id Team\n  weir environment merge cleanup --resolve original --yes\n" +
			"  weir environment merge cleanup --keep-authors --state 3f2a9c0d5e7b41688a1c2d3e4f506172\n" +
			"  weir environment merge cleanup --object-ids obj_... --resolve reject",
		Optional: []string{"items"}, Perform: m.perform,
	}.Command(branch.Merge.Operation, target)
	c.Long = strings.Replace(c.Long, "\n\nAllowed for", mergeHelp+"\n\nAllowed for", 1)
	f := c.Flags()
	f.Lookup("items").Usage = "changes that you have reviewed, each with id, state and optionally resolve; at most 500"
	f.StringSliceVar(&m.only, "object-ids", nil, "merge only the changes of these objects")
	f.StringSliceVar(&m.except, "except", nil, "leave the changes of these objects in the branch")
	f.StringVar(&m.resolve, "resolve", "", "draft or original: the side that wins the conflicts; "+
		"both: apply the draft's add, insert and remove to the original; reject: end the changes without merging them")
	f.StringVar(&m.state, "state", "", "the digest that weir environment diff has printed; fail if the diff has changed")
	addExpand(c)
	f.BoolVarP(&m.yes, "yes", "y", false, "do not ask for confirmation")
	_ = c.RegisterFlagCompletionFunc("resolve", cobra.FixedCompletions(resolutions, cobra.ShellCompDirectiveNoFileComp)) // the flag exists
	m.command = c
	return c
}

func (m *merge) perform(_ *cobra.Command, runner op.Runner, call *op.Call) error {
	r := &run{command: m.command, target: m.target, runner: runner, call: call}
	if call.Items != nil || op.Unmarshal(call.Input, &r.input) != nil {
		return &failure.UsageError{Key: "environment merge", Problem: "takes the input of one merge", Fix: "write items as a list of objects with id, state and resolve"}
	}
	if err := m.checkFlags(&r.input); err != nil {
		return err
	}
	if r.input.Items != nil {
		return r.mergeItems()
	}
	all, err := readDiff(m.command.Context(), runner, branch.DiffInput{Input: r.input.Input})
	if err != nil {
		return err
	}

	if r.input.DryRun {
		r.done.State = digestOf(all)
	}

	if err := m.pin(all); err != nil {
		return err
	}

	changes, err := m.selected(slices.Clone(all))
	if err != nil {
		return err
	}

	// Nodes of earlier releases lack the field, and their diffs have no scopes.
	r.input.ProposedScopes = slices.ContainsFunc(changes, func(c *branch.Change) bool { return c.ScopeID != "" })
	r.expect(changes, m.resolve)
	r.mergesAll = !slices.ContainsFunc(all, func(c *branch.Change) bool { return !r.merged[c.ID] })
	steps := plan(changes, m.resolve)
	splits := splitCommands(all, func(c *branch.Change) bool { return r.merged[c.ID] })
	if err := m.review(r, changes, steps, splits); err != nil {
		return err
	}

	return r.mergeSteps(changes, steps)
}

// pin returns an error unless the changes have the digest of --state, and gives them the states that it covers.
func (m *merge) pin(changes []*branch.Change) error {
	if m.state == "" {
		return nil
	}

	if digestOf(changes) != m.state {
		return fault.New(fault.VersionConflict,
			"nothing was merged, since the diff has changed; review it again with weir environment diff, and pass its digest")
	}

	for _, c := range changes {
		c.State = pinnedState(c)
	}

	return nil
}

func (m *merge) checkFlags(in *branch.MergeInput) error {
	flags := m.command.Flags()
	switch {
	case in.Items != nil && slices.ContainsFunc([]string{"object-ids", "except", "resolve"}, flags.Changed):
		return &failure.UsageError{Key: "--items", Problem: "cannot be combined with --object-ids, --except or --resolve", Fix: "write resolve into the items"}
	case in.Items != nil && flags.Changed("state"):
		return &failure.UsageError{Key: "--items", Problem: "cannot be combined with --state", Fix: "omit one of them"}
	case flags.Changed("state") && !digestPattern.MatchString(m.state):
		return &failure.UsageError{Key: "--state", Problem: "is not a digest", Fix: "copy it from weir environment diff"}
	case flags.Changed("object-ids") && len(m.only) == 0: // an empty variable must not select all changes
		return &failure.UsageError{Key: "--object-ids", Problem: "is empty", Fix: "omit it to merge all changes"}
	case flags.Changed("resolve") && !slices.Contains(resolutions, m.resolve):
		return &failure.UsageError{
			Key: "--resolve", Problem: "has an unknown value", Fix: "use draft, original, both or reject",
		}
	case in.Level != "" && in.ScopeID == "":
		return &failure.UsageError{Key: "--level", Problem: "requires --scope-id"}
	}
	return nil
}

// selected returns the changes that the flags select.
func (m *merge) selected(changes []*branch.Change) ([]*branch.Change, error) {
	only, err := idsIn(changes, "--object-ids", m.only)
	if err != nil {
		return nil, err
	}
	except, err := idsIn(changes, "--except", m.except)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(changes, func(c *branch.Change) bool { return len(only) > 0 && !only[c.ID] || except[c.ID] }), nil
}

// idsIn returns the IDs in a flag. Each must have a change, since a misspelled one would select other changes than intended.
func idsIn(changes []*branch.Change, flag string, texts []string) (map[urn.ID]bool, error) {
	ids := map[urn.ID]bool{}
	for _, text := range texts {
		id, f := urn.Normalize(urn.PrefixObject, strings.TrimSpace(text))
		if f != nil {
			return nil, &failure.UsageError{Key: flag, Problem: "contains a text that is not the ID of an object", Fix: "copy the IDs from weir environment diff"}
		}
		if !slices.ContainsFunc(changes, func(c *branch.Change) bool { return c.ID == id }) {
			return nil, fault.New(fault.NotFound, "%s: the branch has no change of %s that you can see; copy the IDs from weir environment diff", flag, id)
		}
		ids[id] = true
	}
	return ids, nil
}

// review shows the changes, and returns an error unless they are to be merged.
func (m *merge) review(r *run, changes []*branch.Change, steps [][]branch.Item, splits []op.GuardFinding) error {
	c := m.command
	confirmed := m.yes || m.state != "" || r.input.DryRun || len(changes) == 0
	asks := !confirmed && terminal.Is(c.InOrStdin()) && terminal.Is(c.ErrOrStderr())

	if asks || m.target.Output.ForPeople() {
		w := c.OutOrStdout()
		if asks { // the standard output may be redirected
			w = c.ErrOrStderr()
		}
		if _, err := fmt.Fprint(w, describeFor(c, r.runner, changes)); err != nil {
			return err
		}
	}

	if err := m.checkMergeable(changes); err != nil && !r.input.DryRun {
		return err
	}

	if m.resolve != branch.ResolveReject {
		m.warnOfNewObjects(&r.input, changes)
	}

	if !confirmed { // otherwise the result reports them
		splits = append(splits, r.splitsByField(steps)...)
	}

	for _, f := range splits {
		if slices.Contains(r.leftOut, f.ObjectID) {
			continue
		}

		c.PrintErrf("warning: %s (%s)\n", f.Detail, f.Code)
		r.leftOut = append(r.leftOut, f.ObjectID)
	}

	switch {
	case confirmed:
		return nil
	case !asks:
		const fix = "review the diff, then add --state with its digest, or --yes"
		return &failure.UsageError{Problem: "confirming the merge requires a terminal", Fix: fix}
	}
	return terminal.Confirm(c, m.question(len(changes), len(steps)))
}

// warnOfNewObjects reports the new objects that get another scope or owner than the flags suggest.
func (m *merge) warnOfNewObjects(in *branch.MergeInput, changes []*branch.Change) {
	warn := func(format string, applies func(*branch.Change) bool) {
		ids := idsWhere(changes, func(c *branch.Change) bool { return c.Change == branch.Created && applies(c) })
		if len(ids) > 0 {
			m.command.PrintErrf("warning: "+format+"\n", count(len(ids), "new object"))
		}
	}

	owner := "you"
	if in.KeepAuthors {
		owner = "the owner"
		warn("%s will belong to you, since there is no single author", func(c *branch.Change) bool {
			return c.ProposedBy == ""
		})
	}

	if in.ScopeID != "" {
		warn("--scope-id does not apply to %s with a proposed scope", func(c *branch.Change) bool {
			return c.ScopeID != "" && c.ScopeID != in.ScopeID
		})

		return
	}

	warn("%s will be private to "+owner+", unless a contract's grants or inherit share or publish the data; "+
		"add --scope-id to share new objects", func(c *branch.Change) bool { return c.ScopeID == "" })
}

// checkMergeable returns the error that the store would return for a change, before any step is merged.
func (m *merge) checkMergeable(changes []*branch.Change) error {
	hidden := idsWhere(changes, func(c *branch.Change) bool { return c.Hidden })
	conflicts := idsWhere(changes, func(c *branch.Change) bool { return len(c.Conflicts) > 0 })
	switch {
	case len(hidden) > 0 && m.resolve != branch.ResolveReject:
		return fault.New(fault.PermissionDenied, "nothing was merged, since the changes of %s are partly hidden from you; to leave them in the branch, add --except %s",
			count(len(hidden), "object"), strings.Join(hidden, ","))
	case len(conflicts) > 0 && m.resolve == "":
		return fault.New(fault.MergeConflict, "nothing was merged because of conflicts in %s; add --resolve draft or --resolve original, or --except %s",
			count(len(conflicts), "object"), strings.Join(conflicts, ","))
	}
	return checkConditions(changes, m.resolve)
}

func (m *merge) question(changes, steps int) string {
	question := "Merge " + count(changes, "change")
	if m.resolve == branch.ResolveReject {
		question = "Reject " + count(changes, "change")
	}
	if steps > 1 {
		question += " in " + count(steps, "step")
	}
	if m.resolve == branch.ResolveDraft || m.resolve == branch.ResolveOriginal {
		question += ", with the value of the " + m.resolve + " in each conflict"
	}
	return question + "?"
}

func idsWhere(changes []*branch.Change, condition func(*branch.Change) bool) (ids []string) {
	for _, change := range changes {
		if condition(change) {
			ids = append(ids, string(change.ID))
		}
	}
	return ids
}
