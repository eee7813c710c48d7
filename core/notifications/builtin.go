package notifications

import (
	"slices"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// BuiltIn declares notifications that need no rule. They use the inbox and e-mail, as the preferences allow.
type BuiltIn struct {
	// Name is stored, so it must not change.
	Name string
	// Since is the feature level from which the notifications are created; at least the level of this layer.
	Since            feature.Gate
	EventType, Topic string
	// Entity and Action identify the audit entries of these events. Without rules, the leader reads the trail only after one.
	Entity, Action string
	// Title and Body are templates; empty for the defaults.
	Title, Body string
	// Recipients lists the principals to notify, on a confirmed state. Those without access to the event are omitted.
	Recipients func(v *op.View, e *events.Event) []urn.ID
	// Roles adds the members of the event's scope that have one of them.
	Roles []tenancy.Role
}

var builtIns []*BuiltIn

// NewBuiltIn declares built-in notifications. Call it only to initialize package variables.
func NewBuiltIn(b BuiltIn) *BuiltIn {
	builtIns = append(builtIns, &b)
	return &b
}

// BuiltIns returns the declarations that are in effect at the feature level of a state.
func BuiltIns(v state.View) []*BuiltIn {
	return slices.DeleteFunc(slices.Clone(builtIns), func(b *BuiltIn) bool { return !b.inEffect(v) })
}

// Matches reports whether an event has the type, and is not from before the feature level.
func (b *BuiltIn) Matches(v *op.View, e *events.Event) (matches bool) {
	if events.MatchType([]string{b.EventType}, e.Type) {
		v.AtRevision(e.Revision, func(past state.View) { matches = b.inEffect(past) })
	}
	return matches
}

func (b *BuiltIn) inEffect(v state.View) bool {
	return feature.Notifications.Enabled(v) && b.Since.Enabled(v)
}
