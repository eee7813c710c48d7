package catalog_test

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/temporal"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// reverses has the direct reverse of commands whose scenarios lack a complete one. $result is the ID in the command's
// result, and $created the principal that it has created.
var reverses = map[string][]string{
	"auth.update_me":          {`auth.update_me {"display_name":"before"}`},
	"auth.verify":             {archiveCreated},
	"invitation.accept":       {`membership.admin_remove {"id":"$mem"}`, archiveCreated},
	"membership.admin_remove": {`org.add_member {"id":"$org","usr_id":"$otto","role":"member"}`},
	"membership.change_role":  {`membership.change_role {"id":"$result","new_role":"member"}`},
	"membership.self_leave":   {`org.add_member {"id":"$org","usr_id":"$una","role":"owner"}`},
	"offer.decline":           {`scope.add_member {"id":"$team","principal_id":"bob","role":"viewer"}`},
	"org.admin_reinstate":     {`org.admin_suspend {"id":"$org"}`},
	"org.admin_suspend":       {`org.admin_reinstate {"id":"$org"}`},
	"org.transfer_ownership": {
		`org.transfer_ownership {"id":"$org","from_mem_id":"$new_owner","to_mem_id":"$old_owner"}`,
	},
	"org.update":        {`org.update {"id":"$org","name":"Acme","slug":"acme"}`},
	"principal.archive": {`scope.remove_member {"id":"$team","principal_id":"bob","role":"owner"}`},
	"principal.create":  {archiveCreated},
	"scope.add_members": {`scope.remove_member {"id":"$team","principal_id":"zoe"}`},
	"scope.update":      {`scope.update {"id":"$team","metadata":{"color":null}}`},
	"user.create":       {archiveCreated},
}

const archiveCreated = `principal.archive {"id":"$created"}`

// resultNames has the further members of a command's result that its reverse needs, as NAME=PATH.
var resultNames = map[string]string{
	"org.transfer_ownership": "new_owner=to_membership.id old_owner=from_membership.id",
}

// tokenOwners has the user on whose behalf a command acts, if it ignores its caller and takes a token instead.
var tokenOwners = map[string]string{"notification.unsubscribe": "bob"}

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

	for pair := range strings.FieldsSeq(x.name + "=" + x.member + " " + resultNames[x.op]) {
		if name, path, _ := strings.Cut(pair, "="); name != "" {
			p.names[name] = member(p.t, reply.Output, path)
		}
	}

	var made struct {
		ID string `json:"id"`
	}
	if op.Unmarshal(reply.Output, &made) == nil && made.ID != "" {
		p.names["result"] = made.ID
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

// reverseOf returns the direct reverse of the call of a scenario; nil if none is known.
func reverseOf(sc scenario) (steps []step) {
	for _, line := range reverses[sc.call.op] {
		steps = append(steps, parse("caller "+line))
	}

	if steps == nil && sc.undo != nil {
		return []step{*sc.undo}
	}

	return steps
}

// Each reversible command is made by the caller of its scenario, and by the least privileged callers that can make it.
// Those that could also make the reverse change undo it, and then undo the undo. Each time, the result must name all
// that differs from the earlier state.
func TestWritersUndoTheirChanges(t *testing.T) {
	t.Parallel()

	each(t, func(t *testing.T, o *op.Operation, seed []step, sc scenario) {
		if o.Kind != op.KindCommand || !o.Undo.Reversible() || o.Internal {
			return
		}

		start := func(t *testing.T) *scenarioStore { return play(t, testkit.New(t), seed, sc) }
		own, _, _ := strings.Cut(strings.ReplaceAll(sc.call.as, "+", "@"), "@")
		own = cmp.Or(tokenOwners[o.Name], own)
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
	p := start(t)
	call := sc.call.by(caller(p))
	p.runner(call.as) // it creates the key
	before := p.observe(sc)
	if _, err := p.inRequest("change", call); err != nil {
		t.Fatalf("%s: %v", call.op, err)
	}

	after := p.observe(sc)
	first := p.size()
	out, err := p.undoRequest(call.as, "change", "")
	if err != nil {
		if other := start(t); isBug(err) || other.canReverse(sc, caller(other)) {
			t.Fatalf("the undo of %s: got %v, want success", call.op, err)
		}

		p.wantState("after a refused undo", sc, after, temporal.Outcome{})
		if out, err = p.undoRequest(call.as, "change", inParts); err != nil {
			p.wantState("after a refused undo in parts", sc, after, temporal.Outcome{})
			return
		}
	} else if len(out.RolledBack) == 0 {
		t.Errorf("the undo of %s: got %+v, want changes that are rolled back", call.op, out)
	}

	p.wantState("after the undo", sc, before, out)
	if len(out.RolledBack) > 0 {
		p.checkRedo(sc, call.as, after, p.entries(first))
	}

	p.Verify()
}

const inParts = `,"partial":true,"split":true`

// checkRedo undoes an undo with some audit entries, and compares the state with that after the change.
func (p *scenarioStore) checkRedo(sc scenario, as string, after observation, undo []*chain.Entry) {
	undone := p.observe(sc)
	out, err := p.undoRequest(as, "undo-change", "")
	if err == nil {
		p.wantState("after the undo of the undo", sc, after, out)
		return
	}

	if isBug(err) || !slices.ContainsFunc(undo, p.endsForGood) {
		p.t.Fatalf("the undo of the undo of %s: got %v, want success", sc.call.op, err)
	}

	p.wantState("after a refused undo of the undo", sc, undone, temporal.Outcome{})
}

// endsForGood reports whether an entry of a rollback has ended a record that no command brings back.
func (p *scenarioStore) endsForGood(e *chain.Entry) (ends bool) {
	if e.Entity != op.EntityScope || !urn.IsValid(e.TargetID, urn.PrefixOrg) {
		return final(e)
	}

	p.look(func(v state.View) { ends = state.OrZero(tenancy.Find(v, e.TargetID)).Archived })

	return ends
}

// canReverse makes the change of a scenario, and reports whether the same caller can then make the direct reverse.
// Without a known reverse, it assumes so. A refusal counts only if the caller lacks a right.
func (p *scenarioStore) canReverse(sc scenario, as string) bool {
	first := p.size()
	if _, err := p.inRequest("change", sc.call.by(as)); err != nil {
		p.t.Fatalf("%s: %v", sc.call.op, err)
	}

	for _, e := range p.entries(first) {
		if e.Entity == op.EntityPrincipal && e.Action == "create" {
			p.names["created"] = string(e.TargetID)
		}
	}

	for _, reverse := range reverseOf(sc) {
		_, err := p.run(reverse.by(as), "")
		if err == nil {
			continue
		}

		succeeds := func(other string) bool {
			_, err := p.run(reverse.by(other), "")
			return err == nil
		}
		others := []string{"root", "host", "alice", "bob", "una"}
		if !fault.Is(err, fault.PermissionDenied) && !slices.ContainsFunc(others, succeeds) {
			p.t.Fatalf("the reverse %s: got %v, want success for some caller, or a denial", reverse.op, err)
		}

		p.t.Logf("the caller cannot make the reverse %s: %v", reverse.op, err)

		return false
	}

	return true
}

func isBug(err error) bool { return fault.Is(err, fault.Internal) }
