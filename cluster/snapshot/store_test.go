package snapshot

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/raftlog"
)

// state is a live state of one string.
type state struct {
	mu      sync.Mutex
	meta    raft.SnapshotMeta
	content string
	pins    int // that are open
}

func (s *state) Describe() (*raft.SnapshotMeta, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	meta := s.meta
	return &meta, nil
}

func (s *state) Pin() (Pinned, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.pins++
	return &pinned{s, s.meta, s.content}, nil
}

type pinned struct {
	of      *state
	meta    raft.SnapshotMeta
	content string
}

func (p *pinned) Export(_ context.Context, w io.Writer) (*raft.SnapshotMeta, error) {
	_, err := io.WriteString(w, p.content)
	meta := p.meta
	return &meta, err
}

func (p *pinned) Close() {
	p.of.mu.Lock()
	defer p.of.mu.Unlock()
	p.of.pins--
}

func (s *state) install(r io.Reader, meta *raft.SnapshotMeta) error {
	content, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meta, s.content = *meta, string(content)
	return nil
}

func (s *state) set(index uint64, content string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.meta.Index, s.meta.Term, s.content = index, 1, content
}

func openStore(t *testing.T, s *state) (*Store, *raftlog.Pins) {
	t.Helper()
	pins := &raftlog.Pins{}
	return New(t.Context(), Options{State: s, Pins: pins, Install: s.install, Room: func() error { return nil }}), pins
}

// transfer returns the stream of a store's live state and its description.
func transfer(t *testing.T, s *Store) ([]byte, *raft.SnapshotMeta) {
	t.Helper()
	meta, rc, err := s.Open("live")
	if err != nil {
		t.Fatal(err)
	}
	stream, err := io.ReadAll(rc)
	if err := errors.Join(err, rc.Close()); err != nil {
		t.Fatal(err)
	}
	return stream, meta
}

func TestEmptyStateIsNoSnapshot(t *testing.T) {
	store, _ := openStore(t, &state{})
	if list, err := store.List(); len(list) != 0 || err != nil {
		t.Errorf("list of an empty state: %v, %v", list, err)
	}
}

func TestListAndOpenFollowTheLiveState(t *testing.T) {
	live := &state{}
	store, pins := openStore(t, live)
	live.set(7, "seven")
	list, err := store.List()
	if err != nil || len(list) != 1 || list[0].Index != 7 || list[0].Term != 1 {
		t.Fatalf("list: %v, %v", list, err)
	}
	live.set(9, "nine") // applied between List and Open
	meta, rc, err := store.Open(list[0].ID)
	if err != nil {
		t.Fatal(err)
	}
	if meta.Index != 9 {
		t.Errorf("opened the state at %d, want the newest", meta.Index)
	}
	if pin, ok := pins.Oldest(); !ok || pin != 9 {
		t.Errorf("the log is pinned at %d, %v; want 9", pin, ok)
	}
	stream, err := io.ReadAll(rc)
	if err != nil || int64(len(stream)) != meta.Size {
		t.Errorf("announced %d bytes, sent %d, %v", meta.Size, len(stream), err)
	}
	if err := rc.Close(); err != nil {
		t.Fatal(err)
	}
	if _, ok := pins.Oldest(); !ok {
		t.Error("the pin ended with the transfer: the receiver is left without the next entries")
	}
	if live.pins != 0 {
		t.Error("the state is still pinned")
	}
}

// receive writes a stream into a sink, as Raft does.
func receive(store *Store, stream []byte, index uint64) (id string, err error) {
	sink, err := store.Create(1, index, 3, raft.Configuration{}, 5, nil)
	if err != nil {
		return "", err
	}
	if _, err := io.Copy(sink, bytes.NewReader(stream)); err != nil {
		return "", errors.Join(err, sink.Cancel())
	}
	return sink.ID(), sink.Close()
}

func TestIncomingStateHasTheDescriptionOfItsSink(t *testing.T) {
	sender, receiver := &state{}, &state{}
	sender.set(9, strings.Repeat("nine", ChunkBytes/3))
	from, _ := openStore(t, sender)
	stream, _ := transfer(t, from)

	to, _ := openStore(t, receiver)
	id, err := receive(to, stream, 42)
	if err != nil {
		t.Fatal(err)
	}
	want := raft.SnapshotMeta{Version: 1, ID: id, Index: 42, Term: 3, ConfigurationIndex: 5}
	if diff := cmp.Diff(want, receiver.meta); diff != "" {
		t.Errorf("description (-want +got):\n%s", diff)
	}
	if receiver.content != sender.content {
		t.Errorf("content of %d bytes; want %d", len(receiver.content), len(sender.content))
	}
}

