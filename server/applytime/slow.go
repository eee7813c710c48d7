package applytime

import (
	"log/slog"
	"strings"
	"time"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/storage"
)

// slowCommand is the time above which a command is logged.
const slowCommand = time.Second

// LogIfSlow writes a warning if a command has taken too long. It reads the engine itself, because a node replays its log before
// it can answer calls.
func LogIfSlow(log *slog.Logger, engine storage.Engine, w *state.Wiring, c *entry.Command, took time.Duration) {
	if took <= slowCommand {
		return
	}
	attributes := []any{"operation", c.Operation()}
	if c.Operation() == op.Batch {
		attributes = append(attributes, "operations", operationsOf(c))
	}
	tenant, err := tenantOf(engine, w, c)
	if err == nil && !strings.Contains(tenant, "@") { // host applications may use e-mail addresses as IDs
		attributes = append(attributes, "tenant", tenant)
	}
	log.Warn("slow command", append(attributes, "request_id", c.RequestID, "duration_ms", took.Milliseconds())...)
}

// operationsOf returns the distinct operations of a command, sorted.
func operationsOf(c *entry.Command) []string {
	names := slicesx.Map(c.Items, func(item entry.Item) string { return item.Op })
	return slicesx.SortUnique(names)
}

// tenantOf returns the name of the tenant of a command, or of its source if it has none.
func tenantOf(engine storage.Engine, w *state.Wiring, c *entry.Command) (_ string, err error) {
	cause := Cause(c)
	switch cause {
	case op.System:
		return growth.SourceCluster, nil
	case "":
		return growth.SourceAnonymous, nil
	}
	snapshot, err := engine.Snapshot(engine.Published())
	if err != nil {
		return "", err
	}
	defer snapshot.Close()
	defer state.Guard(&err)
	return string(growth.TenantOf(state.NewView(snapshot, w), c.Time, cause)), nil
}
