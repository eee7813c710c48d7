package sync

import (
	"context"
	"log/slog"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/worker/runner"
)

// announcePause is the shortest time between two looks at the state.
const announcePause = 250 * time.Millisecond

// AnnouncerConfig describes a node.
type AnnouncerConfig struct {
	Store runner.Store
	Keys  connector.Keys
	// Node is the name of the node, and Endpoint its --federation-advertise; empty if it does not listen.
	Node, Endpoint string
	// Members returns the names of all members on the leader, and nil on other nodes.
	Members func() []string
	Log     *slog.Logger
}

// Announce keeps the identity statement current until the context ends. Each node runs it and adds its own endpoint; the leader removes
// the endpoints of former members. A cluster in which no node has ever listened gets no statement.
func Announce(ctx context.Context, c AnnouncerConfig) {
	var logged time.Time
	step := func(ctx context.Context) (time.Time, error) {
		err := c.announce(ctx)
		if err == nil || ctx.Err() != nil {
			return time.Time{}, nil
		}
		if !fault.Is(err, fault.VersionConflict) && !fault.Is(err, fault.NoLeader) && time.Since(logged) > time.Minute {
			logged = time.Now()
			c.Log.Warn("failed to announce the federation identity", "error", err)
		}
		return c.Store.Now().Add(time.Second), nil
	}
	_ = runner.OnChange(c.Store, announcePause, step)(ctx) // step returns no error
}

func (c *AnnouncerConfig) announce(ctx context.Context) error {
	for {
		var next *connector.AnnounceInput
		err := c.Store.Look(func(v state.View) (err error) {
			next, err = c.due(v)
			return err
		})
		if err != nil || next == nil {
			return err
		}
		seen := c.Store.Published()
		if _, err = connector.Announce.Call(ctx, c.Store.System(), *next); !fault.Is(err, fault.VersionConflict) {
			return err
		}
		// The nodes of a new cluster announce at the same time.
		wait, cancel := context.WithTimeout(ctx, announcePause)
		stale := c.Store.WaitChange(wait, seen)
		cancel()
		if stale != nil {
			return err
		}
	}
}

// due returns the next identity; nil if the stored one is current.
func (c *AnnouncerConfig) due(v state.View) (*connector.AnnounceInput, error) {
	own := connector.OwnIdentity(v)
	if own.Sequence == 0 && c.Endpoint == "" {
		return nil, nil
	}

	if !feature.Connectors.Enabled(v) {
		return nil, nil
	}

	members := c.Members()
	nodes := slices.DeleteFunc(slices.Clone(own.Nodes), func(n connector.Node) bool {
		return n.Name == c.Node || members != nil && !slices.Contains(members, n.Name)
	})
	if c.Endpoint != "" {
		nodes = append(nodes, connector.Node{Name: c.Node, Endpoint: c.Endpoint})
		slices.SortFunc(nodes, func(a, b connector.Node) int { return strings.Compare(a.Name, b.Name) })
	}
	retire := own.Oldest != own.Newest && own.Unconfirmed(v) == 0
	extensions := connector.Extensions(v)
	if !retire && slices.Equal(nodes, own.Nodes) && slices.Equal(extensions, own.Extensions) && own.Current(v) {
		return nil, nil
	}

	own.Nodes = nodes
	own.Extensions = extensions
	if retire {
		own.Oldest = own.Newest
	}
	identity, err := c.Keys.Identity(v, own)
	return &connector.AnnounceInput{Previous: own.Sequence, Nodes: nodes, Retire: retire, Identity: identity}, err
}