// Readers get the pinned state in any order of chunks, or an error if the engine no longer has it.
func TestExportReadsChunksAgain(t *testing.T) {
	t.Parallel()
	live := &state{}
	live.set(9, strings.Repeat("0123456789", 10))
	from, _ := openStore(t, live)
	want, _ := transfer(t, from)
	e, err := NewExport(t.Context(), live, 16)
	if err != nil {
		t.Fatal(err)
	}
	defer e.Close()
	live.set(10, "later")
	for i, n := range []int{0, 0, 1, 5, 5, 5, 2, 9, 9, 9, 0, 3} {
		got, err := e.Chunk(fmt.Sprint(i%2), n)
		if err != nil || !bytes.Equal(got, want[16*n:min(16*n+16, len(want))]) {
			t.Fatalf("chunk %d is %q, %v", n, got, err)
		}
	}
	e.state.(*pinned).content = strings.Repeat("9876543210", 10)
	if _, err := e.Chunk("another", 3); !errors.Is(err, errChanged) || !e.Ended() {
		t.Errorf("a chunk of a replaced state: %v", err)
	}
}

// The machine stops reading at the end of its own format, and must not get there in a damaged stream.
func TestLastByteIsWithheld(t *testing.T) {
	t.Parallel()
	for _, size := range []int{1, readBytes - 1, readBytes, readBytes + 1, 2 * readBytes} {
		var stream bytes.Buffer
		if err := Encode(&stream, func(w io.Writer) error { _, err := w.Write(make([]byte, size)); return err }); err != nil {
			t.Fatal(err)
		}
		read := func(r io.Reader) error { _, err := io.ReadFull(r, make([]byte, size)); return err }
		if err := Decode(bytes.NewReader(stream.Bytes()), read); err != nil {
			t.Errorf("%d bytes: %v", size, err)
		}
		stream.Bytes()[len(magic)] ^= 1
		if err := Decode(&stream, read); !errors.Is(err, ErrDamaged) {
			t.Errorf("%d damaged bytes: %v", size, err)
		}
	}
}

func TestDamagedStreamIsRefused(t *testing.T) {
	live := &state{}
	live.set(9, "0123456789")
	from, _ := openStore(t, live)
	whole, _ := transfer(t, from)
	damage := map[string][]byte{"one byte too many": append(bytes.Clone(whole), 0)}
	for i := range whole {
		flipped := bytes.Clone(whole)
		flipped[i] ^= 1
		damage[fmt.Sprintf("bit of byte %d", i)] = flipped
		if i > 0 {
			damage[fmt.Sprintf("cut after %d", i)] = whole[:i]
		}
	}
	old := &state{content: "old"}
	to, _ := openStore(t, old)
	for name, stream := range damage {
		if _, err := receive(to, stream, 9); !errors.Is(err, ErrDamaged) {
			t.Errorf("%s: %v, want ErrDamaged", name, err)
		}
	}
	if old.content != "old" {
		t.Errorf("the state was replaced by %q", old.content)
	}
	if _, err := receive(to, whole, 9); err != nil {
		t.Errorf("the whole stream: %v", err)
	}
}

func FuzzDecode(f *testing.F) {
	var whole bytes.Buffer
	if err := Encode(&whole, func(w io.Writer) error { _, err := w.Write([]byte("payload")); return err }); err != nil {
		f.Fatal(err)
	}
	f.Add(whole.Bytes())
	f.Add([]byte{})
	f.Fuzz(func(t *testing.T, stream []byte) {
		var again bytes.Buffer
		err := Decode(bytes.NewReader(stream), func(payload io.Reader) error {
			return Encode(&again, func(w io.Writer) error { _, err := io.Copy(w, payload); return err })
		})
		if err == nil && !bytes.Equal(again.Bytes(), stream) {
			t.Error("a stream that verifies is not the one that its payload makes")
		}
	})
}

// A full disk does not keep a node from sending its state, only from receiving one.
func TestFullDiskEndsTheTransfer(t *testing.T) {
	full := errors.New("no room")
	live := &state{}
	live.set(9, "nine")
	store := New(t.Context(), Options{State: live, Pins: &raftlog.Pins{}, Install: live.install, Room: func() error { return full }})
	stream, _ := transfer(t, store)
	if _, err := receive(store, stream, 10); !errors.Is(err, full) || live.meta.Index != 9 {
		t.Errorf("import: %v, want the lack of room", err)
	}
}

func TestRepeatedInstallsWithoutProgress(t *testing.T) {
	start := time.Now()
	at := func(seconds int) time.Time { return start.Add(time.Duration(seconds) * time.Second) }
	for _, row := range []struct {
		name     string
		at       []int
		progress int // before the n-th install
		fails    bool
	}{
		{"two", []int{0, 1}, -1, false},
		{"three at once", []int{0, 1, 2}, -1, true},
		{"three over time", []int{0, 40, 80}, -1, false},
		{"three with progress", []int{0, 1, 2}, 2, false},
	} {
		t.Run(row.name, func(t *testing.T) {
			r := Repeats{Limit: 3, Window: time.Minute}
			var err error
			for i, s := range row.at {
				if i == row.progress {
					r.Progress()
				}
				err = r.Installed(at(s))
			}
			if (err != nil) != row.fails {
				t.Errorf("error %v, want one: %v", err, row.fails)
			}
		})
	}
}
