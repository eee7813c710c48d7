package catalog_test

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// reverses has the direct reverse of commands whose scenarios have no undo. $made is the ID in the command's result.
var reverses = map[string]string{
	"auth.update_me":          `auth.update_me {"display_name":"before"}`,
	"membership.admin_remove": `org.add_member {"id":"$org","usr_id":"$otto","role":"member"}`,
	"membership.change_role":  `membership.change_role {"id":"$made","new_role":"member"}`,
	"membership.self_leave":   `org.add_member {"id":"$org","usr_id":"$una","role":"owner"}`,
	"org.update":              `org.update {"id":"$org","name":"Acme","slug":"acme"}`,
	"scope.add_members":       `scope.remove_member {"id":"$team","principal_id":"zoe"}`,
	"scope.update":            `scope.update {"id":"$team","metadata":{"color":null}}`,
}

// stays has the reversible commands that their least privileged callers cannot undo, with the reason.
var stays = map[string]string{
	"auth.verify":              "only cluster administrators archive users",
	"invitation.accept":        "the scenario creates a user",
	"notification.unsubscribe": "the bearer of the link is not the user",
	"offer.decline":            "only the giver can make the offer again",
	"org.transfer_ownership":   "the previous owner is an admin now",
	"principal.archive":        "only the owners of a scope end the membership of a successor",
	"principal.create":         "only cluster administrators archive users",
	"user.create":              "only cluster administrators archive users",
}

// candidate is a caller with one role in all scopes of a scenario, or with one cluster permission.
type candidate struct {
	role       tenancy.Role
	permission op.Permission
}

func (c candidate) String() string { return "user with " + string(c.role) + string(c.permission) }

// candidates returns the callers to try, by increasing rights. The first one has none.
func candidates() []candidate {
	all := []candidate{{}, {role: tenancy.Viewer}, {role: tenancy.Editor}, {role: tenancy.Admin}}
	for _, permission := range op.Permissions() {
		all = append(all, candidate{permission: permission})
	}

	return all
}

// covers reports whether a candidate has at least the rights of an earlier one.
func (c candidate) covers(earlier candidate) bool {
	return earlier == candidate{} || (earlier.role != "" && c.role != "") || c.permission == op.Administer
}

// add creates the user of a candidate, and returns its ID.
func (p *scenarioStore) add(c candidate) string {
	p.t.Helper()

	id := member(p.t, p.do(`root principal.create {"kind":"user"}`), "id")
	if c.permission != "" {
		p.do(`root principal.permit {"id":%q,"permission":%q}`, id, c.permission)
	}

	for _, prefix := range []string{urn.PrefixOrg, urn.PrefixScope} {
		for _, scope := range slices.Compact(slices.Sorted(maps.Values(p.names))) {
			if c.role != "" && urn.IsValid(urn.ID(scope), prefix) {
				p.join(scope, id, c.role)
			}
		}
	}

	return id
}

// join gives a user an accepted role in a scope, if one of the usual owners can.
func (p *scenarioStore) join(scope, user string, role tenancy.Role) {
	input := fmt.Sprintf(`{"id":%q,"principal_id":%q,"role":%q}`, scope, user, role)
	for _, owner := range []string{"alice", "una", "root"} {
		reply, err := p.run(step{as: owner, op: "scope.add_member", input: input}, "")
		if err != nil {
			continue
		}

		if strings.Contains(string(reply.Output), `"accepted":false`) {
			p.do(`%s offer.accept {"id":%q}`, user, member(p.t, reply.Output, "id"))
		}

		return
	}
}

// do runs a line of a scenario.
func (p *scenarioStore) do(format string, args ...any) op.JSON {
	p.t.Helper()
	return p.must(parse(fmt.Sprintf(format, args...)))
}

// inRequest runs a step with a request ID.
func (p *scenarioStore) inRequest(id string, x step) (op.JSON, error) {
	p.t.Helper()

	call := withBody(&op.Call{Op: x.op, Input: op.JSON(p.expand(x.input)), RequestID: id})
	reply, err := p.runner(x.as).Run(context.Background(), call)
	if err != nil {
		return nil, err
	}

	for pair := range strings.FieldsSeq(x.name + "=" + x.member) {
		if name, path, _ := strings.Cut(pair, "="); name != "" {
			p.names[name] = member(p.t, reply.Output, path)
		}
	}

	var made struct {
		ID string `json:"id"`
	}
	if op.Unmarshal(reply.Output, &made) == nil && made.ID != "" {
		p.names["made"] = made.ID
	}

	return reply.Output, nil
}

