package transport

import (
	"crypto/tls"
	"net"

	"golang.org/x/sys/unix"
)

// maxUnsent is the size of the bytes of one connection that wait in the kernel without having been sent.
const maxUnsent = 128 << 10

// limitUnsent keeps the kernel from buffering megabytes for a client that does not read. They would count against the
// memory of the container. A write would also return only after a third of them had left, so a slow client would seem
// to have stopped.
func limitUnsent(conn net.Conn) {
	if secure, ok := conn.(*tls.Conn); ok {
		conn = secure.NetConn()
	}

	tcp, ok := conn.(*net.TCPConn)
	if !ok {
		return
	}

	raw, err := tcp.SyscallConn()
	if err != nil {
		return // the connection is closed
	}

	// The connection also works without the option.
	_ = raw.Control(func(fd uintptr) {
		_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, maxUnsent)
	})
}
