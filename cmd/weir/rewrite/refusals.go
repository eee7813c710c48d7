package rewrite

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/transport/wire"
)

// limitWait is the time for which the end of a rewrite waits for the rate limits of single objects. Without an end, a
// tenant's rule could keep it running for days.
const limitWait = 30 * time.Second

// sizeCodes are the faults that a smaller batch can avoid.
var sizeCodes = []fault.Code{fault.PayloadTooLarge, fault.LimitExceeded, fault.EvaluationLimit}

// stopsRewrite reports whether a fault is about the caller or the cluster, so that other objects would get it too.
func stopsRewrite(f *fault.Fault) bool {
	switch f.Code {
	case fault.HookFailed, fault.DataDamaged:
		return false
	case fault.InsufficientScope, fault.FeatureLevel, fault.ImpersonationEnded, fault.TenantContextMissing:
		return true
	case fault.VersionConflict:
		return f.Member("incarnation") != nil // the cluster was restored, so all versions that were read are void
	}

	return f.Status() == http.StatusUnauthorized || f.Status() >= http.StatusInternalServerError ||
		f.Member("missing_permissions") != nil
}

// isByRule reports whether a rate limit comes from a rule. It counts a whole batch, and so names no operation.
func isByRule(f *fault.Fault) bool {
	policy, _ := f.Member("policy").(string)
	return urn.IsValid(urn.ID(policy), urn.PrefixRule)
}

// refusals has the state that keeps refused objects from slowing down the others.
type refusals struct {
	// tenants has the tenants whose last change was refused, as all changes in a frozen organization are.
	tenants sync.Map

	mu       sync.Mutex // guards deferred
	deferred []*change
	// deadline is the end of limitWait. It is set after all pages are done.
	deadline time.Time
}

func (s *refusals) add(c *change)      { s.tenants.Store(c.tenant, nil) }
func (s *refusals) accepted(c *change) { s.tenants.Delete(c.tenant) }

// isLikely reports whether a change would probably fail its batch, and so should be sent alone.
func (s *refusals) isLikely(c *change) bool {
	_, refused := s.tenants.Load(c.tenant)
	return refused
}

// limited handles a change that a rate limit of its object or its tenant has refused.
func (r *rewrite) limited(ctx context.Context, c *change, f *fault.Fault) error {
	s := &r.refusals
	c.limited = f

	switch {
	case s.deadline.IsZero() && retryAfter(f) <= limitWait:
		s.mu.Lock()
		defer s.mu.Unlock()
		s.deferred = append(s.deferred, c)
	case retryAfter(f) <= time.Until(s.deadline):
		if err := waitFor(ctx, f); err != nil {
			return err
		}
		return r.write(ctx, []*change{c})
	default:
		r.report.skip(c.id, reasonOf(f))
	}

	return nil
}

// writeDeferred repeats the changes that rate limits have refused.
func (r *rewrite) writeDeferred(ctx context.Context) error {
	s := &r.refusals
	s.deadline = time.Now().Add(limitWait)

	for _, c := range s.deferred {
		if time.Now().After(s.deadline) {
			r.report.skip(c.id, reasonOf(c.limited))
		} else if err := r.write(ctx, []*change{c}); err != nil {
			return err
		}
	}

	return nil
}

func retryAfter(f *fault.Fault) time.Duration {
	seconds, _ := wire.RetryAfter(f) // 0 if it is absent
	return time.Duration(max(seconds, 1)) * time.Second
}

func waitFor(ctx context.Context, f *fault.Fault) error {
	sleep.For(ctx, retryAfter(f))
	return ctx.Err()
}
