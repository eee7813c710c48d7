package gateway

import (
	"cmp"
	"context"
	"encoding/hex"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// readDelay is how long a batch of ordinary reads is collected: a node that crashes
	// loses the records of no more than that.
	readDelay = 250 * time.Millisecond
	// retryReads is the pause before a batch is sent again.
	retryReads = 250 * time.Millisecond
)

// readLog records the ordinary reads of this node in the audit trail, in batches: one
// is filled while another is sent. If the log is slower than that, reads wait; no
// record is dropped.
type readLog struct {
	readLogConfig
	ctx    context.Context
	cancel context.CancelFunc
	ended  sync.WaitGroup
	// begun and full wake the sender: for the first read of a batch, and for the last
	// that fits.
	begun, full chan struct{}

	mu sync.Mutex // guards the fields below
	// open is the batch that is being filled; room is closed when the next one begins.
	open map[read]readCount
	room chan struct{}
	// ids is the number of objects that the lists in the open batch name.
	ids    int
	listed listedObjects

	sending sync.Mutex // held while a batch is sent; guards sent
	sent    *reads.CommitInput
}

type readLogConfig struct {
	system op.Runner
	states *stateReader
	random func(n int) []byte
	clock  func() time.Time
	// delay replaces readDelay unless it is 0.
	delay  time.Duration
	logger *slog.Logger
}

// read has the fields in which two reads must be equal to be counted together.
type read struct {
	actor, host, credential               urn.ID
	action, operation, entity, targetType string
	target                                urn.ID
	minute                                state.Time
	// public is the kind of the credential. Only links make ordinary reads.
	public op.Public
}

// readCount counts equal reads and the items that they returned. ids are the objects in lists.
type readCount struct {
	count, items uint64
	ids          []urn.ID
}

func newReadLog(c readLogConfig) *readLog {
	c.delay = cmp.Or(c.delay, readDelay)
	l := &readLog{
		readLogConfig: c, begun: make(chan struct{}, 1), full: make(chan struct{}, 1),
		open: map[read]readCount{}, room: make(chan struct{}),
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.ended.Go(l.run)
	return l
}

// close commits the waiting reads, if the log accepts them within tracePause.
func (l *readLog) close() {
	l.cancel()
	l.ended.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), tracePause)
	defer cancel()
	if err := l.flush(ctx); err != nil {
		l.logger.Warn("dropped audit records of the last reads", "error", err)
	}
}

// add adds a read to the open batch. It waits while that is full.
func (l *readLog) add(ctx context.Context, caller *op.Caller, o *op.Operation, record *op.Record) error {
	now := state.Time(l.clock().UnixMicro())
	k := read{
		actor: caller.ID, host: caller.Host, credential: caller.Credential, action: record.Action, operation: o.Name, entity: record.Entity,
		targetType: record.TargetType, target: record.TargetID, minute: now - now%state.Minute, public: caller.Public(),
	}
	for {
		l.mu.Lock()
		c, known := l.open[k]
		ids := l.listed.missing(k, record.IDs)
		if (known || len(l.open) < reads.Max) && l.ids+len(ids) <= reads.MaxIDs {
			l.open[k] = readCount{c.count + 1, c.items + record.Items, append(c.ids, ids...)}
			l.listed.add(k, ids)
			l.ids += len(ids)
			size := len(l.open)
			l.mu.Unlock()
			if !known && size == 1 {
				sleep.Wake(l.begun)
			}
			if !known && size == reads.Max {
				sleep.Wake(l.full)
			}
			return nil
		}
		room := l.room
		l.mu.Unlock()
		sleep.Wake(l.full)
		select {
		case <-room:
		case <-ctx.Done():
			return fault.New(fault.HandlerTimeout, "too many reads wait for their audit records; read again").Wrap(ctx.Err())
		}
	}
}

