package scheduling

import (
	"crypto/sha256"
	"encoding/binary"
	"strings"

	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// ReasonQuota is the reason of a schedule that waits for room in growth.ScheduleBytes.
const ReasonQuota = string(fault.QuotaExceeded)

const (
	backlogDeadline = "schedule_backlog"
	// A backlog is checked every 3 to 6 s. The pause varies, so that the members of an organization take turns at its limit.
	backlogPause = 3 * state.Second
	// One check releases at most this number of schedules, and of bytes in their jobs.
	maxReleased      = 200
	maxReleasedBytes = 8 << 20
	// recordEvery is the time without a postponement after which the next one is recorded again.
	recordEvery = state.Day
)

// backlog exists while schedules of an account wait for room. They are not due, so they cost nothing until it is their turn.
type backlog struct {
	OwnerID urn.ID `cbor:"1,keyasint"`
	OrgID   urn.ID `cbor:"2,keyasint,omitempty"`
	// From is the earliest time at which a waiting schedule was postponed. Scans begin there, behind the deleted keys of the index.
	From state.Time `cbor:"3,keyasint"`
}

var (
	backlogSpace = key.Declare(key.Space{ID: 0xE1B0, Layer: "scheduling", Name: "schedule_backlog", Volatile: true, Hot: true})
	waitingSpace = key.Declare(key.Space{ID: 0xE1B1, Layer: "scheduling", Name: "schedule_waiting", Volatile: true})

	backlogs  = state.TableOn(backlogSpace, func(b *backlog) []any { return []any{string(b.OwnerID), string(b.OrgID)} })
	inBacklog = state.IndexOn(waitingSpace, func(p *Progress) []any {
		return state.If(p.Waits, string(p.OwnerID), string(p.OrgID), p.PostponedAt, p.ID)
	})

	_ = op.NewDeadline(Ops, op.Deadline{Kind: backlogDeadline, Cause: backlogOwner, Handle: releaseBacklog})
)

func backlogKey(a growth.Account) key.Key {
	return state.Key(backlogSpace, string(a.Owner), string(a.Org))
}

func hasBacklog(v state.View, a growth.Account) bool { return backlogs.Has(v, backlogKey(a)) }

// postpone adds a schedule to the end of the backlog of its account. The caller writes the progress.
func postpone(tx *op.Tx, s *Row, p *Progress) {
	if !hasBacklog(tx, s.account()) {
		(&backlog{OwnerID: s.OwnerID, OrgID: s.OrgID, From: tx.Time()}).put(tx, true)
	}
	if p.PostponedAt == 0 || tx.Time()-p.PostponedAt > recordEvery {
		tx.Record(schedules.Entry("postpone", s, fault.Member{Name: "reason", Value: ReasonQuota}))
	}
	p.Waits, p.PostponedAt = true, tx.Time()
}

// put writes the backlog, and sets its next check: after a pause, or at once.
func (b *backlog) put(tx *op.Tx, pause bool) {
	id, at := string(b.OrgID)+"/"+string(b.OwnerID), tx.Time()+1
	if pause {
		sum := sha256.Sum256(binary.BigEndian.AppendUint64([]byte(id), uint64(at)))
		at += backlogPause + state.Time(binary.BigEndian.Uint32(sum[:]))%backlogPause
	}
	backlogs.Put(tx.Tx, b)
	deadline.Set(tx, backlogDeadline, id, at)
}

// releaseBacklog makes the first schedules of a backlog due, as far as there is room. Each pays for one job in advance.
func releaseBacklog(tx *op.Tx, id string) error {
	a := backlogAccount(id)
	b, ok := backlogs.Get(tx, backlogKey(a))
	if !ok {
		return nil
	}
	var bytes int64
	for released, p := range b.first(tx, maxReleased+1) {
		full := growth.ScheduleBytes.Until(tx, tx.Time(), a) != 0
		b.From = p.PostponedAt
		if full || released == maxReleased || bytes >= maxReleasedBytes {
			b.put(tx, full)
			return nil
		}
		s, _ := Find(tx, p.ID)
		state.Charge(tx, s.work())
		growth.ScheduleBytes.Spend(tx, a, s.jobBytes()-p.Prepaid)
		p.Waits, p.Prepaid, bytes = false, s.jobBytes(), bytes+s.jobBytes()
		p.put(tx, s)
	}
	backlogs.Delete(tx.Tx, backlogKey(a))
	return nil
}

// first returns the progress of up to n schedules, in the order in which they were postponed.
func (b *backlog) first(v state.View, n int) []*Progress {
	owner, org := string(b.OwnerID), string(b.OrgID)
	waiting := inBacklog.Scan(v, state.Range{Prefix: state.Key(waitingSpace, owner, org), After: state.Key(waitingSpace, owner, org, b.From)})
	return state.Take(waiting, n)
}

// noteDropped reports the postponed occurrence as skipped if a newer one replaces it by a time.
func (l *LastRun) noteDropped(s *Row, p *Progress, now state.Time) {
	if s.Misfire != MisfireAll && p.Then != 0 && s.RunAt(p.Then, 0) <= now && !s.endsBefore(p.Then) {
		l.LastSkippedAt, l.LastSkipReason = p.Next, ReasonQuota
	}
}

// backlogAccount returns the account in the ID of a deadline.
func backlogAccount(id string) growth.Account {
	org, owner, _ := strings.Cut(id, "/")
	return growth.Account{Owner: urn.ID(owner), Org: urn.ID(org)}
}

func backlogOwner(_ state.View, id string) urn.ID { return backlogAccount(id).Owner }
