package webhook

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/weir-store/weir/core/events"
	"github.com/weir-store/weir/core/events/signature"
	"github.com/weir-store/weir/core/events/webhook"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/outbox"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
)

const alice = "usr_01890a5d0c1e7000a0000000000000aa"

// world is a store with the task, and alice as its user. Its clock moves only if the test moves it.
type world struct {
	*testkit.Solo
	t      testing.TB
	ctx    context.Context
	alice  op.Runner
	config Config
	stop   func()
}

// roots contains the certificate of all httptest servers.
var roots = sync.OnceValue(func() *x509.CertPool {
	s, pool := httptest.NewTLSServer(nil), x509.NewCertPool()
	defer s.Close()
	pool.AddCert(s.Certificate())
	return pool
})

func newWorld(t *testing.T) *world {
	t.Parallel()
	w := worldOver(t, testkit.New(t))
	w.start()
	return w
}

func worldOver(tb testing.TB, s *testkit.Solo) *world {
	tb.Helper()
	const patience = 10 * time.Minute // with the race detector on a busy machine
	ctx, cancel := context.WithTimeout(tb.Context(), patience)
	tb.Cleanup(cancel)
	w := &world{Solo: s, t: tb, ctx: ctx, alice: s.User(alice), stop: func() {}, config: Config{
		ReportEvery: time.Millisecond, Log: slog.New(slog.DiscardHandler),
		Outbound: outbound.Config{Allow: []netip.Prefix{netip.MustParsePrefix("127.0.0.0/8")}, Timeout: patience},
	}}
	w.config.Outbound.Dialer.Timeout = patience
	return w
}

// mortal is a store that commits nothing after its context has ended, like a leader that was killed.
type mortal struct {
	Store
	life context.Context
}

func (m mortal) System() op.Runner { return m }

func (m mortal) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if err := m.life.Err(); err != nil {
		return nil, err
	}
	return m.Store.System().Run(ctx, call)
}

// start kills the task and starts a new one.
func (w *world) start() {
	w.stop()
	w.stop = w.runTask(func(life context.Context) runner.Task {
		w.config.Store, w.config.TLS = mortal{w.Gateway, life}, &tls.Config{RootCAs: roots()}
		return Task(w.config)
	})
}

// restartAfter is start with a step of the clock while no task runs. The old task could otherwise send a retry that nothing answers.
func (w *world) restartAfter(d time.Duration) {
	w.stop()
	w.Clock.Advance(d)
	w.start()
}

// runTask runs a new task until stop is called or the test ends, which also ends the context life.
func (w *world) runTask(newTask func(life context.Context) runner.Task) (stop func()) {
	ctx, cancel := context.WithCancel(w.ctx)
	task := newTask(ctx)
	var done sync.WaitGroup
	done.Go(func() {
		err := task.Run(ctx)
		if ctx.Err() == nil {
			w.t.Errorf("the task ended: %v", err)
		}
	})
	stop = func() { cancel(); done.Wait() }
	w.t.Cleanup(stop)
	return stop
}

func must[In, Out any](w *world, as op.Runner, call func(context.Context, op.Runner, In) (Out, error), in In) Out {
	w.t.Helper()
	out, err := call(w.ctx, as, in)
	if err != nil {
		w.t.Fatalf("%T: %v", in, err)
	}
	return out
}

func (w *world) equal(got, want any) {
	w.t.Helper()
	if fmt.Sprint(got) != fmt.Sprint(want) {
		w.t.Fatalf("got %v, want %v", got, want)
	}
}

// await returns when a condition on the state holds.
func (w *world) await(holds func() bool) {
	w.t.Helper()
	for seen := w.Published(); !holds(); seen = w.Published() {
		if err := w.WaitChange(w.ctx, seen); err != nil {
			w.t.Fatal(err)
		}
	}
}

