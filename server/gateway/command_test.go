package gateway_test

import (
	"encoding/json"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm/entry"
)

// releasedFault has the fields that releases without fault.Kind decode and encode.
type releasedFault struct {
	Code        string          `json:"code"`
	Detail      string          `json:"detail"`
	Items       json.RawMessage `json:"items,omitempty"`
	Members     json.RawMessage `json:"members,omitempty"`
	Conditional bool            `json:"conditional,omitempty"`
}

func TestNodesOfTwoReleasesRecognizeTheSameFaults(t *testing.T) {
	for _, c := range []struct {
		fault    *fault.Fault
		is       func(error) bool
		released string
	}{
		{op.OutdatedBasis(), op.IsOutdatedBasis, `{"code":"dependency-unavailable",` +
			`"detail":"an object or the rules for its data changed while the request was processed; nothing was changed, try again",` +
			`"members":[{"name":"retry_after","int":1}]}`},
		{keys.Outdated(), keys.IsOutdated, `{"code":"dependency-unavailable",` +
			`"detail":"a key or a secret changed while the request was processed; nothing was changed, try again"}`},
		{keys.Lost(), keys.IsLost, `{"code":"dependency-unavailable",` +
			`"detail":"the keyring cannot open the value; it was sealed under a key that is lost"}`},
	} {
		sent, err := entry.Reject(1, c.fault)
		if err != nil {
			t.Fatal(err)
		}
		var seen releasedFault
		if err := json.Unmarshal(sent.Refused, &seen); err != nil {
			t.Fatal(err)
		}
		if got, err := json.Marshal(seen); err != nil || string(got) != c.released {
			t.Errorf("an earlier release reads %s (%v), want %s", got, err, c.released)
		}
		for _, outcome := range []entry.Outcome{sent, {Refused: []byte(c.released)}} {
			if f, err := outcome.Fault(); err != nil || !c.is(f) {
				t.Errorf("%s is not recognized: %v", outcome.Refused, err)
			}
		}
	}
}
