// Package noninterference_test shows that a stranger changes nothing. Sam has a fixed day, and Dan registers accounts and
// gives Sam every grant that needs no permission. Sam's answers must equal the answers of a day without Dan, and Dan's answers
// must not depend on Sam's content.
//
// A new layer adds a step to day, and a line to moves.
package noninterference_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/size"
)

// toDan is the key of interference for the differences in Dan's answers.
const toDan = "the answers to Dan"

// interference runs a day with a stranger for both contents of Sam. It returns the differences by step of Sam, and
// result.succeeded. alone is the day without Dan.
func interference(t *testing.T, s setting, alone result, dan func() stranger) (found map[string]string, succeeded map[string]bool) {
	t.Helper()
	first := live(t, s, dan())
	s.other = true
	found = differences(alone.samGot, first.samGot)
	for step, difference := range differences(first.danGot, live(t, s, dan()).danGot) {
		found[toDan] += fmt.Sprintf("\nafter %q: %s", step, difference)
	}
	return found, first.succeeded
}

func report(t *testing.T, found map[string]string) {
	t.Helper()
	for _, step := range slices.Sorted(maps.Keys(found)) {
		t.Errorf("a difference in %q: %s", step, found[step])
	}
}

func TestNonInterferenceOfWalks(t *testing.T) {
	size.Long(t)
	t.Parallel()
	user, admin := setting{level: system.Level}, setting{level: system.Level, admin: true}
	walks := []struct {
		name string
		setting
		receivers []string
	}{
		{"user", user, []string{"sam"}},
		{"user and group", user, []string{"sam", group}},
		{"first administrator", admin, []string{"sam"}},
	}
	for seed, c := range size.Of(walks[:1], walks) {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			found, succeeded := interference(t, c.setting, live(t, c.setting, nil), func() stranger { return walk(uint64(seed), moves, c.receivers...) })
			report(t, found)
			if seed == 0 {
				checkSuccess(t, succeeded)
			}
		})
	}
}

// neverSucceeds are the operations of a walk that are always refused, by reason.
var neverSucceeds = map[string]string{
	"they are about Sam's account or records":    "object.get principal.update",
	"only the host can change a bill":            "subscription.set usage.record",
	"only the receiver can answer":               "auth.register invitation.accept invitation.decline offer.accept offer.decline",
	"the cluster has no partner and no provider": "connector.accept connector.invite oidc.start",
	"the new owner must be an accepted member":   "inbox.transfer notification_rule.transfer schedule.transfer webhook.transfer",
	"the successor must have accepted":           "membership.self_leave org.transfer_ownership",
	"Dan has no approver and no worker":          "deployment.approve deployment.rollback",
	"Dan's secrets have no findings":             "secret.dismiss",
	"the type belongs to the cluster":            "tuple_rule.put",
}

// checkSuccess fails the test unless each operation of a walk succeeds at least once. Some succeed only in rare orders, so
// other seeds are tried if one is missing.
func checkSuccess(t *testing.T, succeeded map[string]bool) {
	t.Helper()
	refused := strings.Fields(strings.Join(slices.Collect(maps.Values(neverSucceeds)), " "))
	missing := slices.Sorted(maps.Keys(succeeded))
	for seed := uint64(100); ; seed++ {
		missing = slices.DeleteFunc(missing, func(name string) bool { return succeeded[name] || slices.Contains(refused, name) })
		if len(missing) == 0 {
			return
		}
		t.Logf("%q have not succeeded yet", missing)
		if seed == 108 {
			t.Fatalf("%q never succeed; add a move, or a reason to neverSucceeds", missing)
		}
		succeeded = live(t, setting{level: system.Level}, walk(seed, moves, "sam")).succeeded
	}
}

// Grants can hide each other: two organizations select no default. So each move is also played alone.
func TestNonInterferenceOfSingleMoves(t *testing.T) {
	size.Long(t)
	t.Parallel()
	s := setting{level: system.Level}
	alone := live(t, s, nil)
	for seed, m := range size.Sample(5, moves) {
		t.Run(m.name, func(t *testing.T) {
			t.Parallel()
			for _, to := range []string{"sam", group} {
				report(t, differences(alone.samGot, live(t, s, walk(uint64(seed), []move{m}, to)).samGot))
			}
		})
	}
}

