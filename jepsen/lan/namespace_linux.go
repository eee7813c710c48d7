package lan

import (
	"fmt"
	"net"
	"os"
	"runtime"

	"golang.org/x/sys/unix"
)

// namespace is a network namespace. It exists as long as the file is open or a process runs in it.
type namespace struct{ file int }

const (
	ofThread = "/proc/thread-self/ns/net"
	// largePackets reduces the number of packets to forward.
	largePackets = 16 << 10
)

// newNamespace creates a namespace with a loopback interface and another one, whose packets are
// read from and written to port.
func newNamespace(address string) (s *namespace, port *os.File, err error) {
	s = new(namespace)
	err = onOwnThread(func() (err error) {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("make a network namespace: %w", err)
		}
		if s.file, err = unix.Open(ofThread, unix.O_RDONLY|unix.O_CLOEXEC, 0); err != nil {
			return err
		}
		if port, err = createInterfaces(address); err != nil {
			_ = unix.Close(s.file)
		}
		return err
	})
	return s, port, err
}

// onOwnThread calls f on a thread whose namespace it can change, and then returns the thread to its former namespace.
func onOwnThread(f func() error) error {
	result := make(chan error)
	go func() {
		runtime.LockOSThread()
		home, err := unix.Open(ofThread, unix.O_RDONLY|unix.O_CLOEXEC, 0)
		if err != nil {
			runtime.UnlockOSThread()
			result <- err
			return
		}
		err = f()
		// A locked thread exits with its goroutine, which would kill the nodes that it has started before.
		if unix.Setns(home, unix.CLONE_NEWNET) == nil {
			runtime.UnlockOSThread()
		}
		_ = unix.Close(home)
		result <- err
	}()
	return <-result
}

// createInterfaces creates and configures the interfaces in the namespace of the current thread.
func createInterfaces(address string) (*os.File, error) {
	tun, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open /dev/net/tun: %w", err)
	}
	port, err := configure(tun, address)
	if err != nil {
		_ = unix.Close(tun)
		return nil, err
	}
	return port, nil
}

func configure(tun int, address string) (*os.File, error) {
	inet, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	defer func() { _ = unix.Close(inet) }()
	const name = "weir0"
	for _, step := range []struct {
		fd      int
		request uint
		device  string
		set     func(*unix.Ifreq) error
	}{
		{inet, unix.SIOCSIFFLAGS, "lo", func(r *unix.Ifreq) error { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING); return nil }},
		{tun, unix.TUNSETIFF, name, func(r *unix.Ifreq) error { r.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI); return nil }},
		{inet, unix.SIOCSIFMTU, name, func(r *unix.Ifreq) error { r.SetUint32(largePackets); return nil }},
		{inet, unix.SIOCSIFADDR, name, func(r *unix.Ifreq) error { return r.SetInet4Addr(net.ParseIP(address).To4()) }},
		{inet, unix.SIOCSIFNETMASK, name, func(r *unix.Ifreq) error { return r.SetInet4Addr([]byte{255, 255, 255, 0}) }},
		{inet, unix.SIOCSIFFLAGS, name, func(r *unix.Ifreq) error { r.SetUint16(unix.IFF_UP | unix.IFF_RUNNING); return nil }},
	} {
		r, err := unix.NewIfreq(step.device)
		if err != nil {
			return nil, err
		}
		if err := step.set(r); err != nil {
			return nil, err
		}
		if err := unix.IoctlIfreq(step.fd, step.request, r); err != nil {
			return nil, fmt.Errorf("set up interface %s: %w", step.device, err)
		}
	}
	return os.NewFile(uintptr(tun), name), nil
}

// runInside calls f on a thread in the namespace. Processes and sockets that f creates stay in it.
func (s *namespace) runInside(f func() error) error {
	return onOwnThread(func() error {
		if err := unix.Setns(s.file, unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("lan: enter a namespace: %w", err)
		}
		return f()
	})
}

func (s *namespace) close() error { return unix.Close(s.file) }
