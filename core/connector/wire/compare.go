package wire

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strconv"
)

// IntervalSize is the greatest number of objects in an interval.
const IntervalSize = 1024

// CompareRequest asks for the objects that the receiver holds. Above is excluded and Upto included; an empty bound does not limit.
type CompareRequest struct {
	Above string `json:"above,omitempty"`
	Upto  string `json:"upto,omitempty"`
	Items bool   `json:"items,omitempty"`
}

// CompareAnswer contains intervals or items, in descending order.
type CompareAnswer struct {
	Intervals []Interval `json:"intervals,omitzero"`
	Next      string     `json:"next,omitempty"`
	Items     []Held     `json:"items,omitzero"`
}

// Interval summarizes the objects between two IDs.
type Interval struct {
	Above  string `json:"above,omitempty"`
	Upto   string `json:"upto,omitempty"`
	Count  int    `json:"count"`
	Digest string `json:"digest"`
}

// Held is a version of an object of the sender.
type Held struct {
	ObjectID   string
	Version    uint64
	Commitment string
}

// MarshalJSON implements json.Marshaler.
func (h Held) MarshalJSON() ([]byte, error) {
	return json.Marshal([]any{h.ObjectID, h.Version, h.Commitment})
}

// UnmarshalJSON implements json.Unmarshaler.
func (h *Held) UnmarshalJSON(b []byte) error {
	parts := [3]any{&h.ObjectID, &h.Version, &h.Commitment}
	if err := json.Unmarshal(b, &parts); err != nil {
		return err
	}
	if !IsObjectID(h.ObjectID) {
		return errors.New("wire: an item of a comparison has no object ID")
	}
	return nil
}

// HeldDigest returns the digest of an interval with these objects.
func HeldDigest(held []Held) string {
	sum := sha256.New()
	var line []byte
	for _, h := range held {
		line = append(append(line[:0], h.ObjectID...), ' ')
		line = append(strconv.AppendUint(line, h.Version, 10), ' ')
		line = append(append(line, h.Commitment...), '\n')
		sum.Write(line)
	}
	return hex.EncodeToString(sum.Sum(nil))
}