// take closes the open batch and begins the next.
func (l *readLog) take() map[read]readCount {
	l.mu.Lock()
	defer l.mu.Unlock()
	taken := l.open
	if len(taken) == 0 {
		return nil
	}
	select {
	case <-l.full:
	default:
	}
	close(l.room)
	l.open, l.room, l.ids = make(map[read]readCount, len(taken)), make(chan struct{}), 0
	return taken
}

func (l *readLog) run() {
	for sleep.Until(l.ctx, l.begun) {
		select {
		case <-time.After(l.delay):
		case <-l.full:
		case <-l.ctx.Done():
			return
		}
		for l.flush(l.ctx) != nil {
			if !sleep.For(l.ctx, retryReads) {
				return
			}
		}
	}
}

// flush commits the batch that could not be committed before, if there is one, and the
// open batch. After an error the log may accept them later.
func (l *readLog) flush(ctx context.Context) error {
	l.sending.Lock()
	defer l.sending.Unlock()
	if err := l.send(ctx); err != nil {
		return err
	}
	taken := l.take()
	if taken == nil {
		return nil
	}
	// By its ID the state machine recognizes a batch that is sent again.
	id := urn.ID(hex.EncodeToString(l.random(16)))
	content := group(taken)
	content.Batch, content.After = id, l.trailLength()
	if len(content.ByLink) > 0 && !l.states.enabled(ctx, feature.PublicBudgets) {
		content.ByLink = nil
	}
	l.sent = &content
	return l.send(ctx)
}

// trailLength returns the length of the audit trail as far as this node knows.
func (l *readLog) trailLength() uint64 {
	s, err := l.states.open(context.Background())
	if err != nil {
		return 0
	}
	defer s.close()
	return s.head.Sequence
}

// send commits the batch in sent.
func (l *readLog) send(ctx context.Context) error {
	if l.sent == nil {
		return nil
	}
	_, err := reads.Commit.Call(ctx, l.system, *l.sent)
	log := l.logger.With("batch", l.sent.Batch, "error", err)
	if f, isFault := fault.Of(err); err != nil && (!isFault || retryable(f) || f.Code == fault.OutcomeUnknown) {
		log.Warn("failed to commit audit records of reads; they are sent again")
		return err
	}
	if err != nil {
		log.Error("dropped audit records of reads")
		l.mu.Lock()
		l.listed = listedObjects{}
		l.mu.Unlock()
	}
	l.sent = nil
	return nil
}

// group returns a batch as the log takes it, in a fixed order.
func group(taken map[read]readCount) (content reads.CommitInput) {
	keys := slices.SortedFunc(maps.Keys(taken), func(a, b read) int {
		return cmp.Or(
			cmp.Compare(a.minute, b.minute), cmp.Compare(a.actor, b.actor), cmp.Compare(a.host, b.host), cmp.Compare(a.credential, b.credential),
			cmp.Compare(a.action, b.action), cmp.Compare(a.operation, b.operation), cmp.Compare(a.entity, b.entity),
			cmp.Compare(a.targetType, b.targetType), cmp.Compare(a.public, b.public), cmp.Compare(a.target, b.target),
		)
	})
	var last read
	for _, k := range keys {
		c := taken[k]
		t := reads.Target{ID: k.target, Count: c.count, Items: c.items}
		k.target = ""
		if len(content.Reads) == 0 || k != last {
			if k.public == op.Links {
				content.ByLink = append(content.ByLink, uint64(len(content.Reads)))
			}
			content.Reads = append(content.Reads, reads.Reads{
				Minute: k.minute, ActorID: k.actor, ImpersonatorID: k.host, CredentialID: k.credential, Action: k.action, Operation: k.operation,
				Entity: k.entity, TargetType: k.targetType,
			})
			last = k
		}
		at := len(content.Reads) - 1
		content.Reads[at].Targets = append(content.Reads[at].Targets, t)
		if len(c.ids) > 0 {
			content.Lists = append(content.Lists, reads.List{Of: uint64(at), IDs: c.ids})
		}
	}
	return content
}
