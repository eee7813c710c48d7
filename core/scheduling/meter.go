package scheduling

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/growth"
)

// The bytes that growth.ScheduleBytes is charged for a job in addition to its payload, for a skipped occurrence, and for its audit entry.
const (
	jobOverhead = 1 << 10
	skipBytes   = 256
	entryBytes  = 512
)

// maxUncharged bounds the bytes that a meter sums up, and so the amount by which a command can exceed a limit besides its last job.
const maxUncharged = 16 << 10

func (s *Row) account() growth.Account { return growth.Account{Owner: s.OwnerID, Org: s.OrgID} }

func (s *Row) jobBytes() int64 { return jobOverhead + int64(len(s.Job.Sealed)) }

// meter sums up the occurrences of one command by account, and charges them to growth.ScheduleBytes.
type meter struct {
	tx        *op.Tx
	byAccount map[growth.Account]*usage
	inOrder   []*usage
}

// usage is the part of one account in a meter.
type usage struct {
	account   growth.Account
	room      bool
	uncharged int64
}

// of returns the usage of an account, with its current room.
func (m *meter) of(a growth.Account) *usage {
	u := m.byAccount[a]
	switch {
	case u == nil:
		u = &usage{account: a}
		m.byAccount[a], m.inOrder = u, append(m.inOrder, u)
	case u.uncharged < maxUncharged:
		return u
	}
	growth.ScheduleBytes.Spend(m.tx, a, u.uncharged)
	u.uncharged, u.room = 0, !hasBacklog(m.tx, a) && growth.ScheduleBytes.Until(m.tx, m.tx.Time(), a) == 0
	return u
}

func (m *meter) commit() {
	for _, u := range m.inOrder {
		growth.ScheduleBytes.Spend(m.tx, u.account, u.uncharged)
	}
}

// add counts the bytes of an occurrence that its schedule has not paid in advance.
func (u *usage) add(p *Progress, bytes int64) {
	paid := min(p.Prepaid, bytes)
	p.Prepaid, u.uncharged = p.Prepaid-paid, u.uncharged+bytes-paid
}
