package ratelimit

import (
	"context"
	"encoding/binary"
	"time"

	"github.com/weir-store/weir/internal/sleep"
)

// The meters of several nodes send each other what callers used. No node asks others before
// it accepts a call, so until the others have heard, a caller has one budget on each node.

// use is the time in which some units are regained, and that for the whole budget.
type use struct{ cost, whole time.Duration }

const (
	// maxMessage fits into a packet; maxMessages bounds how much is sent at a time.
	maxMessage  = 1200
	maxMessages = 64
)

func (m *Meter) record(k Key, cost, whole time.Duration) {
	if m.unshared == nil {
		return
	}
	m.unshared[k] = use{m.unshared[k].cost + cost, whole}
	sleep.Wake(m.used)
}

// Unshared returns the use at this node since the last call, as messages for Receive of
// other nodes. It drops what does not fit; the others then accept that much more.
func (m *Meter) Unshared() (messages [][]byte) {
	m.mu.Lock()
	unshared := m.unshared
	if unshared == nil || len(unshared) > 0 {
		m.unshared = map[Key]use{}
	}
	m.mu.Unlock()
	var b []byte
	for k, u := range unshared {
		if u.cost <= 0 {
			continue
		}
		if len(b) > maxMessage-3*binary.MaxVarintLen64 {
			messages, b = append(messages, b), nil
			if len(messages) == maxMessages {
				return messages
			}
		}
		b = binary.BigEndian.AppendUint64(b, uint64(k))
		b = binary.AppendUvarint(b, uint64(u.cost))
		b = binary.AppendUvarint(b, uint64(u.whole))
	}
	if len(b) > 0 {
		messages = append(messages, b)
	}
	return messages
}

// shareEvery is how often a node sends its use. An unused node sends nothing.
const shareEvery = 100 * time.Millisecond

// Share sends the use at this node until ctx is done.
func (m *Meter) Share(ctx context.Context, send func(message []byte)) {
	m.Unshared() // from here on there is something to share
	for sleep.Until(ctx, m.used) {
		if !sleep.For(ctx, shareEvery) {
			return
		}
		for _, message := range m.Unshared() {
			send(message)
		}
	}
}

// Receive counts the use at another node. A message never takes more than a whole budget.
// Receive ignores the rest of an invalid message.
func (m *Meter) Receive(message []byte, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for len(message) > 8 {
		k := Key(binary.BigEndian.Uint64(message))
		cost, n := binary.Uvarint(message[8:])
		if n <= 0 {
			return
		}
		message = message[8+n:]
		whole, n := binary.Uvarint(message)
		if n <= 0 || whole > uint64(48*time.Hour) {
			return
		}
		cost = min(cost, whole) // some units may have been regained and used again since
		message = message[n:]
		debt := max(m.full[k].Sub(now), 0)
		m.set(k, now.Add(max(debt, min(debt+time.Duration(cost), time.Duration(whole)))), now)
	}
}
