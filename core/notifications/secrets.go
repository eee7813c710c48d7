package notifications

import (
	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

var (
	_ = notifyManagers("secret.rotation_due", rotation.ActionDue, "A secret must be rotated",
		"The secret {{target_id}} is older than its settings allow, and no rotation has started.\n\nTo see it: weir secret get {{target_id}}")
	_ = notifyManagers("secret.rotation_failed", rotation.ActionFail, "The rotation of a secret failed",
		"The secret {{target_id}} keeps its previous value.\n\nTo see the outcome: weir secret get {{target_id}}\nTo try again: weir secret start-rotation {{target_id}}")
	_ = notifyManagers("secret.compromised", secrets.ActionCompromise, "A secret is compromised",
		"A version of the secret {{target_id}} was marked as compromised. Revoke its value in the system that accepts it.\n\nTo see which: weir secret versions {{target_id}}")
	_ = notifyManagers("secret.leak_detected", leak.Action, "A secret was found in other data",
		"The value of the secret {{target_id}} was found in an object, or in a command that was refused.\n\nTo see the objects: weir secret findings {{target_id}}")
)

// notifyManagers declares a notification for the owner of a secret and the administrators of its scope.
func notifyManagers(eventType, action, title, body string) *BuiltIn {
	return NewBuiltIn(BuiltIn{
		Name: eventType, Since: feature.Secrets, EventType: eventType, Topic: "secrets", Entity: secrets.Entity,
		Action: action, Title: title, Body: body,
		Roles: []tenancy.Role{tenancy.Owner, tenancy.Admin},
		Recipients: func(v *op.View, e *events.Event) []urn.ID {
			if s, ok := secrets.Find(v, e.TargetID); ok {
				return []urn.ID{s.OwnerID}
			}
			return nil
		},
	})
}
