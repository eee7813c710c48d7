//go:build e2e

package acceptance_test

import (
	"context"
	"crypto/sha256"
	"errors"
	"flag"
	"fmt"
	"io"
	"math"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback"
)

var partnerFile = flag.Int64("partner-file", 16, "the size in MiB of the file that crosses a link with cuts")

// launchSingle starts a cluster of one node that partners reach through a proxy. It runs the program previous, unless
// that is empty.
func launchSingle(t *testing.T, previous string) (*side, *linkProxy) {
	t.Helper()

	free, err := process.FreeAddresses(1)
	succeeds(t, err)
	proxy := newLinkProxy(t, free[0])
	endpoint := proxy.listener.Addr().String()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	o := nemesis.Options{Binary: dir + "/weir", Previous: previous, Dir: t.TempDir(), Nodes: 1, Env: []string{
		"WEIR_FEDERATION_LISTEN=" + free[0], "WEIR_FEDERATION_ADVERTISE=" + endpoint, "WEIR_OUTBOUND_ALLOW=127.0.0.1/32",
		"WEIR_HUGE_PAGES=off", // they would be resident before a measurement of the memory, and hide an increase
	}}
	p, err := nemesis.Launch(ctx, o)
	succeeds(t, err)
	t.Cleanup(func() { succeeds(t, p.Close()) })

	s := &side{Processes: p, dir: o.Dir, lease: longLease * time.Second}
	s.root().await(t, "/v1/connectors/identity", object{"endpoints": []string{endpoint}, "statement.entry": present})
	s.seal(t)

	return s, proxy
}

// unlimited is the limit of a linkProxy that forwards everything.
const unlimited = math.MaxInt64

// smallRequests is the number of bytes that a connection can still send to a stalled linkProxy. No chunk fits.
const smallRequests = 128 << 10

// linkProxy forwards TCP connections to a server, and counts the bytes of the clients.
type linkProxy struct {
	listener net.Listener
	running  sync.WaitGroup

	mu        sync.Mutex // guards the rest
	forwarded int64
	// Beyond limit, the proxy closes each connection that sends. With stalls, it only discards large requests.
	limit  int64
	stalls bool
	// reached is closed when the limit first takes effect.
	reached chan struct{}
}

func newLinkProxy(t *testing.T, server string) *linkProxy {
	t.Helper()

	listener, err := net.Listen("tcp", "127.0.0.1:0")
	succeeds(t, err)

	p := &linkProxy{listener: listener, limit: unlimited}
	p.running.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}

			p.running.Go(func() { p.serve(t.Context(), client, server) })
		}
	})
	t.Cleanup(func() {
		succeeds(t, listener.Close())
		p.running.Wait()
	})

	return p
}

// limitTo sets the limit to a number of further bytes, and returns the channel that is closed when it takes effect.
func (p *linkProxy) limitTo(more int64, stalls bool) <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.limit = p.forwarded + min(more, unlimited-p.forwarded)
	p.stalls = stalls
	p.reached = make(chan struct{})

	return p.reached
}

func (p *linkProxy) total() int64 {
	p.mu.Lock()
	defer p.mu.Unlock()

	return p.forwarded
}

// admit decides about the next bytes of a connection. excess counts the bytes that it has sent beyond the limit.
func (p *linkProxy) admit(n int64, excess *int64) (forwards, stays bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	if p.forwarded >= p.limit {
		*excess += n
	}

	if *excess == 0 || (p.stalls && *excess <= smallRequests) {
		p.forwarded += n
		return true, true
	}

	if p.reached != nil {
		close(p.reached)
		p.reached = nil
	}

	return false, p.stalls
}

func (p *linkProxy) serve(ctx context.Context, client net.Conn, address string) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	context.AfterFunc(ctx, func() { _ = client.Close() })

	server, err := loopback.Dial(ctx, "tcp", address)
	if err != nil {
		return
	}

	context.AfterFunc(ctx, func() { _ = server.Close() })
	p.running.Go(func() {
		defer end()
		_, _ = io.Copy(client, server) // an error also ends the connection
	})

	var excess int64
	for buffer := make([]byte, 64<<10); err == nil; {
		var n int
		n, err = client.Read(buffer)

		if forwards, stays := p.admit(int64(n), &excess); forwards && err == nil {
			_, err = server.Write(buffer[:n])
		} else if !stays {
			return
		}
	}
}

// anonymousMemory returns the resident bytes of the only node of a side, without mapped files.
func (s *side) anonymousMemory() (bytes int64, _ error) {
	status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", s.PIDs()[0]))
	_, rest, _ := strings.Cut(string(status), "RssAnon:")
	_, unreadable := fmt.Sscan(rest, &bytes)

	return bytes << 10, errors.Join(err, unreadable)
}

// watchMemory returns a function that ends the measurement, and returns the present memory and its greatest increase.
func (s *side) watchMemory(t *testing.T) func() (before, increase int64) {
	t.Helper()

	before, err := s.anonymousMemory()
	if err != nil {
		t.Skipf("this system does not report the memory of a process: %v", err)
	}

	ctx, stop := context.WithCancel(t.Context())
	peak := make(chan int64, 1)
	go func() {
		most := before
		for tick := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-tick {
			now, _ := s.anonymousMemory() // a node that has ended fails the test elsewhere
			most = max(most, now)
		}

		peak <- most
	}()

	return func() (int64, int64) {
		stop()

		return before, <-peak - before
	}
}

