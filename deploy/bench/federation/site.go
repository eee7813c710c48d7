package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// patience is how long a result may take.
const patience = 5 * time.Minute

// site is a cluster with an organization and its owner.
type site struct {
	root, user *client.Client
	org        urn.ID
}

func newSite(ctx context.Context, urls, token string) (*site, error) {
	root, err := client.New(strings.Split(urls, ","), token)
	if err != nil {
		return nil, err
	}
	user, err := identity.Create.Call(ctx, root, identity.CreateInput{Kind: identity.KindUser})
	if err != nil {
		return nil, err
	}
	key, err := apikey.Create.Call(ctx, root, apikey.CreateInput{PrincipalID: user.ID, Name: "bench"})
	if err != nil {
		return nil, err
	}
	s := &site{root: root, user: root.WithToken(key.Token)}
	created, err := org.Create.Call(ctx, s.user, org.CreateInput{})
	if err != nil {
		return nil, err
	}
	s.org = created.Org.ID
	return s, poll(ctx, func() (bool, error) {
		own, err := connector.ShowIdentity.Call(ctx, root, connector.IdentityInput{})
		return len(own.Endpoints) == len(root.Servers()), err
	})
}

func poll(ctx context.Context, done func() (bool, error)) error {
	for start := time.Now(); time.Since(start) < patience && ctx.Err() == nil; time.Sleep(min(time.Millisecond+time.Since(start)/50, 50*time.Millisecond)) {
		if ok, err := done(); ok || err != nil {
			return err
		}
	}
	return fmt.Errorf("no result within %v", patience)
}

type usage struct{ entries, cpu float64 }

// usage returns the log index and the CPU time of each node.
func (s *site) usage(ctx context.Context) (all []usage, err error) {
	for _, url := range s.root.Servers() {
		r, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/metrics", http.NoBody)
		if err != nil {
			return nil, err
		}
		answer, err := new(http.Client).Do(r)
		if err != nil {
			return nil, err
		}
		page, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close() // it was read
		value := func(name string) (x float64) {
			_, rest, _ := strings.Cut(string(page), "\n"+name+" ")
			text, _, _ := strings.Cut(rest, "\n")
			if err == nil {
				x, err = strconv.ParseFloat(text, 64)
			}
			return x
		}
		all = append(all, usage{value("raft_commit_index"), value("process_cpu_seconds_total")})
		if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// end is one side of a connector. sent counts the objects that were shared into it.
type end struct {
	*site
	connector.Connector
	sent atomic.Uint64
}

// pair returns both sides of a new connector that is active. Its rates do not limit the measurements.
func pair(ctx context.Context, a, b *site, lease uint64) (inviter, acceptor *end, err error) {
	types := []string{"invoice", "probe:copy"}
	terms := connector.TermsInput{Send: types, Receive: types, LeaseSeconds: lease, Limits: connector.Limits{ObjectsPerMinute: 1e7, BytesPerMinute: 1e11}}
	invited, err := connector.Invite.Call(ctx, a.user, connector.InviteInput{OrgID: a.org, TermsInput: terms, AllowInternal: true})
	if err != nil {
		return nil, nil, err
	}
	accepted, err := connector.Accept.Call(ctx, b.user, connector.AcceptInput{OrgID: b.org, Invitation: invited.Invitation, AllowInternal: true})
	if err != nil {
		return nil, nil, err
	}
	ends := []*end{{site: a, Connector: invited.Connector}, {site: b, Connector: accepted}}
	for _, e := range ends {
		if _, err := connector.Approve.Call(ctx, e.user, connector.ApproveInput{ID: e.ID, AgreementDigest: accepted.AgreementDigest}); err != nil {
			return nil, nil, err
		}
	}
	for _, e := range ends {
		if err := e.await(ctx, func(s *connector.Status) bool { return s.LeaseLeft > 0 }); err != nil {
			return nil, nil, err
		}
	}
	return ends[0], ends[1], nil
}

func (e *end) status(ctx context.Context) (connector.Status, error) {
	return connector.GetStatus.Call(ctx, e.user, connector.GetInput{ID: e.ID})
}

func (e *end) await(ctx context.Context, done func(s *connector.Status) bool) error {
	return poll(ctx, func() (bool, error) {
		s, err := e.status(ctx)
		return err == nil && done(&s), err
	})
}

// confirmed waits until the partner has applied each object.
func (e *end) confirmed(ctx context.Context) error {
	return e.await(ctx, func(s *connector.Status) bool {
		return !s.Comparing && s.Backlog == 0 && s.Sent.Outcomes[wire.Applied] >= e.sent.Load()
	})
}

var content = op.JSON(`{"text":"` + strings.Repeat("lorem ipsum ", 85)[:1013] + `"}`)

// perCall is the number of objects that one call creates and shares.
const perCall = 50

// share creates objects and shares them in one call, and returns the first.
func (e *end) share(ctx context.Context, objectType string, n int) (urn.ID, error) {
	call := &op.Call{}
	for i := range n {
		create := fmt.Sprintf(`{"type":%q,"data":%s}`, objectType, content)
		project := fmt.Sprintf(`{"id":%q,"object_id":{"$result":[%d,"id"]}}`, e.OutgoingScopeID, 2*i)
		call.Items = append(call.Items, op.Item{Op: objects.Create.Name, Input: op.JSON(create)}, op.Item{Op: tenancy.Project.Name, Input: op.JSON(project)})
	}
	reply, err := e.user.Run(ctx, call)
	if err != nil {
		return "", err
	}
	e.sent.Add(uint64(n))
	var out struct{ Results []struct{ ID urn.ID } }
	if err := op.Unmarshal(reply.Output, &out); err != nil {
		return "", err
	}
	return out.Results[0].ID, nil
}

// send shares n objects at a rate for each second; as fast as possible if it is 0.
func (e *end) send(ctx context.Context, n, rate int) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for i, start := 0, time.Now(); i < n; i += perCall {
		if rate > 0 {
			time.Sleep(time.Until(start.Add(time.Duration(i) * time.Second / time.Duration(rate))))
		}
		group.Go(func() error { _, err := e.share(ctx, "invoice", min(perCall, n-i)); return err })
	}
	return group.Wait()
}

// newestProbe returns the origin of the newest single object that can be read, if it came through the connector.
func (e *end) newestProbe(ctx context.Context) (string, error) {
	page, err := objects.List.Call(ctx, e.user, objects.ListInput{Type: "copy", Order: "-created_at", Paging: op.Paging{Limit: 1}})
	if err != nil || len(page.Items) == 0 || page.Items[0].Origin.ConnectorID != e.ID {
		return "", err
	}
	return page.Items[0].Origin.ObjectID, nil
}

// cross sends one object, and returns the time until it was read on the other side.
func cross(ctx context.Context, from, to *end) (time.Duration, error) {
	start := time.Now()
	id, err := from.share(ctx, "probe", 1)
	if err != nil {
		return 0, err
	}
	err = poll(ctx, func() (bool, error) { origin, err := to.newestProbe(ctx); return origin == string(id), err })
	return time.Since(start), err
}
