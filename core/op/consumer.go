package op

import "github.com/weir-store/weir/core/state"

// Consumer returns the lowest stored position of the readers that a layer has on the audit trail; false if it has none.
type Consumer func(v state.View) (sequence uint64, reading bool)

// NewConsumer declares that a layer reads the audit trail, so that audit.prune keeps recent entries after its position.
func NewConsumer(set *Set, c Consumer) Consumer { return Declare(set, c) }
