package main

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

func federation(ctx context.Context) {
	d := secondsFlag("seconds", 20*time.Second, "length of a run at a fixed rate")
	backlog := countFlag("backlog", 100_000, 0, "number of objects that change while the partner is away")
	idle := secondsFlag("idle", 2*time.Minute, "time for which idle connectors are observed")
	connectors := countFlag("connectors", 100, 1, "number of idle connectors and of revocations, and a third of the number of single writes")
	parseFlags()
	a, b := newSite(ctx), newSite(ctx)
	var out *link
	report("pairing", "%.0f ms", timed(func() { out = pair(ctx, a, b, 60) }))
	var delays sample.Sample
	for range 3 * *connectors {
		time.Sleep(30 * time.Millisecond)
		delays = append(delays, out.cross(ctx))
	}
	report("written here, read at the partner", "%s", delays.Latency())
	steady(ctx, *d, out)
	steady(ctx, *d, out, out.partner)
	outage(ctx, out, *backlog)
	compared := timed(func() {
		fatal.Must(connector.Retry.Call(ctx, out.user, connector.RetryInput{ID: out.ID, Compare: true}))
		out.awaitReceipts(ctx)
	})
	report(fmt.Sprintf("comparison of %d equal objects", out.sent.Load()), "%.0f ms", compared)
	lease(ctx, pair(ctx, a, b, 10))
	out.revoke(ctx)
	time.Sleep(time.Second) // until the partner has room for all
	idleConnectors(ctx, a, b, *connectors, *idle)
}

// steady sends 1,000 objects a second over each link, and measures single objects among them.
func steady(ctx context.Context, d time.Duration, links ...*link) {
	start, n := time.Now(), int(d.Seconds()*1000)
	var sending sync.WaitGroup
	for _, l := range links {
		sending.Go(func() {
			l.send(ctx, n, time.Millisecond)
			l.awaitReceipts(ctx)
		})
	}
	var delays sample.Sample
	for time.Since(start) < d {
		delays = append(delays, links[0].cross(ctx))
		time.Sleep(100 * time.Millisecond)
	}
	sending.Wait()
	report(fmt.Sprintf("1,000/s of 1 KiB in %d direction(s)", len(links)), "%.0f/s each with receipts; %s", float64(n)/time.Since(start).Seconds(), delays.Latency())
}

// outage changes objects while the partner is paused, and measures the time until it has all, and until it has a new one.
func outage(ctx context.Context, l *link, n int) {
	fatal.Must(system.Pause.Call(ctx, l.partner.admin, system.PauseInput{}))
	l.send(ctx, n, 0)
	fatal.Must(system.Resume.Call(ctx, l.partner.admin, system.PauseInput{}))
	fatal.Must(connector.Retry.Call(ctx, l.user, connector.RetryInput{ID: l.ID}))
	start := time.Now()
	slowest := l.cross(ctx)
	for l.status(ctx).Comparing {
		time.Sleep(500 * time.Millisecond)
		slowest = max(slowest, l.cross(ctx))
	}
	l.awaitReceipts(ctx)
	report(fmt.Sprint("backlog of ", n), "%.0f/s; a new object meanwhile within %.0f ms", float64(n)/time.Since(start).Seconds(), slowest)
}

// lease measures how long an import stays readable after its origin has stopped answering, right after a heartbeat.
func lease(ctx context.Context, l *link) {
	l.cross(ctx)
	before := l.partner.status(ctx).AnsweredAt
	await("a heartbeat", patience, func() bool { return l.partner.status(ctx).AnsweredAt > before })
	report("lease of 10 s", "hidden %.0f ms after the last answer", timed(func() {
		fatal.Must(system.Pause.Call(ctx, l.admin, system.PauseInput{}))
		await("the end of the lease", patience, func() bool { return l.partner.newestProbe(ctx) == "" })
	}))
	fatal.Must(system.Resume.Call(ctx, l.admin, system.PauseInput{}))
	l.revoke(ctx)
}

// idleConnectors observes n idle connectors, and then revokes them.
func idleConnectors(ctx context.Context, a, b *site, n int, idle time.Duration) {
	var links []*link
	for range n {
		links = append(links, pair(ctx, a, b, 60))
	}
	time.Sleep(min(idle, 65*time.Second)) // the last checkpoints and their cosignatures
	before := a.logEntries()
	percent := a.cpuUse(idle)
	report(fmt.Sprint(n, " idle connectors"), "%.1f %% of a core, %.0f log entries an hour", percent, (a.logEntries()-before)/idle.Hours())
	var delays sample.Sample
	for _, l := range links {
		delays = append(delays, timed(func() {
			l.revoke(ctx)
			await("the revocation", patience, func() bool { return l.partner.status(ctx).State == connector.Revoked })
		}))
		time.Sleep(100 * time.Millisecond)
	}
	report("revoked here, seen by the partner", "%s", delays.Latency())
}

