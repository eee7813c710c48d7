package server

import (
	"context"
	"errors"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/sleep"
)

// openIdentity returns the certificate that the node shows to others: the operator's own,
// one that a member granted, or one derived from the cluster key. The data directory of a
// node without former keys is marked first; see trust.KeepStrictKeys.
func openIdentity(c *Config) (*trust.Identity, error) {
	if !c.FormerKeys {
		if err := trust.KeepStrictKeys(c.Data); err != nil {
			return nil, err
		}
	}
	switch {
	case c.Certificates.Cert != "":
		return trust.FromFiles(c.NodeID, c.Certificates)
	case c.Granted:
		return grantedIdentity(c)
	}
	return trust.FromKeys(c.NodeID, c.Keys)
}

const (
	// enrollTimeout is how long a node tries to get a certificate from a member, and
	// enrollPause the pause between two attempts.
	enrollTimeout = 30 * time.Second
	enrollPause   = time.Second
)

// grantedIdentity returns the certificate that a member granted, now or before. With a new
// join token the node asks for another one: its certificate may have expired, or the
// cluster key may have changed while the node was away. If the token is rejected, the node
// keeps the certificate that it has.
func grantedIdentity(c *Config) (*trust.Identity, error) {
	identity, err := trust.FromGrant(c.NodeID, c.Data)
	if err != nil {
		return nil, err
	}
	held := identity.Granted()
	token, err := membership.ParseToken(c.JoinToken)
	if held != nil && (err != nil || token.ID == held.Token()) {
		return identity, nil
	}
	if err != nil {
		return nil, err
	}
	if err := enroll(c, identity, token); err != nil {
		if held == nil {
			return nil, err
		}
		c.Log.Warn("join token rejected; using the certificate granted before", "error", err)
	}
	return identity, nil
}

// enroll exchanges a join token for a certificate.
func enroll(c *Config, identity *trust.Identity, token membership.Token) error {
	ctx, cancel := context.WithTimeout(context.Background(), enrollTimeout)
	defer cancel()
	for {
		err := membership.Enroll(ctx, identity, token, nil)
		if err == nil || fault.Is(err, fault.PermissionDenied) || errors.Is(err, trust.ErrNode) || ctx.Err() != nil {
			return err
		}
		c.Log.Warn("failed to join the cluster; trying again", "error", err)
		sleep.For(ctx, enrollPause)
	}
}

// openGossip returns the gossip settings; nil for a store of one node.
func openGossip(c *Config, identity *trust.Identity, received func(message []byte)) (*cluster.Gossip, error) {
	if c.GossipListen == "" {
		return nil, nil
	}
	g := &cluster.Gossip{Bind: c.GossipListen, Advertise: advertised(c.Advertise, c.GossipListen), Seeds: c.Join, Heard: received}
	if grant := identity.Granted(); grant != nil {
		g.Keys, g.Seeds = grant.Gossip, append(append([]string{}, c.Join...), grant.Seeds...)
		return g, nil
	}
	var err error
	g.Keys, err = c.Keys.Gossip()
	return g, err
}
