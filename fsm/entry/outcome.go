package entry

import (
	"encoding/json"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// Outcome is the result of a command. It is equal on all replicas, but not part of the state.
type Outcome struct {
	// Revision is the revision of the command's changes, or the newest one if it changed
	// nothing.
	Revision uint64 `cbor:"1,keyasint"`
	// Outputs are the JSON outputs of the items.
	Outputs [][]byte `cbor:"2,keyasint,omitempty"`
	// Replayed is true if the command had been applied before. Sealed is then the encrypted
	// one-time secret of the first call.
	Replayed bool   `cbor:"3,keyasint,omitempty"`
	Sealed   []byte `cbor:"4,keyasint,omitempty"`
	// Refused is the fault in JSON if the command was rejected.
	Refused []byte `cbor:"5,keyasint,omitempty"`
	// Exceeded are the soft quotas that the command exceeded.
	Exceeded []op.Excess `cbor:"6,keyasint,omitempty"`
	// Work is the number of units that the command was charged. Postponed reports that it was rejected only because its entry had no
	// room, so the leader can propose it again. Neither is sent to other nodes.
	Work      int64 `cbor:"-"`
	Postponed bool  `cbor:"-"`
}

// Reject returns the outcome of a rejected command.
func Reject(revision uint64, f *fault.Fault) (Outcome, error) {
	raw, err := json.Marshal(f)
	return Outcome{Revision: revision, Refused: raw}, err
}

// Fault returns the fault of a rejected command, or nil.
func (o *Outcome) Fault() (*fault.Fault, error) {
	if len(o.Refused) == 0 {
		return nil, nil
	}
	var f fault.Fault
	if err := json.Unmarshal(o.Refused, &f); err != nil {
		return nil, err
	}
	return &f, nil
}

// Encode returns the encoding of the outcome.
func (o *Outcome) Encode() ([]byte, error) { return state.Marshal(o) }

// decoded lets OutcomeOf find the outcome in a reply that embeds it.
func (o *Outcome) decoded() *Outcome { return o }

// DecodeOutcome parses an encoded outcome.
func DecodeOutcome(b []byte) (*Outcome, error) {
	var o Outcome
	if err := state.Unmarshal(b, &o); err != nil {
		return nil, err
	}
	return &o, nil
}

// OutcomeOf returns the outcome in a reply of the log. A reply from another node is encoded.
func OutcomeOf(reply interface{ Encode() ([]byte, error) }) (*Outcome, error) {
	if o, ok := reply.(interface{ decoded() *Outcome }); ok {
		return o.decoded(), nil
	}
	b, err := reply.Encode()
	if err != nil {
		return nil, err
	}
	return DecodeOutcome(b)
}
