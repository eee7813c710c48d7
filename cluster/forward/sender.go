package forward

import (
	"bufio"
	"net"
	"runtime"
	"sync"
	"time"
)

const (
	// writeTimeout bounds one write to a peer that stopped reading.
	writeTimeout = 10 * time.Second
	// sendBuffer is the size of a TLS record.
	sendBuffer = 16 << 10
)

// sender writes the frames of one connection. The calls of a log entry are answered at the same moment, and their callers call
// again together, so it joins such frames into one write.
type sender struct {
	mu       sync.Mutex
	out      *bufio.Writer
	flushing bool // a goroutine has yielded, and flushes afterwards
}

func newSender(conn net.Conn) *sender {
	return &sender{out: bufio.NewWriterSize(deadlineWriter{conn}, sendBuffer)}
}

// send writes a frame, or leaves that to another goroutine. calls is the number of open calls on the connection. After an
// error the connection must be closed, since frames of other goroutines may be lost too.
func (s *sender) send(f frame, calls int) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := writeFrame(s.out, f); err != nil || s.flushing {
		return err
	}
	if calls >= joinFrom {
		s.flushing = true
		s.mu.Unlock()
		runtime.Gosched()
		s.mu.Lock()
		s.flushing = false
	}
	return s.out.Flush()
}

// joinFrom is the number of open calls from which frames are joined. With fewer, yielding costs more than it saves.
const joinFrom = 4

type deadlineWriter struct{ conn net.Conn }

func (w deadlineWriter) Write(b []byte) (int, error) {
	if err := w.conn.SetWriteDeadline(time.Now().Add(writeTimeout)); err != nil {
		return 0, err
	}
	return w.conn.Write(b)
}
