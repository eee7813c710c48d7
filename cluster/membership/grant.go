package membership

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"time"

	"github.com/hashicorp/raft"

	"github.com/weir-store/weir/cluster/gossip"
	"github.com/weir-store/weir/cluster/mux"
	"github.com/weir-store/weir/cluster/peers"
	"github.com/weir-store/weir/cluster/raftgroup"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

const (
	// grantTimeout bounds a request for a certificate.
	grantTimeout = 10 * time.Second
	// grantSlots is the number of requests that are answered at once; others are rejected.
	grantSlots = 8
	// grantBytes bounds a request and an answer.
	grantBytes = 64 << 10
)

// Redemption contains the credentials of a node without the cluster key.
type Redemption struct {
	// Token and Secret are the two parts of the join token.
	Token, Secret string
	Node          string
	// Key is SHA-256 of the node's public key.
	Key []byte
}

// GrantOptions configure Grants.
type GrantOptions struct {
	Identity *trust.Identity
	Group    *raftgroup.Group
	Removal  *Removal
	Peers    *peers.Dialer
	Mux      *mux.Mux
	// Gossip is nil on a node without it.
	Gossip *gossip.Gossip
	// ClusterID returns the id of the cluster; empty while this node belongs to none.
	ClusterID func() string
	// Redeem, Granted and Holds come from Config.Door.
	Redeem  func(ctx context.Context, r Redemption) error
	Granted func(token, node string) bool
	Holds   func(node string, key []byte) bool
	Log     *slog.Logger
	// Go runs a function that the node waits for when it closes.
	Go func(func())
}

// Grants gives certificates to nodes without the cluster key, and renews the certificate of this node
// if it was granted one itself.
type Grants struct{ GrantOptions }

// NewGrants returns the grants of a node.
func NewGrants(o GrantOptions) *Grants { return &Grants{o} }

// Serve answers requests until the listener closes. It keeps no request waiting, so that
// the handshakes of members do not queue behind the handshakes of strangers.
func (g *Grants) Serve(ctx context.Context, listener net.Listener) {
	slots := make(chan struct{}, grantSlots)
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		select {
		case slots <- struct{}{}:
			g.Go(func() {
				defer func() { <-slots }()
				defer func() { _ = conn.Close() }() // the answer is sent, or the peer is gone
				if err := g.answer(ctx, conn.(*mux.Conn)); err != nil {
					g.Log.Warn("rejected a request for a certificate", "peer", conn.(*mux.Conn).Peer(), "error", err)
				}
			})
		default:
			_ = conn.Close() // the node may try again, here or elsewhere
		}
	}
}

func (g *Grants) answer(ctx context.Context, conn *mux.Conn) error {
	if err := conn.SetDeadline(time.Now().Add(grantTimeout)); err != nil {
		return err
	}
	var r grantRequest
	if err := json.NewDecoder(io.LimitReader(conn, grantBytes)).Decode(&r); err != nil {
		return fmt.Errorf("cluster: read the request for a certificate: %w", err)
	}
	ctx, cancel := context.WithTimeout(ctx, grantTimeout)
	defer cancel()
	var reply grantReply
	grant, err := g.grant(ctx, conn, r)
	if err == nil {
		level := slog.LevelDebug // renewals are requested every few seconds
		if r.Token != "" {
			level = slog.LevelInfo
		}
		g.Log.Log(ctx, level, "granted a certificate", "peer", conn.Peer())
		reply.Grant = grant
	} else if f, ok := fault.Of(err); ok {
		reply.Fault = f
	} else {
		reply.Fault = fault.InternalOf(err)
	}
	return errors.Join(err, json.NewEncoder(conn).Encode(reply))
}

