package model

import (
	"fmt"
	"math/bits"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/jepsen/history"
)

// StoredObjects is the metric that counts objects. All others sum events.
const StoredObjects = "stored_objects"

// Keys is a set of events: bit n stands for the key n, whose amount is n+1.
type Keys uint32

// Sum returns the sum of the amounts.
func (k Keys) Sum() (sum int64) {
	for ; k != 0; k &= k - 1 {
		sum += int64(bits.TrailingZeros32(uint32(k))) + 1
	}
	return sum
}

// UsageInput is a call that concerns one metric of an organization.
type UsageInput struct {
	Org    string `json:"org"`
	Metric string `json:"metric"`
	// Read asks for the use. Other calls record the events Keys, or create an object.
	Read bool `json:"read,omitempty"`
	Keys Keys `json:"keys,omitempty"`
	// Limit is the limit that the call enforces; 0 for none.
	Limit int64 `json:"limit,omitempty"`
}

// UsageOutput is the response to a UsageInput.
type UsageOutput struct {
	// Recorded and Duplicate are the events with that status.
	Recorded  Keys `json:"recorded,omitempty"`
	Duplicate Keys `json:"duplicate,omitempty"`
	// Used is the result of a read.
	Used int64 `json:"used,omitempty"`
	// Exceeded reports that the limit has refused the call.
	Exceeded bool `json:"exceeded,omitempty"`
}

// usage is the state of a metric.
type usage struct {
	Recorded Keys
	Used     int64
}

// Usage is the model of a metric: each key counts once, and a call is refused as a whole exactly if it would exceed its limit.
func Usage() porcupine.Model {
	return machine(usage{}, func(in UsageInput) string { return in.Org + " " + in.Metric }, unlessNothing(stepUsage),
		func(in UsageInput, r result[UsageOutput]) string {
			return fmt.Sprintf("%+v: %s %+v", in, r.Outcome, r.Out)
		})
}

func stepUsage(s usage, in UsageInput, r result[UsageOutput]) (bool, usage) {
	want, next := s.apply(in)
	return r.Outcome == history.Unknown || r.Outcome == history.OK && r.Out == want, next
}

func (s usage) apply(in UsageInput) (UsageOutput, usage) {
	if in.Read {
		return UsageOutput{Used: s.Used}, s
	}
	added := in.Keys &^ s.Recorded
	next := usage{s.Recorded | added, s.Used + added.Sum()}
	if in.Metric == StoredObjects {
		next.Used++
	}
	if in.Limit > 0 && next.Used > in.Limit {
		return UsageOutput{Exceeded: true}, s
	}
	return UsageOutput{Recorded: added, Duplicate: in.Keys & s.Recorded}, next
}
