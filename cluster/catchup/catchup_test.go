package catchup

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/cluster/forward"
	"github.com/weir-store/weir/cluster/raftlog"
	"github.com/weir-store/weir/cluster/snapshot"
	"github.com/weir-store/weir/core/fault"
)

// state is a live state with a few bytes.
type state struct {
	index   uint64
	content []byte
	pins    atomic.Int64 // that are open

	footprint int64
}

func (s *state) Describe() (*raft.SnapshotMeta, error) {
	return &raft.SnapshotMeta{Index: s.index, Term: 1}, nil
}

func (s *state) Pin() (snapshot.Pinned, error) {
	s.pins.Add(1)
	return pinned{s, s.index}, nil
}

type pinned struct {
	*state
	index uint64
}

func (p pinned) Export(_ context.Context, w io.Writer) (*raft.SnapshotMeta, error) {
	_, err := w.Write(p.content)
	return &raft.SnapshotMeta{Index: p.index, Term: 1}, err
}

func (p pinned) Close() { p.pins.Add(-1) }

func stateAt(index uint64) *state { return &state{index: index, content: content(fmt.Sprint(index))} }

const chunk = 1 << 10

// content returns many chunks, all of them different.
func content(seed string) []byte {
	var b []byte
	for i := range 640 {
		sum := sha256.Sum256(fmt.Append(nil, seed, i))
		b = append(b, sum[:]...)
	}
	return b
}

// network contains sources by address, and the faults on the way to them.
type network struct {
	t        *testing.T
	handlers map[string]map[string]forward.Handler
	// before is called with each call; an error is the call's.
	before func(addr, method string, n int) error
	chunks int // that were sent
	change func([]byte) []byte
	room   func(bytes int64) error
}

func newNetwork(t *testing.T) *network {
	return &network{t: t, handlers: map[string]map[string]forward.Handler{}, room: func(int64) error { return nil }}
}

func (w *network) source(addr string, s *state) *Source {
	w.t.Helper()
	source := NewSource(SourceOptions{
		State: s, Footprint: func() int64 { return s.footprint }, Allow: func(string) error { return nil }, ChunkBytes: chunk, Log: slog.New(slog.DiscardHandler),
	})
	w.t.Cleanup(source.Close)
	w.handlers[addr] = source.Handlers()
	return source
}

func (w *network) call(ctx context.Context, addr, method string, pieces ...[]byte) ([]byte, error) {
	payload := slices.Concat(pieces...)
	if w.before != nil {
		if err := w.before(addr, method, w.chunks); err != nil {
			return nil, err
		}
	}
	if method == methodChunk {
		w.chunks++
	}
	b, err := w.handlers[addr][method](ctx, "receiver", payload)
	if method == methodChunk && w.change != nil {
		b = w.change(b)
	}
	return b, err
}

// receive returns the state that a receiver restores; nil if there is none.
func (w *network) receive(after uint64, sources ...string) (got *state, err error) {
	r := Receiver{Call: w.call, Room: w.room, Log: slog.New(slog.DiscardHandler), Restore: func(m *Manifest, in io.Reader) error {
		b, err := io.ReadAll(in)
		if err == nil {
			got = &state{index: m.Index, content: b}
		}
		return err
	}}
	err = r.Receive(w.t.Context(), after, sources)
	return got, err
}

func (w *network) mustReceive(want *state, after uint64, sources ...string) {
	w.t.Helper()
	got, err := w.receive(after, sources...)
	if err != nil {
		w.t.Fatal(err)
	}
	if got.index != want.index || !bytes.Equal(got.content, want.content) {
		w.t.Errorf("received %d bytes at index %d that are not the state at %d", len(got.content), got.index, want.index)
	}
}

func TestReceiversShareOneState(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, live := newNetwork(t), stateAt(7)
		source := w.source("a", live)
		w.mustReceive(live, 5, "a")
		live.index = 8
		w.mustReceive(stateAt(7), 5, "a")
		if n := source.Made(); n != 1 {
			t.Errorf("%d states were pinned for two receivers", n)
		}
		w.mustReceive(live, 8, "a")
		if n := live.pins.Load(); n != 1 {
			t.Errorf("%d states are pinned", n)
		}
		time.Sleep(2 * keptIdle)
		if live.pins.Load() != 0 {
			t.Error("a state without receivers stays pinned")
		}
	})
}