// grant decides about a request. The handshake has proven that the node has the key.
func (g *Grants) grant(ctx context.Context, conn *mux.Conn, r grantRequest) (*trust.Grant, error) {
	name := conn.Name()
	if g.Redeem == nil || g.ClusterID() == "" {
		return nil, fault.New(fault.NoLeader, "this node cannot admit others yet")
	}
	if !g.Identity.Signs() || g.Gossip == nil {
		return nil, fault.New(fault.PreconditionFailed, "this node has no cluster key or no gossip port; ask another one")
	}
	public := conn.State().PeerCertificates[0].PublicKey
	digest, err := trust.KeyDigest(public)
	if err != nil {
		return nil, fault.New(fault.MalformedRequest, "the key of the node cannot be read").Wrap(err)
	}
	if r.Token != "" {
		// A node with a member's name has that member's rights. Only the member itself may
		// come back: its handshake has proven the key that it joined with.
		if err := g.checkName(name.Node, digest); err != nil {
			return nil, err
		}
		name = trust.Name{Node: name.Node, Grant: r.Token}
		err = g.Redeem(ctx, Redemption{Token: r.Token, Secret: r.Secret, Node: name.Node, Key: digest})
	} else if err = g.Identity.Trusts(conn.State()); err != nil || name.Grant == "" || !g.Granted(name.Grant, name.Node) {
		rejected := fault.New(fault.PermissionDenied, "the grant of this node was revoked").Wrap(err)
		if err == nil && raftgroup.NodeOf(raft.ServerID(r.Server)) == name.Node { // strangers learn nothing about the members
			rejected = rejected.With(withoutMember, g.Removal.Without(raft.ServerID(r.Server)))
		}
		err = rejected
	}
	if err == nil && r.Token != "" {
		err = g.checkName(name.Node, digest) // redeeming has brought this node up to date
	}
	if err != nil {
		return nil, err
	}
	grant, err := g.Identity.Certify(name, public)
	if err != nil {
		return nil, err
	}
	grant.Gossip, grant.Seeds = g.Gossip.Keys(), g.Gossip.Seeds()
	return grant, nil
}

// checkName rejects the name of a member for a node with another key.
func (g *Grants) checkName(node string, key []byte) error {
	if _, member := g.Group.Find(node); member && (g.Holds == nil || !g.Holds(node, key)) {
		return fault.New(fault.AlreadyExists, "node %s is a member; start the new one under another node-id, or run weir cluster remove %s first", node, node)
	}
	return nil
}

// Renew asks the members for changes of this node's grant until ctx ends.
func (g *Grants) Renew(ctx context.Context, every time.Duration) {
	tick := time.Tick(every)
	for sleep.Until(ctx, tick) {
		if err := g.RenewOnce(ctx); err != nil && ctx.Err() == nil {
			g.Log.Warn("failed to renew the certificate of this node", "error", err)
		}
	}
}

// RenewOnce asks the members in turn until one of them answers.
func (g *Grants) RenewOnce(ctx context.Context) error {
	err := errors.New("cluster: no other member is known")
	for _, s := range g.Group.Servers() {
		if s.ID == g.Group.Self {
			continue
		}
		var grant *trust.Grant
		asking, cancel := context.WithTimeout(ctx, grantTimeout)
		conn, dialed := g.Peers.Dial(asking, trust.JoinProtocol, s.ID, Any)
		if err = dialed; err == nil {
			grant, err = request(conn, grantRequest{Server: string(g.Group.Self)})
			g.Removal.learnFrom(err)
		}
		cancel()
		if err != nil {
			continue
		}
		if !g.Identity.Stale(grant) {
			return nil
		}
		g.Log.Info("renewing the certificate of this node")
		if err := g.Identity.Keep(grant); err != nil {
			return err
		}
		err := g.Gossip.Rekey(grant.Gossip)
		g.Mux.Review()
		return err
	}
	return err
}

// JoinToken adds to the id and the secret of a join token how a node finds and recognizes
// this cluster.
func (g *Grants) JoinToken(id, secret string) (Token, error) {
	pin, err := g.Identity.Pin()
	if err != nil || g.Gossip == nil {
		return Token{}, fault.New(fault.PreconditionFailed, "join tokens need a cluster key and gossip, which this node does not have").Wrap(err)
	}
	t := Token{ID: id, Secret: secret, Pin: pin}
	for _, s := range g.Group.Servers() {
		t.Members = append(t.Members, g.Peers.Addresses(s.ID)[0])
	}
	return t, nil
}

// Rekey replaces the cluster keys: certificates, gossip, and the connections that depend on
// a key that is no longer valid.
func (g *Grants) Rekey(keys trust.Keys) error {
	gossip, err := keys.Gossip()
	if err == nil {
		err = g.Identity.Replace(keys)
	}
	if err == nil && g.Gossip != nil {
		err = g.Gossip.Rekey(gossip)
	}
	g.Mux.Review()
	return err
}