func (w *world) create(as op.Runner) urn.ID {
	return must(w, as, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{"title":"draft"}`)}).ID
}

func (w *world) update(id urn.ID) {
	must(w, w.alice, objects.Update.Call, objects.UpdateInput{ID: id, Data: fmt.Appendf(nil, `{"n":%d}`, w.Published())})
}

// share returns a new scope with the members, and an object of alice in it.
func (w *world) share(members ...urn.ID) (scope, object urn.ID) {
	scope, object = must(w, w.alice, tenancy.Create.Call, tenancy.CreateInput{Name: "team"}).ID, w.create(w.alice)
	must(w, w.alice, tenancy.Project.Call, tenancy.ProjectInput{ID: scope, ObjectID: object})
	for _, m := range members {
		must(w, w.alice, tenancy.Add.Call, tenancy.AddInput{ID: scope, PrincipalID: m})
	}
	return scope, object
}

// message is a received request. The receiver answers when the test calls answer.
type message struct {
	events.Event
	Target    op.JSON `json:"target"`
	Truncated bool    `json:"truncated"`

	header http.Header
	body   []byte
	status chan int
}

func (m *message) answer(status int) *message {
	m.status <- status
	return m
}

// hook is an endpoint with its receiver.
type hook struct {
	webhook.WithSecret
	w        *world
	owner    op.Runner
	server   *httptest.Server
	messages chan *message
	// always is the status for all requests, if it is not 0.
	always atomic.Int32
	// retryAfter is the header Retry-After of all answers, if it is set.
	retryAfter atomic.Value
}

// hook creates an endpoint for events about notes.
func (w *world) hook(owner op.Runner, in webhook.CreateInput) *hook {
	h := &hook{w: w, owner: owner, messages: make(chan *message, 4096)}
	h.server = httptest.NewUnstartedServer(h)
	h.server.EnableHTTP2, h.server.Config.ErrorLog = in.Name == "h2", slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	h.server.StartTLS()
	w.t.Cleanup(h.server.Close)
	in.URL, in.TargetTypes = h.server.URL, []string{"note"}
	h.WithSecret = must(w, owner, webhook.Create.Call, in)
	return h
}

func (h *hook) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	m := &message{header: r.Header, status: make(chan int, 1)}
	m.body, _ = io.ReadAll(r.Body)
	if json.Unmarshal(m.body, &struct{ Data *message }{m}) != nil {
		return // the task was killed
	}
	if status := h.always.Load(); status != 0 {
		m.answer(int(status))
	}
	h.messages <- m
	select {
	case status := <-m.status:
		if value, ok := h.retryAfter.Load().(string); ok {
			out.Header().Set("Retry-After", value)
		}
		out.WriteHeader(status)
		_, _ = io.WriteString(out, http.StatusText(status))
	case <-r.Context().Done():
	}
}

func (h *hook) next() *message {
	h.w.t.Helper()
	select {
	case m := <-h.messages:
		return m
	case <-h.w.ctx.Done():
		h.w.t.Fatal("no request arrived")
		return nil
	}
}

func (h *hook) id() webhook.GetInput { return webhook.GetInput{ID: h.ID} }

func (h *hook) get() webhook.Webhook { return must(h.w, h.owner, webhook.Get.Call, h.id()) }

func (h *hook) list(status string) []webhook.Delivery {
	return must(h.w, h.owner, webhook.Deliveries.Call, webhook.DeliveriesInput{ID: h.ID, Status: status}).Items
}

// await returns the delivery of a message when it has a status and a number of attempts.
func (h *hook) await(m *message, status string, attempts int) (d webhook.Delivery) {
	h.w.t.Helper()
	h.w.await(func() bool {
		for _, d = range must(h.w, h.owner, webhook.Deliveries.Call, webhook.DeliveriesInput{ID: h.ID, EventID: m.ID}).Items {
			return d.Status == status && len(d.Attempts) == attempts
		}
		return false
	})
	return d
}

func (h *hook) progress() (p *webhook.Progress, rows int) {
	h.w.equal(h.w.Look(func(v state.View) error {
		p, _ = webhook.ProgressOf(v, h.ID)
		rows = outbox.QueueOf(v, outbox.Webhook, string(h.ID)).Waiting
		return nil
	}), nil)
	return p, rows
}

func (h *hook) rows() int {
	_, n := h.progress()
	return n
}

// drained fails the test if any request arrives before the position has passed a new event.
func (h *hook) drained() {
	h.w.t.Helper()
	h.always.Store(http.StatusNoContent)
	defer h.always.Store(0)
	marker, m := h.w.create(h.owner), h.next()
	h.w.equal(m.TargetID, marker)
	h.w.await(func() bool {
		p, _ := h.progress()
		return p.Position.Sequence >= m.Sequence && p.Replay == nil
	})
	h.w.equal(len(h.messages), 0)
}

// silent fails the test if a request arrives before a test event.
func (h *hook) silent() {
	h.w.t.Helper()
	test, m := must(h.w, h.owner, webhook.Test.Call, h.id()), h.next().answer(http.StatusTeapot)
	h.w.equal(m.ID, test.EventID)
	h.await(m, webhook.Dead, 1)
	h.w.equal(len(h.messages), 0)
}

func (w *world) verifies(m *message, secret string) bool {
	k, err := signature.Key(secret)
	get := m.header.Get
	return err == nil && signature.Check([][]byte{k}, get("Webhook-Id"), get("Webhook-Timestamp"), get("Webhook-Signature"), m.body, w.Now()) == nil
}