// undoRequest undoes a request in the mode fields, as the request undo-ID. more has further members of the input.
func (p *scenarioStore) undoRequest(as, id, more string) (out temporal.Outcome, err error) {
	p.t.Helper()

	input := fmt.Sprintf(`{"request_id":%q,"mode":"fields"%s}`, id, more)
	raw, err := p.inRequest("undo-"+id, step{as: as, op: temporal.Create.Name, input: input})
	if err != nil {
		return out, err
	}

	err = op.Unmarshal(raw, &out)

	return out, err
}

// by returns a step for another caller, with the same headers.
func (x step) by(caller string) step {
	if i := strings.IndexAny(x.as, "@+"); i >= 0 {
		caller += x.as[i:]
	}

	x.as = caller

	return x
}

// reverseOf returns the direct reverse of the call of a scenario; nil if it has none.
func reverseOf(sc scenario) *step {
	if line := reverses[sc.call.op]; line != "" {
		return new(parse("caller " + line))
	}

	return sc.undo
}

// Each reversible command is made by the caller of its scenario, and by the least privileged callers that can make it.
// Those that could also make the reverse change undo it, and then undo the undo.
func TestWritersUndoTheirChanges(t *testing.T) {
	t.Parallel()

	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Kind != op.KindCommand || !o.Undo.Reversible() || o.Internal {
			return
		}

		start := func(t *testing.T) *scenarioStore { return play(t, testkit.New(t), seed, sc) }
		own, _, _ := strings.Cut(strings.ReplaceAll(sc.call.as, "+", "@"), "@")
		t.Run(own, func(t *testing.T) {
			checkUndo(t, sc, start, func(*scenarioStore) string { return own })
		})

		var able []candidate
		p := start(t)
		for _, c := range candidates() {
			if o.Open || slices.ContainsFunc(able, c.covers) {
				continue
			}

			if _, err := p.inRequest("change", sc.call.by(p.add(c))); err != nil {
				continue
			}

			able = append(able, c)
			p = start(t)
			t.Run(c.String(), func(t *testing.T) {
				checkUndo(t, sc, start, func(p *scenarioStore) string { return p.add(c) })
			})
		}
	})
}

// checkUndo lets a caller make the change of a scenario, undo it, and undo that.
func checkUndo(t *testing.T, sc scenario, start func(*testing.T) *scenarioStore, caller func(*scenarioStore) string) {
	canReverse := true
	if reverse := reverseOf(sc); reverse != nil {
		p := start(t)
		as := caller(p)
		if _, err := p.inRequest("change", sc.call.by(as)); err != nil {
			t.Fatalf("%s: %v", sc.call.op, err)
		}

		_, err := p.run(reverse.by(as), "")
		canReverse = err == nil
	}

	p := start(t)
	call := sc.call.by(caller(p))
	p.runner(call.as) // it creates the key
	shown := p.shownBy(sc)
	before := p.Engine.Published()
	if _, err := p.inRequest("change", call); err != nil {
		t.Fatalf("%s: %v", call.op, err)
	}

	after := p.Engine.Published()
	first := p.size()
	out, err := p.undoRequest(call.as, "change", "")
	switch reason := stays[call.op]; {
	case err != nil && (!canReverse || reason != "") && !isBug(err):
		p.compare("after a refused undo", after)
		return
	case err != nil:
		t.Fatalf("the undo of %s: got %v, want success", call.op, err)
	case len(out.RolledBack) == 0:
		t.Errorf("the undo of %s: got %+v, want changes that are rolled back", call.op, out)
	}

	p.compare("after the undo", before)
	if diff := cmp.Diff(shown, p.shownBy(sc)); diff != "" && len(out.Warnings) == 0 {
		t.Errorf("%s after the undo (-before +after):\n%s", sc.show.op, diff)
	}

	isFinal := slices.ContainsFunc(p.entries(first), final) || len(out.Warnings) > 0
	if _, err = p.undoRequest(call.as, "undo-change", ""); err == nil && !isFinal {
		p.compare("after the undo of the undo", after)
	} else if err != nil && !isFinal && canReverse {
		t.Errorf("the undo of the undo of %s: got %v, want success", call.op, err)
	}

	p.Verify()
}

func isBug(err error) bool { return fault.Is(err, fault.Internal) }

// shownBy returns the answer to the query of a scenario; nil if it has none.
func (p *scenarioStore) shownBy(sc scenario) any {
	if sc.show == nil {
		return nil
	}

	return withoutAuthors(lastingOr(p.t, p, *sc.show))
}

// withoutAuthors removes the members that name the caller of the last change.
func withoutAuthors(v any) any {
	switch v := v.(type) {
	case map[string]any:
		maps.DeleteFunc(v, func(name string, _ any) bool { return strings.HasSuffix(name, "_by") })
		for _, value := range v {
			withoutAuthors(value)
		}
	case []any:
		for _, item := range v {
			withoutAuthors(item)
		}
	}

	return v
}