// site is a cluster that serves partners, with an organization and its owner.
type site struct {
	*cluster
	admin, user *client.Client
	org         urn.ID
}

func newSite(ctx context.Context) *site {
	c := launch(nemesis.Options{Flags: listenFlags("--federation-listen")})
	user := c.newUser()
	org := user.call("POST /v1/orgs", `{}`).text("id")
	s := &site{cluster: c, admin: c.root.client(), user: user.client(), org: urn.ID(org)}
	await("the endpoints", patience, func() bool {
		return len(fatal.Must(connector.ShowIdentity.Call(ctx, s.admin, connector.IdentityInput{})).Endpoints) == len(c.Nodes())
	})
	return s
}

// link is one side of a connector.
type link struct {
	*site
	connector.Connector
	partner *link
	// sent counts the objects that were shared into it.
	sent atomic.Uint64
}

// pair returns the inviter's side of a new connector that is active. Its rates do not limit the measurements.
func pair(ctx context.Context, a, b *site, lease uint64) *link {
	types := []string{"invoice", "probe:copy"}
	terms := connector.TermsInput{Send: types, Receive: types, LeaseSeconds: lease, Limits: connector.Limits{ObjectsPerMinute: 1e7, BytesPerMinute: 1e11}}
	invited := fatal.Must(connector.Invite.Call(ctx, a.user, connector.InviteInput{OrgID: a.org, TermsInput: terms, AllowInternal: true}))
	accepted := fatal.Must(connector.Accept.Call(ctx, b.user, connector.AcceptInput{OrgID: b.org, Invitation: invited.Invitation, AllowInternal: true}))
	inviter := &link{site: a, Connector: invited.Connector}
	inviter.partner = &link{site: b, Connector: accepted, partner: inviter}
	for _, l := range []*link{inviter, inviter.partner} {
		fatal.Must(connector.Approve.Call(ctx, l.user, connector.ApproveInput{ID: l.ID, AgreementDigest: accepted.AgreementDigest}))
	}
	await("the leases", patience, func() bool { return inviter.status(ctx).LeaseLeft > 0 && inviter.partner.status(ctx).LeaseLeft > 0 })
	return inviter
}

func (l *link) status(ctx context.Context) connector.Status {
	return fatal.Must(connector.GetStatus.Call(ctx, l.user, connector.GetInput{ID: l.ID}))
}

func (l *link) revoke(ctx context.Context) {
	fatal.Must(connector.Revoke.Call(ctx, l.user, connector.Input{ID: l.ID}))
}

// awaitReceipts waits until the partner has applied each object.
func (l *link) awaitReceipts(ctx context.Context) {
	await("the receipts", patience, func() bool {
		s := l.status(ctx)
		return !s.Comparing && s.Backlog == 0 && s.Sent.Outcomes[wire.Applied] >= l.sent.Load()
	})
}

// share creates objects of 1 KiB and shares them in one call, and returns the ID of the first.
func (l *link) share(ctx context.Context, objectType string, n int) string {
	create := fmt.Sprintf(`{"type":%q,"data":{"text":%q}}`, objectType, strings.Repeat("lorem ipsum ", 85)[:1013])
	call := &op.Call{}
	for i := range n {
		project := fmt.Sprintf(`{"id":%q,"object_id":{"$result":[%d,"id"]}}`, l.OutgoingScopeID, 2*i)
		call.Items = append(call.Items, op.Item{Op: objects.Create.Name, Input: op.JSON(create)}, op.Item{Op: tenancy.Project.Name, Input: op.JSON(project)})
	}
	out := fatal.Must(l.user.Run(ctx, call)).Output
	l.sent.Add(uint64(n))
	return reply(out).text("id")
}

// send shares n objects, on average one in each interval.
func (l *link) send(ctx context.Context, n int, interval time.Duration) {
	const perCall = 50
	start := time.Now()
	parallel((n+perCall-1)/perCall, 4, func(call int) {
		first := call * perCall
		time.Sleep(time.Until(start.Add(time.Duration(first) * interval)))
		l.share(ctx, "invoice", min(perCall, n-first))
	})
}

// newestProbe returns the origin of the newest single object that can be read, if it came through the connector.
func (l *link) newestProbe(ctx context.Context) string {
	page := fatal.Must(objects.List.Call(ctx, l.user, objects.ListInput{Type: "copy", Order: "-created_at", Paging: op.Paging{Limit: 1}}))
	if len(page.Items) == 0 || page.Items[0].Origin.ConnectorID != l.ID {
		return ""
	}
	return page.Items[0].Origin.ObjectID
}

// cross sends one object, and returns the milliseconds until a member of the partner has read it.
func (l *link) cross(ctx context.Context) float64 {
	return timed(func() {
		id := l.share(ctx, "probe", 1)
		await("the copy", patience, func() bool { return l.partner.newestProbe(ctx) == id })
	})
}
