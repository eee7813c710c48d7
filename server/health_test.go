package server

import (
	"testing"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/testkit"
)

func TestLeaderIsNotReadyWhileItReplaysItsLog(t *testing.T) {
	t.Parallel()
	b, loaded := &backend{gateway: testkit.New(t).Gateway}, &preloader{}
	loaded.done.Store(true)
	var status cluster.Status
	start := func() *healthChecks {
		return &healthChecks{backend: b, status: func() cluster.Status { return status }, keys: &epochKeys{backend: b}, preloader: loaded}
	}
	replaying := cluster.Status{Node: "a", Leader: "a"}
	h := start()
	status = replaying
	if err := h.checkStartup(); !fault.Is(err, fault.IndexNotReached) || h.started.Load() {
		t.Errorf("during the replay: %v", err)
	}
	status.Leading = true
	if err := h.checkStartup(); err != nil {
		t.Errorf("after the replay: %v", err)
	}
	status = replaying
	if err := h.checkStartup(); err != nil {
		t.Errorf("after a later election: %v", err)
	}
	status = cluster.Status{Node: "a", Leader: "b"}
	if err := start().checkStartup(); err != nil {
		t.Errorf("as a follower: %v", err)
	}
}
