package model_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

func TestNeverRefused(t *testing.T) {
	t.Parallel()
	for name, row := range map[string]struct {
		call model.Creation
		want int
	}{
		"created":   {model.Creation{Outcome: history.OK}, 0},
		"no leader": {model.Creation{Outcome: history.Nothing, Code: fault.NoLeader}, 0},
		"throttled": {model.Creation{Outcome: history.Nothing, Code: fault.RateLimited}, 1},
		"rejected":  {model.Creation{Outcome: history.Refused, Code: fault.LimitExceeded}, 1},
	} {
		if got := model.NeverRefused([]model.Creation{row.call}); len(got) != row.want {
			t.Errorf("%s: got %q, want %d violations", name, got, row.want)
		}
	}
}

func TestStoredAsCreated(t *testing.T) {
	t.Parallel()
	// Two of the calls have created a small object, and a third one may have.
	calls := []model.Creation{
		{Input: "small", Outcome: history.OK},
		{Input: "small", Outcome: history.Unknown, Sent: history.Sent{Revision: 7}},
		{Input: "small", Outcome: history.Unknown},
		{Input: "small", Outcome: history.Nothing},
		{Input: "small", Outcome: history.Refused},
		{Input: "large", Outcome: history.OK},
	}
	for stored, want := range map[uint64]int{1: 1, 2: 0, 3: 0, 4: 1} {
		if got := model.StoredAsCreated(calls, "small", stored); len(got) != want {
			t.Errorf("%d stored objects: got %q, want %d violations", stored, got, want)
		}
	}
}
