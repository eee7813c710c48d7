package main

import (
	"context"
	"fmt"
	"iter"
	"net"
	"net/textproto"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/notifications"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/tests/bench/fatal"
	"github.com/weir-store/weir/tests/bench/sample"
)

// audience is a scope whose viewers get notifications of its custom events.
type audience struct {
	owner principal
	scope string
}

func newAudience(c *cluster) audience {
	owner := c.newUser()
	return audience{owner, owner.call("POST /v1/scopes", `{"name":"news"}`).text("id")}
}

// addViewers adds members through a host, so that they need not accept.
func (a audience) addViewers(ids ...string) {
	host := a.owner
	host.token, host.actAs = host.cluster.Host, a.owner.id
	for chunk := range slices.Chunk(ids, 100) {
		members := join(len(chunk), func(i int) string { return fmt.Sprintf(`{"principal_id":%q}`, chunk[i]) })
		host.batch("scope.add_members", 1, same(fmt.Sprintf(`{"id":%q,"members":[%s]}`, a.scope, members)))
	}
}

// addRule creates a rule with further members.
func (a audience) addRule(more string) {
	a.owner.call("POST /v1/notification-rules", `{"event_types":["custom.*"],"scope_id":%q,"recipients":{"roles":["viewer"]}%s}`, a.scope, more)
}

func (a audience) emit() (eventID string) {
	return a.owner.call("POST /v1/events", `{"type":"custom.news","scope_id":%q}`, a.scope).text("id")
}

// newNotifier creates an audience. It returns a function that emits an event, and waits until the stream of the last viewer has the notification.
func newNotifier(ctx context.Context, c *cluster, viewers int) (notifyAll func()) {
	a := newAudience(c)
	others := c.root.batch("principal.create", viewers-1, same(`{"kind":"user"}`))
	ids := slicesx.Map(others, func(viewer reply) string { return viewer.text("id") })
	last := c.newUser()
	a.addViewers(append(ids, last.id)...)
	a.addRule("")
	pull, _ := iter.Pull2(client.Follow(ctx, last.client(), notifications.Stream, notifications.StreamInput{})) // it ends with the program
	next := func() notifications.Update {
		timeout := time.AfterFunc(time.Hour, func() { fatal.Require(false, "timed out waiting for a notification") })
		defer timeout.Stop()
		message, err, open := pull()
		fatal.Require(open && err == nil, "the stream has ended: %v", err)
		return message.Item
	}
	next() // the number of unread notifications
	return func() {
		event, got := a.emit(), next().Notification
		fatal.Require(got != nil && string(got.EventID) == event, "got %+v instead of the notification of %s", got, event)
	}
}

func notify(ctx context.Context) {
	recipients := countFlag("recipients", 100_000, 1, "number of recipients of one event")
	d := secondsFlag("seconds", 5*time.Second, "length of each run of creates without an event")
	parseFlags()
	c := startCluster()
	writer := c.newUser()
	// creates returns the creates a second of 16 clients while a function runs, and its duration.
	creates := func(during func()) (rate, milliseconds float64) {
		var count atomic.Int64
		stop := writer.keepCalling(16, withKeys(requests(func(int) (string, string) {
			count.Add(1)
			return createObject, `{"type":"note","data":{}}`
		})))
		defer stop()
		milliseconds = timed(during)
		return 1000 * float64(count.Load()) / milliseconds, milliseconds
	}
	wait := func() { time.Sleep(*d) }
	without, _ := creates(wait)
	var delays sample.Sample
	for range 5 {
		notifyAll := newNotifier(ctx, c, 2)
		for range 60 {
			delays = append(delays, timed(notifyAll))
		}
	}
	report("from the call to the stream", "%s", delays.Latency())
	c.configure(`{"max_recipients_per_hour":%d}`, 100**recipients)
	notifyAll := newNotifier(ctx, c, *recipients)
	report(fmt.Sprint(*recipients, " recipients"), "%.0f ms", timed(notifyAll))
	before, _ := creates(wait)
	during, took := creates(notifyAll)
	after, _ := creates(wait)
	report("the same beside creates", "%.0f ms, at %.2f of their rate", took, 2*during/(before+after))
	report("creates/s", "%.0f without rules; %.0f before, %.0f during and %.0f after the event", without, before, during, after)
}

func mail(context.Context) {
	const viewers, events = 5, 50
	emails := countFlag("emails", 10_000, viewers*events, "number of e-mails, in steps of 250")
	parseFlags()
	var received atomic.Int64
	byRecipient := map[string]*atomic.Int64{}
	for i := range viewers {
		byRecipient[fmt.Sprintf("viewer%d@example.com", i)] = new(atomic.Int64)
	}
	listener := fatal.Must(net.Listen("tcp", "127.0.0.1:0"))
	go func() {
		for {
			go receiveMail(textproto.NewConn(fatal.Must(listener.Accept())), &received, byRecipient)
		}
	}()
	c := startCluster(exposeTokens, "WEIR_MAIL_TLS=plain", "WEIR_MAIL_SERVER="+listener.Addr().String())
	a, rules := newAudience(c), *emails/(viewers*events)
	for address := range byRecipient {
		a.addViewers(c.register(address).id)
	}
	for i := range rules {
		a.addRule(fmt.Sprintf(`,"channels":["in_app","email"],"topic":"topic%d"`, i))
	}
	await("the verifications of the addresses", patience, func() bool { return received.Load() >= viewers })
	want := int64(rules * viewers * events)
	took := timed(func() {
		for range events {
			a.emit()
		}
		await("the e-mails", patience, func() bool { return received.Load() >= viewers+want })
	})
	for address, n := range byRecipient {
		if n.Load() != want/viewers+1 {
			fatal.Check(fmt.Errorf("%s got %d e-mails, want %d", address, n.Load(), want/viewers+1))
		}
	}
	report(fmt.Sprint(want, " e-mails"), "%.1f s", took/1000)
}

// receiveMail serves an SMTP connection. It accepts every command, and counts the messages, also by recipient.
func receiveMail(c *textproto.Conn, count *atomic.Int64, byRecipient map[string]*atomic.Int64) {
	var recipient string
	defer func() { _ = c.Close() }() // the node has ended the connection
	for answer := "220 localhost"; c.PrintfLine("%s", answer) == nil; {
		line, err := c.ReadLine()
		switch {
		case err != nil:
			return
		case line == "QUIT":
			answer = "221 bye"
		case strings.HasPrefix(line, "RCPT TO:<"):
			recipient, _, _ = strings.Cut(strings.TrimPrefix(line, "RCPT TO:<"), ">")
			answer = "250 ok"
		case line == "DATA":
			fatal.Check(c.PrintfLine("354 continue"))
			fatal.Must(c.ReadDotBytes())
			byRecipient[recipient].Add(1)
			count.Add(1)
			answer = "250 queued"
		default:
			answer = "250 ok"
		}
	}
}
