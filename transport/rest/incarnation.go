package rest

import (
	"context"
	"net/http"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// incarnation sets the incarnation header and rejects a call that expects another incarnation.
// After a restore from a backup, a version that was read before may be lost, and the same
// version number may have other content.
func (s *server) incarnation(w http.ResponseWriter, r *http.Request) *fault.Fault {
	if s.Incarnation == nil {
		return nil
	}
	current := s.Incarnation()
	if current == 0 {
		return nil // the node is not a member yet
	}
	middleware.ExchangeOf(r.Context()).SetHeader(w.Header(), wire.HeaderIncarnation, strconv.FormatUint(current, 10))
	expected, f := wire.Incarnation(r.Header[wire.HeaderIncarnation])
	if f != nil || expected == 0 || expected == current {
		return f
	}
	return restored(current)
}

// restoreID returns the part Restore of the current tags, if the operation of a call issues or takes any.
func (s *server) restoreID(ctx context.Context, call *op.Call) (uint32, error) {
	if o := call.Operation; o == nil || (!o.ETagged && !o.Versioned) {
		return 0, nil
	}

	if s.Incarnation == nil || s.Incarnation() <= 1 {
		return 0, nil
	}

	if s.RestoreID == nil {
		return uint32(s.Incarnation()), nil
	}

	return s.RestoreID(ctx)
}

// dropRestoredTags removes the tags from before the last restore from the precondition of a call, and rejects the call
// if none is left. A bare tag stays, since clients also make one of a version that they have just read.
func (s *server) dropRestoredTags(call *op.Call, restore uint32) *fault.Fault {
	if call.Tags == nil {
		return nil
	}

	left := slices.DeleteFunc(call.Tags, func(t op.Tag) bool { return !t.IsBare() && t.Restore != restore })
	if len(left) > 0 {
		call.Expect(left...)
		return nil
	}

	if s.Incarnation == nil {
		return restored(1)
	}

	return restored(s.Incarnation())
}

// restored returns the fault for a version of another incarnation than the current one.
func restored(current uint64) *fault.Fault {
	const why = "the cluster was restored from a backup after this version was read; read the current version and repeat the change"
	return fault.New(fault.VersionConflict, why).With("incarnation", current).Precondition()
}
