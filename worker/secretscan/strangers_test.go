package secretscan

import (
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// run returns the member id of the reply, or of its member org.
func (w *world) run(as op.Runner, name, format string, args ...any) urn.ID {
	w.t.Helper()
	reply, err := as.Run(w.t.Context(), &op.Call{Op: name, Input: fmt.Appendf(nil, format, args...)})
	w.equal(err, nil)
	var out struct {
		ID  urn.ID
		Org struct{ ID urn.ID }
	}
	w.equal(json.Unmarshal(reply.Output, &out), nil)
	return cmp.Or(out.ID, out.Org.ID)
}

// offerObject shares an object into a new scope of its owner, and returns the membership that it offers there to a principal.
func (w *world) offerObject(as op.Runner, object, to urn.ID) offer.Input {
	w.t.Helper()
	scope := w.run(as, "scope.create", `{"name":"for %s"}`, to)
	w.run(as, "scope.project", `{"object_id":%q,"id":%q}`, object, scope)
	return offer.Input{ID: w.run(as, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"viewer"}`, scope, to)}
}

func TestGuessesOfAStrangerRevealNothing(t *testing.T) {
	inBubble(t, func(w *world) {
		guesses := make([]string, 10_000)
		for i := range guesses {
			guesses[i] = fmt.Sprintf(`"k7Qw-9xZp-%04d"`, i)
		}
		data := `{"guesses":[` + strings.Join(guesses, ",") + `]}`
		for victim, as := range map[urn.ID]op.Runner{"alice": w.alice, "root": w.Admin()} {
			w.offerObject(w.bob, w.note(w.bob, data), victim)
			db := w.secret(as, "db", "k7Qw-9xZp-4711", true)
			w.note(w.bob, data)
			w.after(time.Hour)
			w.equal(len(w.found(as, db)), 0)
			_ = testkit.Fails(w.t, fault.NotFound, w.bob, leak.Findings.Call, leak.FindingsInput{Input: secrets.Input{ID: db}})
		}
	})
}

func TestSecretOfAStrangerWatchesNothing(t *testing.T) {
	inBubble(t, func(w *world) {
		note := w.note(w.alice, leaking)
		own := w.secret(w.bob, "own", value, true)
		given := testkit.Do(w.t, w.bob, secrets.Create.Call, secrets.CreateInput{Name: "given", Value: value, OwnerID: "alice", Scan: true}).ID
		testkit.Do(w.t, w.bob, secrets.Grant.Call, secrets.GrantInput{Input: secrets.Input{ID: own}, HolderID: "alice"})
		w.note(w.alice, leaking)
		w.after(time.Minute)
		w.equal([]int{len(w.found(w.bob, own)), len(w.found(w.alice, given))}, "[0 0]")
		testkit.Do(w.t, w.alice, objects.Update.Call, objects.UpdateInput{ID: note, Data: op.JSON(`{"a":"` + value + `"}`)})
	})
}

func TestFindingInAnObjectOfAnother(t *testing.T) {
	inBubble(t, func(w *world) {
		note := w.note(w.bob, leaking)
		testkit.Do(w.t, w.alice, offer.Accept.Call, w.offerObject(w.bob, note, "alice"))
		recent := w.secret(w.alice, "recent", value, false)
		w.after(time.Hour)
		scanned := w.secret(w.alice, "scanned", value, true)
		w.after(time.Hour)
		w.equal([][]urn.ID{w.found(w.alice, recent), w.found(w.alice, scanned), w.found(w.bob, scanned)}, [][]urn.ID{{note}, {note}, {note}})
	})
}

func TestFindingInTheOrganization(t *testing.T) {
	inBubble(t, func(w *world) {
		const owner, member = "usr_01890a5d0c1e7000a0000000000000b1", "usr_01890a5d0c1e7000a0000000000000b2"
		una, otto := w.User(owner), w.User(member)
		w.note(otto, leaking)
		org := w.run(una, "org.create", `{"name":"Acme","slug":"acme","owns_objects":true}`)
		testkit.Do(w.t, otto, offer.Accept.Call, offer.Input{ID: w.run(una, "scope.add_member", `{"id":%q,"principal_id":%q,"role":"member"}`, org, member)})
		inOrg := w.note(otto, leaking)
		db := w.secret(una, "db", value, false)
		w.after(time.Minute)
		w.equal([]any{w.found(una, db), w.found(otto, db)}, []any{[]urn.ID{""}, []urn.ID{inOrg}})
	})
}

func TestPointerConfirmsNoGuess(t *testing.T) {
	inBubble(t, func(w *world) {
		const own = "second-Vz81-Kq55"
		w.secret(w.alice, "db", value, false)
		w.note(w.bob, `{"`+value+`":"`+own+`"}`)
		w.note(w.bob, `{"third-Vz81-Kq55":"`+own+`"}`)
		w.secret(w.bob, "third", "third-Vz81-Kq55", false)
		bait := w.secret(w.bob, "bait", own, false)
		w.after(time.Minute)
		found := w.findings(w.bob, bait).Items
		w.equal([]string{found[0].Pointer, found[1].Pointer}, []string{"/data/" + value, "/data"})
	})
}
