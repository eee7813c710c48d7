package access_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

func TestObjectWithTooManyGrantsIsNotAccepted(t *testing.T) {
	t.Parallel()
	const link = `eve share.create {"object_type":"obj","object_id":"$note","relation":"viewer","expires_in":60}` +
		" link=share.id\n"

	functions.Open(t, testkit.New(t)).Play(`eve object.create {"type":"note","data":{}} note=id
		` + strings.Repeat(link, 101) + `
		eve object.transfer {"id":"$note","owner_id":"$zoe"}
		zoe offer.accept {"id":"$note"} -> limit-exceeded
		zoe object.get {"id":"$note"} -> accepted=false
		zoe share.revoke {"id":"$link"}
		zoe offer.accept {"id":"$note"}`)
}

func TestLeftRecordsCountOnceTheyFillAScan(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	left := &owned.Record{OwnerID: urn.ID(s.Names["zoe"]), OrgID: urn.ID(s.Names["org"])}

	script.View(func(v *op.View) {
		for n, want := range map[int]bool{op.PageScan - 1: false, op.PageScan: true} {
			records := slices.Values(slices.Repeat([]*owned.Record{left}, n))
			if got := owned.Full(v, records, 100, func(r *owned.Record) owned.Record { return *r }); got != want {
				t.Errorf("Full with %d records in a former organization reports %t, want %t", n, got, want)
			}
		}
	})
}

// A decision about two principals in many scopes tries a few scopes first, and must not take a stranger for a colleague
// by that.
func TestPrincipalsInManyScopes(t *testing.T) {
	t.Parallel()
	own := func(user string) string { return strings.Repeat(user+` scope.create {"name":"own"} last=id`+"\n", 40) }

	functions.Open(t, testkit.New(t)).Play(own("pat") + own("eve") + own("zoe") + `
		zoe scope.add_member {"id":"$last","principal_id":"$pat"}
		zoe principal.get {"id":"$pat"}
		zoe principal.get {"id":"$eve"} -> not-found`)
}

type costlyInput struct {
	ID urn.ID `json:"id" op:"path,id=obj" doc:"an object"`
}

func TestActionsEndWithTheirBudget(t *testing.T) {
	t.Parallel()
	ops := &op.Set{Noun: "costly"}
	op.NewCommand(ops, op.Spec[costlyInput, op.Nothing]{Name: "run", Access: op.Anyone("update")},
		func(tx *op.Tx, _ costlyInput) (op.Nothing, error) {
			state.Charge(tx, state.Budget*2/3)
			return op.Nothing{}, op.NotFound()
		})

	functions.Open(t, testkit.New(t, ops)).Play(`zoe object.create {"type":"note","data":{}} first=id
		zoe object.create {"type":"note","data":{}} second=id
		zoe access.actions {"ids":["$first"],"operations":["costly.run"]} -> items.#=1
		zoe access.actions {"ids":["$first","$second"],"operations":["costly.run"]} -> limit-exceeded`)
}
