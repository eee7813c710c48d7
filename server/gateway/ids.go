package gateway

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Content is sealed and checked before the log, so the IDs in it cannot wait until the command is applied. The
// receiving node chooses them for the objects that op.Item.IDs names.

// A serial is the time of an ID in milliseconds, followed by its ordinal.
const ordinalBits = 12

// The gap before the serials of a batch leaves room for the IDs that the log issues meanwhile. It is random, so that
// two nodes rarely choose the same ones.
const (
	minSerialGap    = 64
	randomSerialGap = 512
)

// serials keeps the concurrent batches of one node apart. The zero value is ready for use.
type serials struct {
	mu   sync.Mutex // guards last
	last uint64
}

// take returns the first of n consecutive serials that follow another one after a gap.
func (s *serials) take(after, gap uint64, n int) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()

	const maxLead = (state.MaxIDLead / 2) << ordinalBits
	if s.last > after && s.last-after < maxLead { // else it comes from a clock that the log has refused
		after = s.last
	}

	s.last = after + gap + uint64(n)

	return after + gap
}

// chooseIDs sets the ChosenID of each create up to the last one that an item names, so that they keep their order.
// A retry takes the time of the log, in case the clock of this node is wrong.
func (v *validator) chooseIDs(ctx context.Context, call *op.Call, c *command, retries bool) error {
	if !slices.ContainsFunc(call.Items, func(item op.Item) bool { return len(item.IDs) > 0 }) {
		return nil
	}

	if err := v.available.checkLevel(ctx, "the field ids of a batch", feature.ChosenIDs.Level()); err != nil {
		return err
	}

	// The IDs must be higher than the ones from all calls that have ended.
	if err := v.environment.log.Confirm(ctx); err != nil {
		return err
	}

	var after uint64
	err := v.environment.states.read(ctx, func(s *openState) error {
		now := s.time
		if retries {
			now = s.head.Time
		}

		after = max(now.Millis()<<ordinalBits, s.head.IDMillis<<ordinalBits|uint64(s.head.Ordinal))

		return nil
	})
	if err != nil {
		return err
	}

	items := call.Items[:lastNamed(call.Items)+1]
	gap := minSerialGap + uint64(binary.BigEndian.Uint16(v.environment.Random(2)))%randomSerialGap
	serial := v.serials.take(after, gap, len(items))
	for i, item := range items {
		if item.Op == objects.Create.Name {
			tail := [8]byte(v.environment.Random(8))
			c.entry.Items[i].ChosenID = urn.Make(urn.PrefixObject, serial>>ordinalBits, uint16(serial), tail)
			serial++
		}
	}

	return nil
}

// lastNamed returns the highest index that a later item names; -1 if there is none.
func lastNamed(items []op.Item) int {
	last := -1
	for i, item := range items {
		for _, index := range item.IDs {
			if index < i {
				last = max(last, index)
			}
		}
	}

	return last
}
