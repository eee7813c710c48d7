package temporal_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/urn"
)

// selection returns a random selection, mostly of recent requests.
func (m *undoModel) selection() temporal.CreateInput {
	recent := m.requests[max(0, len(m.requests)-pick(m, 2, 6, 6, 20)):]
	first := pick(m, recent...)
	in := temporal.CreateInput{Mode: temporal.Fields, ContentOnly: true, Partial: m.random.IntN(2) == 0}

	switch n := m.random.IntN(4); {
	case n < 2:
		in.RequestID = first.id
		return in
	case n == 2 && first.actor != modelMerger:
		in.ActorID = first.actor
	default:
		in.ScopeID = m.scope
	}

	in.Since = first.since
	if last := pick(m, recent...); last.since >= first.since && m.random.IntN(2) == 0 {
		in.Until = last.until
	}

	return in
}

// selects reports whether a selection has the commands of a request. It omits its own earlier undos.
func selects(in temporal.CreateInput, r *modelRequest) bool {
	switch {
	case in.RequestID != "":
		return r.id == in.RequestID
	case r.since < in.Since || (in.Until != 0 && r.since > in.Until):
		return false
	case in.ActorID != "":
		return r.actor == in.ActorID && r.undo.ActorID != in.ActorID
	}

	return r.undo.ScopeID == "" || r.undo.Since != in.Since || r.undo.Until != in.Until
}

// callers returns the users that could make the reverse of some commands directly, and that can see them.
func (m *undoModel) callers(commands []*refCommand, actors []urn.ID) []urn.ID {
	for _, command := range commands {
		for _, c := range command.changes {
			if !c.before.isLive || !c.after.isLive || !m.ref.objects[c.id].isLive {
				return []urn.ID{modelOwner}
			}
		}
	}

	if slices.Equal(slices.Compact(actors), []urn.ID{modelEditor}) {
		return []urn.ID{modelEditor, modelEditor, modelAdmin}
	}

	return []urn.ID{modelOwner, modelAdmin, modelMasked}
}

// undo makes a random undo after its dry run, and returns an error if one of them differs from the reference.
func (m *undoModel) undo() error {
	in := m.selection()
	var commands []*refCommand
	var actors []urn.ID
	for _, r := range m.requests {
		for _, command := range m.ref.commands {
			if command.request == r.id && selects(in, r) {
				commands = append(commands, command)
				actors = append(actors, r.actor)
			}
		}
	}

	caller := pick(m, m.callers(commands, actors)...)
	sent := in
	m.distort(&sent)
	sent.DryRun = true
	plan, err := temporal.Create.Call(m.t.Context(), m.users[caller], sent)
	if len(commands) == 0 && fault.Is(err, fault.NotFound) {
		return nil
	}

	if plan.HasMore { // the reference has no cursor
		return nil
	}

	if err != nil {
		return fmt.Errorf("the dry run of %s by %s: %w", encode(sent), caller, err)
	}

	// The reference would revert such a change twice. TestFieldsRevertsNoStepTwice covers the refusal.
	if strings.Contains(string(encode(plan.Reasons)), "may have undone again") {
		return nil
	}

	if err := m.compare(); err != nil {
		return fmt.Errorf("after a dry run: %w", err)
	}

	request, as := m.begin(caller)
	request.undo = in
	sent.DryRun = false
	out, err := temporal.Create.Call(m.t.Context(), as, sent)

	var want []string
	for _, command := range m.ref.undo(request.id, commands, isMasked(caller), in.Partial) {
		want = append(want, command.request)
	}

	want = slices.Compact(want)
	m.calls = append(m.calls, m.short(fmt.Sprintf("\tof %q: undoes %q, skips %q, conflicts %q", requestsIn(commands),
		m.requestsOf(plan.WouldRollback), m.requestsOf(plan.WouldSkip), m.requestsOf(plan.WouldDeny))))
	if got := m.requestsOf(plan.WouldDeny); !slices.Equal(got, want) {
		reasons := m.short(string(encode(plan.Reasons)))
		return fmt.Errorf("the requests %q have conflicts, want %q; the reasons are %s", got, want, reasons)
	}

	return m.compareWithPlan(plan, out, err, in.Partial)
}

func requestsIn(commands []*refCommand) (ids []string) {
	for _, c := range commands {
		ids = append(ids, c.request)
	}

	return ids
}

// compareWithPlan returns an error unless an undo has the result of its dry run.
func (m *undoModel) compareWithPlan(plan, out temporal.Outcome, err error, partial bool) error {
	if len(plan.WouldDeny) > 0 && (!partial || !plan.Success) && err != nil {
		if plan.Success || !fault.Is(err, fault.RollbackConflict) {
			return fmt.Errorf("the undo fails with %w after the dry run %s, want a conflict in both", err, encode(plan))
		}

		return nil
	}

	if err != nil {
		return fmt.Errorf("the undo fails with %w, want %s", err, encode(plan))
	}

	got := encode([]any{out.Success, out.RolledBack, out.Skipped, out.Denied, out.Cascades})
	want := encode([]any{plan.Success, plan.WouldRollback, plan.WouldSkip, plan.WouldDeny, plan.Cascades})
	if string(got) != string(want) {
		return fmt.Errorf("the undo returns %s, want %s like its dry run", got, want)
	}

	return nil
}

// requestsOf returns the requests of some audit entries.
func (m *undoModel) requestsOf(entries []urn.ID) (ids []string) {
	err := m.Look(func(v state.View) error {
		for _, r := range slices.Backward(m.requests) {
			if slices.ContainsFunc(entries, func(id urn.ID) bool { return entryOf(m.t, v, id).RequestID == r.id }) {
				ids = append(ids, r.id)
			}
		}

		return nil
	})
	if err != nil {
		m.t.Fatal(err)
	}

	return ids
}
