package server

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"net"
	"strings"
	"sync"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/handshake"
	"github.com/weir-store/weir/federation/protocol"
	fedsync "github.com/weir-store/weir/federation/sync"
	"github.com/weir-store/weir/server/metrics"
	"github.com/weir-store/weir/worker/outbound"
	"github.com/weir-store/weir/worker/runner"
)

// federation connects the packages that talk to partners to the node. It implements connector.Network.
type federation struct {
	config  *Config
	backend *backend
	metrics *metrics.Registry
	// listener is nil if the node does not serve partners.
	listener net.Listener

	// These are set by open.
	*handshake.Service
	sender    *fedsync.Sender
	server    *protocol.Server
	announcer fedsync.AnnouncerConfig
}

// newFederation opens the port for partners, if the node has one.
func newFederation(c *Config, b *backend, m *metrics.Registry) (f *federation, err error) {
	f = &federation{config: c, backend: b, metrics: m}
	if c.FederationListen != "" {
		if f.listener, err = net.Listen("tcp", c.FederationListen); err != nil {
			return nil, fmt.Errorf("listen for partners: %w", err)
		}
	}
	return f, nil
}

// open creates the parts that need the gateway, and returns the task of the leader. It is called once, before the backend opens.
func (f *federation) open(store runner.Store, keys connector.Keys, o outbound.Config) runner.Task {
	log, directory, handlers := f.config.Log, fedsync.NewDirectory(store, keys), fedsync.NewListener(store, keys).Handlers()
	f.Service = handshake.New(handshake.Config{Store: store, Keys: keys, Outbound: o, AskAll: f.askAll})
	handlers[wire.CallPair] = f.HandlePair
	f.server = protocol.NewServer(protocol.ServerConfig{
		Keys: directory.Keys, Admit: directory.Admit, Confirm: directory.Confirm, Handlers: handlers, Now: store.Now, Log: log,
		Answered: f.metrics.CountAnswer, Refused: f.metrics.CountRefusal,
	})
	f.announcer = fedsync.AnnouncerConfig{Store: store, Keys: keys, Node: f.config.NodeID, Endpoint: f.endpoint(), Members: f.ledMembers, Log: log}
	f.sender = fedsync.NewSender(fedsync.SenderConfig{Store: store, Keys: keys, Outbound: o, Log: log})
	return f.sender.Task()
}

// endpoint returns the address at which partners reach this node; empty if they cannot.
func (f *federation) endpoint() string {
	if f.listener == nil {
		return ""
	}
	c := f.config
	host, _, _ := net.SplitHostPort(c.FederationListen) // the node listens on it
	return strings.ToLower(cmp.Or(c.FederationAdvertise, advertised(cmp.Or(c.Advertise, host), f.listener.Addr().String())))
}

// ledMembers returns the names of all members on the leader, and nil on other nodes.
func (f *federation) ledMembers() (names []string) {
	if status := f.backend.cluster.Status(); status.Leading {
		for _, m := range status.Members {
			names = append(names, m.Node)
		}
	}
	return names
}

// run serves partners and keeps the identity of the cluster current, until ctx ends.
func (f *federation) run(ctx context.Context, fail func(error)) {
	var serving sync.WaitGroup
	if f.listener != nil {
		serving.Go(func() {
			if err := f.server.Serve(f.listener); err != nil {
				fail(fmt.Errorf("serve partners: %w", err))
			}
		})
	}
	fedsync.Announce(ctx, f.announcer)
	<-ctx.Done()
	if err := f.server.Close(); err != nil {
		f.config.Log.Warn("failed to close the federation port", "error", err)
	}
	serving.Wait()
}

// peerQuestion is a call between members. Without Check, it asks the leader for its progress.
type peerQuestion struct {
	Check *handshake.Question `json:"check,omitempty"`
}

type peerAnswer struct {
	Findings []connector.Finding           `json:"findings,omitempty"`
	Progress map[urn.ID]connector.Progress `json:"progress,omitempty"`
}

// answerPeer answers the question of another member.
func (f *federation) answerPeer(ctx context.Context, encoded []byte) ([]byte, error) {
	var q peerQuestion
	if err := json.Unmarshal(encoded, &q); err != nil {
		return nil, fault.New(fault.MalformedRequest, "the call cannot be read")
	}
	if err := f.backend.check(); err != nil {
		return nil, err
	}
	a, err := f.answer(ctx, q)
	if err != nil {
		return nil, err
	}
	return json.Marshal(a)
}

func (f *federation) answer(ctx context.Context, q peerQuestion) (a peerAnswer, err error) {
	if q.Check != nil {
		a.Findings, err = f.Check(ctx, *q.Check)
	} else {
		a.Progress = f.sender.Progress()
	}
	return a, err
}

// ask returns the answer of a member, which may be this node.
func (f *federation) ask(ctx context.Context, m cluster.Member, q peerQuestion) (a peerAnswer, err error) {
	if m.Node == f.config.NodeID {
		return f.answer(ctx, q)
	}
	encoded, _ := json.Marshal(q) // never fails for this type
	if encoded, err = f.backend.cluster.Ask(ctx, m, encoded); err == nil {
		err = json.Unmarshal(encoded, &a)
	}
	return a, err
}

func (f *federation) askAll(ctx context.Context, q handshake.Question) <-chan handshake.Reply {
	members := f.backend.cluster.Status().Members
	replies := make(chan handshake.Reply, len(members))
	var calls sync.WaitGroup
	for _, m := range members {
		calls.Go(func() {
			a, err := f.ask(ctx, m, peerQuestion{Check: &q})
			replies <- handshake.Reply{Node: m.Node, Findings: a.Findings, Err: err}
		})
	}
	go func() {
		calls.Wait()
		close(replies)
	}()
	return replies
}

// Progress implements connector.Network.
func (f *federation) Progress(ctx context.Context) map[urn.ID]connector.Progress {
	ctx, cancel := context.WithTimeout(ctx, peerTimeout)
	defer cancel()
	status := f.backend.cluster.Status()
	for _, m := range status.Members {
		if m.Node == status.Leader {
			a, _ := f.ask(ctx, m, peerQuestion{}) // a status without progress is better than none
			return a.Progress
		}
	}
	return nil
}