// A copy continues after an interruption, and starts again if the source is gone.
func TestInterruptedCopy(t *testing.T) {
	t.Parallel()
	const sent, all = 7, 21 // chunks
	lost := fmt.Errorf("%w: %w", forward.ErrLost, io.EOF)
	refused := fmt.Errorf("%w: %w", forward.ErrUnreached, syscall.ECONNREFUSED)
	for _, row := range []struct {
		name   string
		err    error
		lasts  time.Duration
		index  uint64
		chunks int
	}{
		{"connection lost", lost, time.Millisecond, 7, all},
		{"partition", lost, 40 * time.Second, 7, all},
		{"machine lost", lost, time.Hour, 9, sent + all},
		{"process ended", refused, 20 * time.Second, 9, sent + all},
		{"process restarted", fault.New(fault.NotFound, "no such chunk"), time.Hour, 9, sent + all},
	} {
		t.Run(row.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newNetwork(t)
				w.source("a", stateAt(7))
				w.source("b", stateAt(9))
				end := time.Now().Add(askAgain + row.lasts)
				w.before = func(addr, _ string, n int) error {
					if addr == "a" && n == sent && time.Now().Before(end) {
						return row.err
					}
					return nil
				}
				w.mustReceive(stateAt(row.index), 7, "a", "b")
				if w.chunks != row.chunks {
					t.Errorf("%d chunks were sent, want %d", w.chunks, row.chunks)
				}
			})
		})
	}
}

func TestDamagedChunksAreRefused(t *testing.T) {
	w := newNetwork(t)
	w.source("a", stateAt(7))
	for name, change := range map[string]func([]byte) []byte{
		"flipped": func(b []byte) []byte { b = slices.Clone(b); b[5] ^= 1; return b },
		"short":   func(b []byte) []byte { return b[1:] },
		"long":    func(b []byte) []byte { return append(b, 0) },
		"empty":   func([]byte) []byte { return nil },
	} {
		w.change = change
		if got, err := w.receive(7, "a"); err == nil || got != nil {
			t.Errorf("a chunk that is %s was taken", name)
		}
	}
}

func TestSourceThatIsBehindIsLeft(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newNetwork(t)
		w.source("a", stateAt(5))
		w.source("b", stateAt(9))
		w.mustReceive(stateAt(9), 7, "a", "b")
		if _, err := w.receive(10, "a", "b"); !errors.Is(err, errBehind) {
			t.Errorf("no source has come so far: %v", err)
		}
	})
}

func TestReceiverWithoutRoomAsksNoOtherSource(t *testing.T) {
	t.Parallel()
	for _, fullAfter := range []int{0, 7} { // chunks
		w := newNetwork(t)
		w.source("a", stateAt(7))
		other := w.source("b", stateAt(7))
		w.room = func(int64) error {
			if w.chunks >= fullAfter {
				return disk.ErrNoRoom
			}
			return nil
		}
		if got, err := w.receive(7, "a", "b"); !errors.Is(err, disk.ErrNoRoom) || got != nil || w.chunks != fullAfter || other.Made() != 0 {
			t.Errorf("full after %d chunks: %v after %d; the other source offered %d states", fullAfter, err, w.chunks, other.Made())
		}
	}
}

func TestReceiverNeedsTheSpaceOfTheStoredState(t *testing.T) {
	t.Parallel()
	stream := int64(len(content("")))
	for footprint, want := range map[int64]int64{0: stream, stream / 2: stream / 2, 2 * stream: stream} {
		w, s := newNetwork(t), stateAt(7)
		s.footprint = footprint
		w.source("a", s)
		var asked []int64
		w.room = func(bytes int64) error {
			asked = append(asked, bytes)
			return nil
		}
		w.mustReceive(s, 7, "a")
		if first, last := asked[0], asked[len(asked)-1]; first < want || first > want+chunk || last > chunk {
			t.Errorf("with a footprint of %d, the receiver needs from %d to %d bytes, want from %d to less than a chunk", footprint, first, last, want)
		}
	}
}

// Earlier releases write a file, so they are asked last, and named if it does not fit.
func TestSourcesOfEarlierReleases(t *testing.T) {
	t.Parallel()
	survey := Survey{{Server: "old"}, {Server: "leader", Leads: true, Streams: true}, {Server: "follower", Streams: true}}
	if got := survey.sources(); !slices.Equal(got, []string{"follower", "leader", "old"}) {
		t.Errorf("the sources are %v", got)
	}
	w := newNetwork(t)
	w.before = func(string, string, int) error {
		return fault.New(fault.StorageFull, "this node could not write its state")
	}
	if _, err := w.receive(7, "n2.0123abcd"); err == nil || !strings.Contains(err.Error(), "node n2 lacks disk space") {
		t.Errorf("got %v", err)
	}
}

func TestFailedCopiesBackOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var b backoff
		var attempts []int
		for second := range 200 {
			if b.check() == nil {
				attempts, b = append(attempts, second), b.after(errBehind)
			}
			time.Sleep(time.Second)
		}
		if !slices.Equal(attempts, []int{0, 1, 3, 7, 15, 31, 63, 123, 183}) || b.after(nil) != (backoff{}) {
			t.Errorf("attempts at the seconds %v", attempts)
		}
	})
}

// The leader reads its whole state for each transfer, also if the follower then has no room.
func TestFollowerWithoutRoomCostsFewReads(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var a attempts
		reads, space := 0, disk.Space{Free: 1 << 30, Total: 4 << 30}
		try := func() error {
			return a.try(
				func(fits func(int64) error) error { reads++; return fits(2 << 30) },
				func(bytes int64) error { return space.CheckCopy("n2", bytes) },
			)
		}
		for range 15 * 60 {
			if err := try(); !errors.Is(err, disk.ErrNoRoom) {
				t.Fatal(err)
			}
			time.Sleep(time.Second)
		}
		if reads != 2 {
			t.Errorf("the state was read %d times in 15 minutes", reads)
		}
		space.Free = 3 << 30
		time.Sleep(time.Minute)
		if err := try(); err != nil {
			t.Errorf("a minute after space was freed: %v", err)
		}
	})
}

// A receiver that never finishes must not keep the engine from freeing space.
func TestPinEndsAfterAnHour(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w, live := newNetwork(t), stateAt(7)
		w.source("a", live)
		w.change = func(b []byte) []byte { time.Sleep(keptIdle - time.Second); return b }
		live.content = bytes.Repeat(live.content, 2) // more chunks than an hour allows
		if got, err := w.receive(7, "a"); got != nil || err == nil || live.pins.Load() != 0 {
			t.Errorf("%d states are pinned after %d chunks: %v", live.pins.Load(), w.chunks, err)
		}
	})
}

func TestStrangersAreGivenNothing(t *testing.T) {
	refused := fault.New(fault.PermissionDenied, "no")
	source := NewSource(SourceOptions{State: stateAt(5), Allow: func(string) error { return refused }})
	for method, answer := range source.Handlers() {
		if _, err := answer(t.Context(), "stranger", []byte(`{}`)); !errors.Is(err, refused) {
			t.Errorf("%s: %v", method, err)
		}
	}
}

func TestHolds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		pins := &raftlog.Pins{}
		h := NewHolds(pins)
		oldest := func(want uint64) {
			t.Helper()
			if got, ok := pins.Oldest(); got != want || ok != (want != 0) {
				t.Errorf("the log is held at %d, want %d", got, want)
			}
		}
		h.Keep("a", 7)
		h.Keep("b", 9)
		oldest(7)
		h.Keep("a", 12)
		oldest(9)
		for range 3 {
			time.Sleep(lease / 2)
			h.Keep("a", 12)
		}
		oldest(12) // b stopped asking
		if !h.Has("a") || h.Has("b") || h.Has("c") {
			t.Error("holds are taken for others than they are")
		}
		for h.Keep("a", 12) {
			time.Sleep(lease / 2)
		}
		oldest(0) // it asked for too long
		for refused := time.Now(); !h.Keep("a", 20); time.Sleep(time.Second) {
			if time.Since(refused) > lease {
				t.Fatal("a node that keeps asking can never start another copy")
			}
		}
		oldest(20)
	})
}

func FuzzManifest(f *testing.F) {
	digest := sha256.Sum256(nil)
	good, err := json.Marshal(&Manifest{Index: 1, Term: 1, Size: 5, ChunkBytes: chunk, Chunks: [][]byte{digest[:]}})
	if err != nil {
		f.Fatal(err)
	}
	f.Add(good)
	f.Add([]byte(`{"index":1,"size":9223372036854775807,"chunk_bytes":1,"chunks":[]}`))
	f.Fuzz(func(t *testing.T, b []byte) {
		var m Manifest
		if json.Unmarshal(b, &m) != nil || m.check() != nil {
			return
		}
		var sum int64
		for n := range m.Chunks {
			if l := m.length(n); l <= 0 || l > snapshot.ChunkBytes {
				t.Fatalf("chunk %d has %d bytes", n, l)
			}
			sum += m.length(n)
		}
		if sum != m.Size {
			t.Errorf("chunks have %d bytes of %d", sum, m.Size)
		}
	})
}
