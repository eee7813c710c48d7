package model

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/identity/role"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// Adopt gives keys of an application to scopes and rules. Each is named by its ID, or as NAME=ID. It skips those that
// have a key of the application, and changes nothing if one cannot be part of the model. It also claims the contracts,
// unique constraints and roles that belong to no application, as an apply of the pulled file would.
func Adopt(ctx context.Context, runner op.Runner, app string, named []string) error {
	chosen, problems := parseAdopted(named)
	if problems != nil {
		return problems
	}

	p, err := newPuller(session{ctx: ctx, runner: runner}, app, chosen)
	if err != nil {
		return err
	}

	if app == "" && len(p.store.apps) == 0 {
		return Problems{{Code: codeInvalid, Detail: "the cluster has no application yet", Fix: "name it with --app"}}
	}

	var steps []step
	w := &writer{session: p.session, app: p.store.app, scopeIDs: p.store.scopeIDs()}
	for _, r := range p.records.sorted(scopeKind, ruleKind) {
		name, isNamed := chosen[r.id]
		delete(chosen, r.id)
		if !isNamed || !slices.Contains(p.unkeyed, r) {
			continue
		}

		if _, got := r.split(); name != "" && name != got {
			return Problems{{Code: codeInvalid, Detail: "another record has the name " + name, Fix: "choose a new one"}}
		}

		update := rules.Update.Operation
		if r.kind == scopeKind {
			update = tenancy.Update.Operation
		}

		steps = append(steps, step{update, merged(w.key(r.identity), object{"id": r.id})})
	}

	for id := range chosen {
		return Problems{{
			Code: codeInvalid, Detail: id + " cannot be part of the model " + p.store.app,
			Fix: "name an active scope outside of organizations, or a rule that weir model pull prints",
		}}
	}

	for some := range slices.Chunk(steps, maxBatch) {
		if _, err := w.batch(some); err != nil {
			return err
		}
	}

	for _, r := range p.records.sorted(contractKind, uniqueKind, roleKind) {
		if err := w.claim(r); err != nil {
			return err
		}
	}

	return nil
}

// claim gives the key of the application to a contract, a unique constraint or a role that has none.
func (w *writer) claim(r *record) error {
	switch {
	case !r.needsKey():
		return nil
	case r.kind == contractKind:
		return w.setContract(r, contractInput(r.fields, &record{}))
	case r.kind == uniqueKind:
		return w.create(r.identity, r.fields)
	default:
		return w.update(role.Update.Operation, r, w.key(r.identity))
	}
}

// parseAdopted returns the chosen names by ID. A name is empty if none is chosen.
func parseAdopted(named []string) (chosen map[string]string, problems Problems) {
	chosen = map[string]string{}
	for _, text := range named {
		name, id, hasName := strings.Cut(text, "=")
		if !hasName {
			id = text
			name = ""
		}

		if !urn.IsValid(urn.ID(id), urn.PrefixScope, urn.PrefixRule) || strings.Contains(name, "/") {
			problems = append(problems, Problem{
				Code: codeInvalid, Detail: fmt.Sprintf("%.80q does not name a scope or a rule", text),
				Fix: "write its ID, or NAME=ID; any user can choose a display name, so none is accepted",
			})
		}

		chosen[id] = canon.NormalizeText(name)
	}

	return chosen, problems
}
