package forward

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"runtime"
	"sync"
	"testing"
)

// pipe returns a sender, and the other end of its connection. Each read there returns bytes of one write.
func pipe(t *testing.T) (*sender, net.Conn) {
	t.Helper()
	near, far := net.Pipe()
	t.Cleanup(func() {
		if err := errors.Join(near.Close(), far.Close()); err != nil {
			t.Error(err)
		}
	})
	return newSender(near), far
}

type countingReader struct {
	io.Reader
	reads int
}

func (r *countingReader) Read(b []byte) (int, error) {
	r.reads++
	return r.Reader.Read(b)
}

func TestConcurrentFramesAreJoinedAndWhole(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1)) // all goroutines can run before the first one flushes
	const frames = 200
	bodyOf := func(id uint64) []byte {
		if id%50 == 25 {
			return bytes.Repeat([]byte{byte(id)}, 3*sendBuffer)
		}
		return []byte{byte(id)}
	}
	s, far := pipe(t)
	var sends sync.WaitGroup
	defer sends.Wait()
	for id := range uint64(frames) {
		sends.Go(func() {
			body := bodyOf(id)
			if err := s.send(frame{kind: kindReply, id: id, body: body}, frames); err != nil {
				t.Error(err)
			}
			clear(body) // as a server that reuses it
		})
	}
	counter, seen := &countingReader{Reader: far}, map[uint64]bool{}
	for in := bufio.NewReaderSize(counter, 4*sendBuffer); len(seen) < frames; {
		f, err := readFrame(in)
		if err != nil || seen[f.id] || !bytes.Equal(f.body, bodyOf(f.id)) {
			t.Fatalf("frame %d has %d bytes: %v", f.id, len(f.body), err)
		}
		seen[f.id] = true
	}
	if counter.reads > frames/2 {
		t.Errorf("%d frames took %d writes", frames, counter.reads)
	}
}

// The goroutine that flushes must get the error, since it closes the connection for those whose frames are lost.
func TestFailedWriteOfJoinedFramesIsReported(t *testing.T) {
	s, far := pipe(t)
	if err := far.Close(); err != nil {
		t.Fatal(err)
	}
	errs := make([]error, 10)
	var sends sync.WaitGroup
	for i := range errs {
		sends.Go(func() { errs[i] = s.send(frame{kind: kindReply}, len(errs)) })
	}
	sends.Wait()
	if err := errors.Join(errs...); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("the senders got %v", err)
	}
	if err := s.send(frame{kind: kindReply}, 1); err == nil {
		t.Error("a frame is accepted after a failed write")
	}
}
