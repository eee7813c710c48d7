package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/apply"
	"github.com/weir-store/weir/cluster/clock"
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/health"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/stall"
	"github.com/weir-store/weir/internal/sleep"
)

// yieldPause is the time between two attempts of a degraded leader to transfer the
// leadership: if all nodes are slow, they must not take turns.
const yieldPause = 30 * time.Second

// monitor compares this node with the others, once a second: it exchanges health reports and
// the time, raises the reasons why this node is degraded, and has another node lead if that
// one is not.
type monitor struct {
	group     *raftgroup.Group
	client    *forward.Client
	clock     *clock.Clock
	disk      *disk.Guard
	syncs     *health.Latency
	health    *health.Board
	watermark *apply.Watermark
	members   *membership.Leader
	removal   *membership.Removal
	stalls    *stall.Watcher
	slowSync  time.Duration
	log       *slog.Logger

	reports     health.Table
	unreachable unreachable
	yielded     time.Time // when this node last tried to transfer the leadership
}

func (m *monitor) run(ctx context.Context) {
	tick := time.Tick(health.Every)
	for {
		m.askAll(ctx)
		m.checkSelf()
		if m.group.Leads() {
			m.yield(ctx)
		}
		if !sleep.Until(ctx, tick) {
			return
		}
	}
}

// askAll asks all other members for their reports at once.
func (m *monitor) askAll(ctx context.Context) {
	asking, cancel := context.WithTimeout(ctx, health.Every)
	defer cancel()
	var calls sync.WaitGroup
	for _, s := range m.group.Servers() {
		if s.ID != m.group.Self {
			calls.Go(func() { m.ask(ctx, asking, s) })
		}
	}
	calls.Wait()
	m.unreachable.keep(m.group.Servers())
	voters, _ := m.otherVoters()
	m.clock.Electorate(voters)
}

// report answers a node that names its server in the question.
type report struct {
	health.Report
	// Without is the result of membership.Removal.Without for that server.
	Without uint64 `json:"without,omitempty"`
}

// ask asks a server for its report, compares the clocks, and records whether it answers.
// The context ctx ends with the node.
func (m *monitor) ask(ctx, asking context.Context, s raft.Server) {
	var r report
	err := m.clock.Compare(string(s.ID), func() (time.Time, error) {
		b, err := m.client.Call(asking, string(s.ID), methodReport, []byte(m.group.Self))
		if err == nil {
			err = json.Unmarshal(b, &r)
		}
		return time.Unix(0, r.Wall), err
	})
	if err == nil && r.Server == string(s.ID) {
		m.reports.Note(r.Report)
		m.removal.Learn(r.Without)
	}
	if err == nil && m.group.Leads() && m.members.Silent(s.ID) > silentLimit {
		err = errSilent
	}
	if ctx.Err() == nil { // otherwise this node stops
		m.unreachable.note(m.log, s.ID, err, time.Now())
	}
}

// answer returns the report of this node to another one.
func (m *monitor) answer(_ context.Context, node string, server []byte) ([]byte, error) {
	r := report{Report: health.Report{
		Server: string(m.group.Self), Wall: m.clock.Wall().UnixNano(), Index: m.watermark.Index(), Disk: uint8(m.disk.Space().Level),
	}}
	if id := raft.ServerID(server); raftgroup.NodeOf(id) == node { // earlier versions send none
		r.Without = m.removal.Without(id)
	}
	for _, reason := range m.health.Reasons() {
		r.Reasons = append(r.Reasons, reason.Code)
	}
	b, err := json.Marshal(r)
	if err != nil {
		return nil, fmt.Errorf("cluster: encode the health report: %w", err)
	}
	return b, nil
}

// checkSelf raises and clears the reasons why this node is degraded.
func (m *monitor) checkSelf() {
	space := m.disk.Space()
	m.set(health.DiskFull, space.Level != disk.Roomy, "%s; only commands that revoke rights or free space are accepted", space)
	mean, slow := m.syncs.Slow()
	m.set(health.DiskSlow, slow, "syncs of the log take %v on average, and more than %v is slow", mean.Round(time.Millisecond), m.slowSync)
	off := m.clock.Off()
	m.set(health.ClockOff, off != 0, "the clock is %s; set it", clock.Apart(off))
}

func (m *monitor) set(code health.Code, raised bool, format string, args ...any) {
	if !raised {
		if m.health.Clear(code) {
			m.log.Info("the node is no longer degraded", "reason", code)
		}
		return
	}
	detail := fmt.Sprintf(format, args...)
	if m.health.Raise(code, detail) {
		m.log.Warn("the node is degraded", "reason", code, "detail", detail)
	}
}

// yield transfers the leadership if this node is degraded and another voter is not.
func (m *monitor) yield(ctx context.Context) {
	reasons := m.health.Reasons()
	if len(reasons) == 0 || time.Since(m.yielded) < yieldPause {
		return
	}

	// A transfer needs Raft's main loop. While a write blocks that, the stall.Watcher decides.
	if m.syncs.Pending() >= m.stalls.Overdue {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()

	applied := m.watermark.Index()
	servers, _ := m.otherVoters()
	for _, id := range m.reports.Successors(servers, applied-min(applied, membership.CloseEnough)) {
		// The leader writes first, so a follower may not know yet that its disk is as slow.
		if health.Has(reasons, health.DiskSlow) && !m.stalls.Writes(ctx, raft.ServerID(id), m.slowSync, 0) {
			continue
		}

		m.yielded = time.Now()
		to := raftgroup.NodeOf(raft.ServerID(id))
		m.log.Warn("leadership is handed over", "to", to, "reason", reasons[0].Code)
		err := m.members.Transfer(ctx, to)
		if err == nil || !m.group.Leads() {
			return // the answer is lost with the leadership
		}
		m.log.Warn("failed to hand over leadership", "to", to, "error", err)
	}
}

// otherVoters returns the server ids of the voters except for this node, and the number of
// all voters.
func (m *monitor) otherVoters() (ids []string, voters int) {
	for _, s := range m.group.Servers() {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID != m.group.Self {
			ids = append(ids, string(s.ID))
		}
	}
	return ids, voters
}

// fullDisks returns the number of voters, and how many of the others have a disk that is
// fuller than a level.
func (m *monitor) fullDisks(than disk.Level) (voters, fuller int) {
	ids, voters := m.otherVoters()
	return voters, m.reports.Fuller(ids, uint8(than))
}
