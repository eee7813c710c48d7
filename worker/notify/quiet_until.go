package notify

import (
	"log/slog"

	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// QuietUntil returns the end of a principal's quiet hours; 0 outside of them. The view must belong to a background task.
func QuietUntil(v *op.View, principal urn.ID, log *slog.Logger) state.Time {
	return newQuietHours(v, log).until(notifications.PreferencesOf(v, principal))
}
