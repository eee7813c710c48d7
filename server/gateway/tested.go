package gateway

import (
	"context"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// recordTestedContent records the strict reads of a command with op.TestsContent that has failed. Such a call leaves no other audit
// entry, although its error depends on the content. It returns the error of the call, unless the records cannot be committed.
func (w *write) recordTestedContent(ctx context.Context, failure error) error {
	tested := w.command.testedObjects()
	if len(tested) == 0 || !isAnswer(failure) || isShortage(failure) {
		return failure
	}
	var result queryResult
	err := w.gateway.rehearser.environment.confirmed(ctx, w.call, &w.caller, func(v *op.View) {
		v.AllReasons = true // the policies of all scopes that give access apply
		for _, id := range tested {
			h, exists := objects.Find(v, id)
			if decision := v.Decide("read", op.Read, op.Object(id)); exists && decision.Allowed && objects.HasReadScope(v, id) {
				read := h.ReadRecord()
				read.Ordinary = true
				result.addRecords(v, []op.Record{read}, &decision)
			}
		}
	})
	if err == nil && len(result.strict) > 0 {
		err = w.gateway.traces.Commit(ctx, w.caller, w.call, objects.Modify.Operation, result.strict)
	}
	if err != nil {
		return err
	}
	return failure
}

// testedObjects returns the targets of the operations with op.TestsContent, each once. c may be nil.
func (c *command) testedObjects() (all []urn.ID) {
	if c == nil {
		return nil
	}
	for i, o := range c.ops {
		if !o.TestsContent {
			continue
		}
		if id := op.TargetOf(o, c.prepared[i]).ID; !slices.Contains(all, id) {
			all = append(all, id)
		}
	}
	return all
}

// isAnswer reports whether err is a fault about the request, and not about the cluster.
func isAnswer(err error) bool {
	f, ok := fault.Of(err)
	if !ok {
		return false
	}
	info, known := fault.Lookup(f.Code)
	return known && info.Status < 500
}
