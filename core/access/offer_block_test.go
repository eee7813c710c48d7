package access_test

import (
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/access/consent"
	"github.com/weir-store/weir/core/access/offer"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

type blockManyInput struct {
	From int `json:"from" doc:"the number of the first giver"`
}

var blockOps = &op.Set{Noun: "blocktest"}

// blockMany blocks 500 givers that do not exist.
var blockMany = op.NewCommand(blockOps, op.Spec[blockManyInput, op.Nothing]{Name: "many", Access: op.Anyone("revoke")},
	func(tx *op.Tx, in blockManyInput) (none op.Nothing, err error) {
		for n := in.From; n < min(in.From+500, consent.MaxBlocks) && err == nil; n++ {
			err = consent.Block(tx, tx.Caller.ID, urn.ID("giver"+strconv.Itoa(n)))
		}
		tx.Record(op.Record{Action: "revoke", Entity: consent.Entity})
		return none, err
	})

func TestLimitOfBlocks(t *testing.T) {
	t.Parallel()
	s := testkit.New(t, blockOps)
	sam := s.User("sam")
	for from := 1; from < consent.MaxBlocks; from += 500 {
		testkit.Do(t, sam, blockMany.Call, blockManyInput{from})
	}
	offerOf := func(giver op.Runner) offer.Input {
		scope := s.Call(giver, "scope.create", `{"name":"trap"}`)["id"]
		return offer.Input{ID: urn.ID(s.Call(giver, "scope.add_member", `{"id":%q,"principal_id":"sam"}`, scope)["id"].(string)), Block: true}
	}
	dan, eve := s.User("dan"), s.User("eve")
	testkit.Do(t, sam, offer.Decline.Call, offerOf(dan))
	testkit.Do(t, sam, offer.Decline.Call, offerOf(dan)) // a giver counts once

	beyond := offerOf(eve)
	_ = testkit.Fails(t, fault.LimitExceeded, sam, offer.Decline.Call, beyond)
	testkit.Do(t, sam, offer.Decline.Call, offer.Input{ID: offerOf(eve).ID})
	first := testkit.Do(t, sam, offer.List.Call, offer.ListInput{Blocked: true}).Items[0]
	testkit.Do(t, sam, offer.Accept.Call, offer.Input{ID: first.ID})
	testkit.Do(t, sam, offer.Decline.Call, beyond)
}
