package archive

import (
	"context"
	"fmt"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// Prune calls audit.Prune until it removes no more, adds the results to total, and calls progress after each one. It
// ignores More, which is false too early below feature level 11.
func Prune(ctx context.Context, runner op.Runner, in audit.PruneInput, total *audit.PruneResult, progress func()) error {
	for total.Base < in.To {
		out, err := audit.Prune.Call(ctx, runner, in)
		if err != nil {
			total.Stopped = stopReason(err)
			if total.Stopped == "tile" || total.Stopped == "parent" { // later entries end these two
				return nil
			}
			total.More = total.Stopped == ""
			return err
		}
		total.Removed, total.Base, total.Stopped = total.Removed+out.Removed, out.Base, out.Stopped
		if out.Removed == 0 {
			break
		}
		progress()
	}
	return nil
}

// stopReason returns the reason why the store keeps entries, or "" for another error.
func stopReason(err error) string {
	if f, ok := fault.Of(err); ok {
		if f.Code == fault.LegalHold {
			return "hold"
		}
		for _, m := range f.Members {
			if m.Name == "stopped" {
				return fmt.Sprint(m.Value)
			}
		}
	}
	return ""
}
