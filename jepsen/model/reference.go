package model

import (
	"fmt"
	"slices"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// Ending is the way in which a reference to a secret stops working.
type Ending string

// Endings. All but UseUp are commands of the secret's owner.
const (
	RevokeReference Ending = "reference"
	EndMembership   Ending = "membership"
	ArchiveSecret   Ending = "secret"
	RestrictPolicy  Ending = "policy"
	UseUp           Ending = "uses"
)

// Reference is a reference with its planned ending.
type Reference struct {
	ID     string `json:"id"`
	Ending Ending `json:"ending"`
	// Value is the value of the secret.
	Value string `json:"value"`
	// MaxUses is set for UseUp.
	MaxUses int `json:"max_uses,omitempty"`
}

// refusal returns the code of calls after the ending.
func (r Reference) refusal() fault.Code {
	switch r.Ending {
	case UseUp:
		return fault.SecretRefExpired
	case RestrictPolicy:
		return fault.PermissionDenied
	}
	return fault.SecretAccessDenied
}

// ReferenceInput is a call that resolves a reference, or revokes it by its ending. The output of a resolve is the value.
type ReferenceInput struct {
	Reference
	Revoke bool `json:"revoke,omitempty"`
}

// Revocable is the model of a reference that can be resolved until it is revoked. The search is exponential in the number of
// concurrent calls, so each partition has one resolver and the revocation. ExactReferences compares the resolvers with each other.
func Revocable() porcupine.Model {
	return porcupine.Model{
		Partition: byResolver,
		Init:      func() any { return false },
		Step: func(s, in, out any) (bool, any) {
			revoked, i, r := s.(bool), in.(ReferenceInput), out.(result[string])
			switch {
			case i.Revoke:
				return r.Outcome != history.Refused, true
			case r.Outcome == history.OK:
				return !revoked, revoked
			}
			return revoked, revoked
		},
		DescribeOperation: func(in, out any) string {
			i, r := in.(ReferenceInput), out.(result[string])
			if i.Revoke {
				return fmt.Sprintf("revoke the %s: %s", i.Ending, r.Outcome)
			}
			return fmt.Sprintf("resolve: %s %s", r.Outcome, r.Code)
		},
	}
}

// byResolver returns the answered calls of each resolver of a reference, together with the revocations.
func byResolver(ops []porcupine.Operation) (parts [][]porcupine.Operation) {
	revocations := map[string][]porcupine.Operation{}
	var resolves []porcupine.Operation
	for _, o := range ops {
		switch in, outcome := o.Input.(ReferenceInput), o.Output.(result[string]).Outcome; {
		case in.Ending == UseUp || outcome == history.Nothing:
		case in.Revoke:
			revocations[in.ID] = append(revocations[in.ID], o)
		case outcome != history.Unknown:
			resolves = append(resolves, o)
		}
	}
	at := map[string]int{}
	for _, o := range resolves {
		id := o.Input.(ReferenceInput).ID
		name := fmt.Sprint(id, " ", o.ClientId)
		if _, found := at[name]; !found {
			at[name] = len(parts)
			parts = append(parts, slices.Clone(revocations[id]))
		}
		parts[at[name]] = append(parts[at[name]], o)
	}
	return parts
}

// referenceUse summarizes the resolves of a reference.
type referenceUse struct {
	Reference
	// begun are the call times of resolves that took effect, or may have. certain counts those that did.
	begun   []int64
	certain int
	// lastValue is the latest call time of a resolve that returned a value, and firstRefusal the earliest return time of a refused one.
	lastValue, firstRefusal int64
}

// ExactReferences returns the violations of these rules: a resolve returns the value or the refusal of its ending; none succeeds that
// began after a refusal; and a reference with a limit is used exactly that often before it is refused.
func ExactReferences(ops []history.Operation[ReferenceInput, string]) (wrong []string) {
	uses := map[string]*referenceUse{}
	for _, o := range ops {
		if o.Input.Revoke || o.Outcome == history.Nothing {
			continue
		}
		u := uses[o.Input.ID]
		if u == nil {
			u = &referenceUse{Reference: o.Input.Reference, firstRefusal: history.Never}
			uses[u.ID] = u
		}
		if o.Outcome == history.OK && o.Output != u.Value || o.Outcome == history.Refused && o.Code != u.refusal() {
			wrong = append(wrong, fmt.Sprintf("%s returned %q %s", o.Request, o.Output, o.Code))
		}
		if o.Outcome == history.Refused {
			u.firstRefusal = min(u.firstRefusal, o.Return)
			continue
		}
		u.begun = append(u.begun, o.Call)
		if o.Outcome == history.OK || o.Revision > 0 { // the trail has the revision of an unknown outcome
			u.certain, u.lastValue = u.certain+1, max(u.lastValue, o.Call)
		}
	}
	for _, u := range uses {
		slices.Sort(u.begun)
		before, _ := slices.BinarySearch(u.begun, u.firstRefusal+1)
		switch {
		case u.lastValue > u.firstRefusal:
			wrong = append(wrong, u.ID+" was resolved after it had been refused")
		case u.Ending == UseUp && u.certain > u.MaxUses:
			wrong = append(wrong, fmt.Sprintf("%s has %d uses, but was resolved %d times", u.ID, u.MaxUses, u.certain))
		case u.Ending == UseUp && u.firstRefusal < history.Never && before < u.MaxUses:
			wrong = append(wrong, fmt.Sprintf("%s has %d uses, but was refused after %d", u.ID, u.MaxUses, before))
		}
	}
	slices.Sort(wrong)
	return wrong
}
