// Package retain stores the targets of active retention rules. Package rules maintains them, and package lifecycle runs them.
package retain

import (
	"iter"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// The actions of a retention rule.
const (
	Cool   = "cool"
	Delete = "delete"
	Purge  = "purge"
)

const (
	maxDays = 36_500
	// maxTargets is the number of targets in one organization, and for all object types together.
	maxTargets = 100
)

// Target is an active retention rule with one of its active bindings.
type Target struct {
	// OrgID is the organization of the scope in TargetID. It is empty if the target is an object type.
	OrgID    urn.ID `cbor:"1,keyasint,omitempty"`
	RuleID   urn.ID `cbor:"2,keyasint"`
	TargetID string `cbor:"3,keyasint"`
	Action   string `cbor:"4,keyasint"`
	Days     int64  `cbor:"5,keyasint"`
	// Types are the alternatives of the condition object_type.
	Types []string `cbor:"6,keyasint,omitempty"`
	// Files reports whether the rule also covers the files of the objects in the target. If the target is the type of files, it covers all.
	Files bool `cbor:"7,keyasint,omitempty"`
}

var (
	byOrg = state.IndexOn(key.Declare(key.Space{ID: 0xE2D1, Layer: "rules", Name: "retention_target_org", Volatile: true}),
		func(x *Target) []any { return []any{string(x.OrgID), x.RuleID, x.TargetID} })
	targets = state.TableOn(key.Declare(key.Space{ID: 0xE2D0, Layer: "rules", Name: "retention_target", Volatile: true}),
		func(x *Target) []any { return []any{x.RuleID, x.TargetID} }, byOrg)
)

// In returns the targets in an organization, or the object types if org is empty.
func In(v state.View, org urn.ID) iter.Seq[*Target] { return byOrg.Under(v, string(org)) }

// Of returns the targets of a rule.
func Of(v state.View, rule urn.ID) iter.Seq[*Target] { return targets.Under(v, rule) }

// Parse sets the action and the period from the condition retention. It returns the pointer and the text of a problem.
func (x *Target) Parse(terms canon.Value) (at, problem string) {
	action, _ := terms.Get("action")
	days, _ := terms.Get("after_days")
	x.Action = action.Text
	x.Days, _ = strconv.ParseInt(days.Text, 10, 64)
	switch {
	case terms.Kind != canon.Object || len(terms.Members) > 2:
		return "", "must be an object with action and after_days"
	case !slices.Contains([]string{Cool, Delete, Purge}, x.Action):
		return "/action", "must be cool, delete or purge"
	case days.Kind != canon.Number || x.Days < 1 || x.Days > maxDays:
		return "/after_days", "must be an integer from 1 to 36500"
	}
	return "", ""
}

var tooMany = fault.Reason("retention-limit", "an organization, and all object types together, can have 100 bindings of retention rules; unbind one first")

// Replace stores the targets of a rule after a change of the rule or of a binding.
func Replace(tx *op.Tx, rule urn.ID, all []Target) error {
	for _, x := range slices.Collect(Of(tx, rule)) {
		targets.Delete(tx.Tx, targets.Key(x.RuleID, x.TargetID))
	}
	for i := range all {
		taken := len(state.Take(In(tx, all[i].OrgID), maxTargets))
		state.Charge(tx, taken*state.RecordWork)
		if taken == maxTargets {
			return fault.New(fault.LimitExceeded, "%s", tooMany).With("limit", int64(maxTargets))
		}
		targets.Put(tx.Tx, &all[i])
	}
	state.Wired[Wiring](tx).Changed(tx, rule)
	return nil
}