// putRandom uploads a file with the key scan, and returns its digest.
func (p *party) putRandom(t *testing.T, id string, size int64) string {
	t.Helper()

	sum := sha256.New()
	content := io.TeeReader(io.LimitReader(rand.NewChaCha8([32]byte{}), size), sum)
	succeeds(t, p.stream(t, "PUT", "/v1/objects/"+id+"/files/scan", content, io.Discard))

	return fmt.Sprintf("%x", sum.Sum(nil))
}

// awaitTransfer waits for a condition as long as the proxy forwards at least 1 MiB within each period of settle.
func awaitTransfer(t *testing.T, proxy *linkProxy, sender *party, isDone func() bool) {
	t.Helper()

	for !isDone() {
		before := proxy.total()
		settle(t, func() string {
			if isDone() || proxy.total() > before+1<<20 {
				return ""
			}

			return fmt.Sprintf("the transfer has stopped: %s", sender.ask(t, "GET", sender.path+"/status", nil).body)
		})
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// TestFilesBetweenClusters sends files from one node to another through a proxy.
func TestFilesBetweenClusters(t *testing.T) {
	startsNodes(t)

	sender, _ := launchSingle(t, "")
	receiver, proxy := launchSingle(t, "")
	f := &federation{a: sender, b: receiver, sides: []*side{sender, receiver}}

	t.Run("a file resumes after cuts", func(t *testing.T) { f.resumesAfterCuts(t, proxy) })
	t.Run("an unshare overtakes a file", func(t *testing.T) {
		f.overtakesFile(t, proxy, func(a *party, id string) { a.withdraw(t, id) })
	})
	t.Run("a revocation overtakes a file", func(t *testing.T) {
		f.overtakesFile(t, proxy, func(a *party, _ string) { a.do(t, "revoke") })
	})
	f.verify(t)
}

func (f *federation) resumesAfterCuts(t *testing.T, proxy *linkProxy) {
	const cuts = 3

	size := *partnerFile << 20
	encoded := size * 4 / 3
	a, b := f.connect(t, object{"files": true})
	id := a.share(t, "invoice")
	path := b.receives(t, id)

	// The measurement includes the upload, whose memory the sender would otherwise reuse.
	memory := map[string]func() (int64, int64){"sender": f.a.watchMemory(t), "receiver": f.b.watchMemory(t)}
	before := proxy.total()
	cut := proxy.limitTo(encoded/(cuts+1), false)
	digest := a.putRandom(t, id, size)
	start := time.Now()

	for _, next := range [cuts]int64{encoded / (cuts + 1), encoded / (cuts + 1), unlimited} {
		awaitTransfer(t, proxy, a, func() bool { return isClosed(cut) })
		a.await(t, a.path+"/status", object{"files_waiting": 1, "last_error": present})
		b.holdsFiles(t, id, nil)
		cut = proxy.limitTo(next, false)
	}

	awaitTransfer(t, proxy, a, func() bool { return len(b.reader.all(t, path+"/files?")) > 0 })
	took := time.Since(start)
	sent := proxy.total() - before
	t.Logf("%d MiB in %.1f s: %.1f MiB/s, with %.1f MiB on the link",
		size>>20, took.Seconds(), float64(size>>20)/took.Seconds(), float64(sent)/(1<<20))

	// A cut loses a part of one chunk. TLS and HTTP add less than 1%.
	if most := encoded + encoded/100 + (cuts+1)<<20; sent > most {
		t.Errorf("the link has carried %d bytes, want at most %d if the transfer resumes", sent, most)
	}

	for name, end := range memory {
		idle, more := end()
		t.Logf("the %s needed %d MiB in addition to %d MiB", name, more>>20, idle>>20)
		if more > 100<<20 {
			t.Errorf("the %s needed %d MiB of additional memory, want at most 100", name, more>>20)
		}
	}

	if got, err := b.fileDigests(t, path); err != nil || got["scan"] != digest {
		t.Errorf("the copy has the files %v (%v), want scan with the digest %s", got, err, digest)
	}

	verifyTrails(t, a, b)
}

// overtakesFile ends the sharing of an object while a chunk of its file hangs, and no further one can arrive. The lease
// is too long to hide the copy.
func (f *federation) overtakesFile(t *testing.T, proxy *linkProxy, end func(a *party, id string)) {
	a, b := f.connect(t, object{"files": true})
	id := a.share(t, "invoice")
	a.putFile(t, id, "note", "text")
	b.holdsFiles(t, id, map[string]string{"note": "text"})
	path := b.receives(t, id)

	stalled := proxy.limitTo(2<<20, true)
	defer proxy.limitTo(unlimited, false)
	a.putRandom(t, id, 4<<20)
	awaitTransfer(t, proxy, a, func() bool { return isClosed(stalled) })

	start := time.Now()
	end(a, id)
	b.holds(t, nil)
	t.Logf("the copy was gone after %v", time.Since(start).Round(time.Millisecond))

	b.reader.ask(t, "GET", path+"/files/note", nil).is(t, 404, "not-found")
}
