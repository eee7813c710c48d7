package server

import (
	"net"
	"sync"
)

// delayedListener leaves connections in the queue of the kernel until a channel is closed.
type delayedListener struct {
	net.Listener
	from   <-chan struct{}
	closed chan struct{}
	once   sync.Once
}

// delayed returns a listener that accepts connections once from is closed, or at once if it is nil.
func delayed(l net.Listener, from <-chan struct{}) net.Listener {
	if from == nil {
		return l
	}

	return &delayedListener{Listener: l, from: from, closed: make(chan struct{})}
}

func (l *delayedListener) Accept() (net.Conn, error) {
	select {
	case <-l.from:
		return l.Listener.Accept()
	case <-l.closed:
		return nil, net.ErrClosed
	}
}

func (l *delayedListener) Close() error {
	l.once.Do(func() { close(l.closed) })

	return l.Listener.Close()
}