// Without scope_id, owned_only and an organization, each of Sam's queries returns objects of Dan. So the walks would detect them.
func TestUnrestrictedQueriesFindObjectsOfStrangers(t *testing.T) {
	t.Parallel()
	live(t, setting{level: system.Level}, func(w *world, step string) {
		if step != "query" {
			return
		}
		ask := func() (all []string) {
			for _, l := range parse(queries(`"type":"note"`)) {
				all = append(all, encode(w.sam.play(l.op+" "+l.input)))
			}
			return all
		}
		before := ask()
		dan := w.stranger(w.sam.vars["me"])
		dan.vars["to_type"] = "usr"
		dan.play(matchingObjects)
		for i, answer := range ask() {
			if answer == before[i] {
				t.Errorf("query %d still returns %s", i, answer)
			}
		}
	})
}

// privileged are the commands that take a principal and need a cluster permission.
var privileged = strings.Fields(`
	auth.unlock hold.place impersonation.start limit.set mfa.remove_of mfa.require oidc.remove oidc.set principal.forbid
	principal.give_role principal.permit principal.revoke_role registry.register session.revoke_of user.create user.update witness.add witness.remove`)

// exempt are the other commands that take a principal and are not in a move, with the reason.
var exempt = map[string]string{
	"auth.change_email":    "changes only the caller's account, and sends a fixed text",
	"auth.login":           "needs no account and grants nothing; the tests of core/auth cover the lockout after wrong passwords",
	"auth.register":        "needs no account and grants nothing; only the holder of the address can verify it",
	"auth.resend":          "needs no account, and sends a fixed text",
	"auth.forgot_password": "needs no account, and sends a fixed text",
	"erasure.create":       "needs cluster.admin for any subject but the caller",
	"event.emit":           "its target must be readable; Dan emits events in each scope during Sam's day",
	"oauth.approve":        "end_agents accepts only the caller's own agents",
	"queue.discard":        "owner_id only narrows the jobs that the caller manages",
	"queue.purge":          "owner_id only narrows the jobs that the caller manages",
	"queue.redrive":        "owner_id only narrows the jobs that the caller can see",
	"rule.unbind":          "only ends a binding, and Dan cannot bind a rule to a principal",
}

func TestNonInterferenceCoversTheCatalog(t *testing.T) {
	t.Parallel()
	walked := map[string]bool{}
	for _, m := range moves {
		for _, l := range parse(m.script) {
			walked[l.op] = walked[l.op] || l.mark != "#" // Dan does not make these calls
		}
	}
	listed := slices.Concat(privileged, slices.Collect(maps.Keys(exempt)))
	for _, o := range core.NewCatalog().Operations() {
		if o.Kind != op.KindCommand || o.Internal || !takesPrincipal(o.Input) || walked[o.Name] {
			continue
		}
		if !slices.Contains(listed, o.Name) {
			t.Errorf("%s takes a principal: add it to moves, to privileged, or with a reason to exempt", o.Name)
		}
		listed = slices.DeleteFunc(listed, func(name string) bool { return name == o.Name })
	}
	if len(listed) > 0 {
		t.Errorf("%q are in a move, or take no principal; remove them from privileged and exempt", listed)
	}
}

func TestNonInterferenceOfPrivilegedCommands(t *testing.T) {
	t.Parallel()
	s := setting{level: system.Level}
	got := live(t, s, func(w *world, step string) {
		if step != "" {
			return
		}
		a := w.stranger(w.sam.vars["me"])
		a.play(newOrg + newObject)
		for _, name := range privileged {
			o, _ := w.Catalog.Lookup(name)
			in := decode(encode(o.Example))
			a.fill(o.Input, in, func() bool { return false })
			if _, err := a.call(name, encode(in)); o.By != op.ByPermission || !fault.Is(err, fault.PermissionDenied) && !fault.Is(err, fault.NotFound) {
				t.Errorf("%s %s is not refused for a missing permission: %v", name, encode(in), err)
			}
		}
	})
	report(t, differences(live(t, s, nil).samGot, got.samGot))
}
