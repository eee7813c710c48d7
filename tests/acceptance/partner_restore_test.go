//go:build e2e

package acceptance_test

import (
	"encoding/json"
	"slices"
	"testing"

	"github.com/weir-store/weir/tests/partner"
)

// restoredCluster rotates the TLS key of a separate cluster, and restores it from a backup.
func restoredCluster(t *testing.T) {
	s := launchPartnerSite(t)
	ctx, l, backups := t.Context(), s.active(t, weirInvites), t.TempDir()
	first, kept := l.Status().Remote, l.weir.share(t, "invoice")
	s.root().must(t, "POST", "/v1/connectors/identity/rotate", nil)
	l.awaitPartner(t, "the next TLS key alone", func(s partner.Status) bool { return !slices.Contains(s.Remote.TLSKeys, first.TLSKeys[0]) })
	l.awaitCopy(t, kept, 1)
	order := partner.NewID()
	l.apply(t, partnerOrder(order, 1))
	path := l.weir.receives(t, order)
	l.endLease(t)
	succeeds(t, s.Backup(ctx, backups))
	lost := l.weir.share(t, "invoice")
	l.awaitCopy(t, lost, 1)
	l.apply(t, partnerOrder(partner.NewID(), 1))

	succeeds(t, s.Restore(ctx, backups))
	_, err := l.Heartbeat(ctx)
	_ = refusedWith(t, err, 503, "paused")

	// The partner grants leases while it does not know of the restore. They must not show the copies of the backup.
	l.Misbehave().Set(pausing("control"))
	s.weir(t, "cluster", "resume")
	matches(t, l.weir.get(t), object{"state": "suspended", "suspended_by.reason": "restored"})
	before := len(l.Traffic())
	l.weir.do(t, "resume")
	l.await(t, "three heartbeats", func() bool {
		return len(slices.DeleteFunc(slices.Clone(l.Traffic()[before:]), func(x partner.Exchange) bool { return !x.Incoming || x.Name != "heartbeat" })) >= 3
	})
	l.weir.reader.everywhere(t, path, 404)
	l.Misbehave().Set(partner.Faults{})
	l.weir.do(t, "retry")
	if body := l.awaitStatement(t, "connector_suspend"); body.Reason != "restored" || l.Status().Remote.LogKey == first.LogKey {
		t.Errorf("suspension %+v under the key %s", body, l.Status().Remote.LogKey)
	}
	succeeds(t, l.Flush(ctx))
	l.awaitCopy(t, lost, 0)
	l.awaitCopy(t, kept, 1)
	if receipt := l.apply(t, partnerOrder(partner.NewID(), 1)); receipt.Epoch != 2 {
		t.Errorf("receipt: %+v", receipt)
	}
	l.conforms(t)
}

// grant makes the partner answer heartbeats with a lease.
func (l *partnerLink) grant(t *testing.T, seconds int64) {
	t.Helper()
	l.Misbehave().Set(partner.Faults{Answer: func(honest any) any {
		if a, ok := honest.(partner.HeartbeatAnswer); ok {
			a.LeaseSeconds = seconds
			return a
		}
		return honest
	}})
	l.weir.do(t, "retry")
}

func (l *partnerLink) secondsLeft(t *testing.T) int64 {
	t.Helper()
	var status struct {
		Left int64 `json:"lease_seconds_left"`
	}
	succeeds(t, json.Unmarshal(l.weir.ask(t, "GET", l.weir.path+"/status", nil).body, &status))
	return status.Left
}

// endLease grants a short lease, refuses further heartbeats, and waits until the copies are hidden.
func (l *partnerLink) endLease(t *testing.T) {
	t.Helper()
	l.grant(t, 2)
	l.await(t, "a short lease", func() bool { return l.secondsLeft(t) <= 2 })
	l.Misbehave().Set(pausing("heartbeat"))
	l.weir.reaches(t, object{"status": "hidden"})
}
