package server

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"time"

	"github.com/weir-store/weir/cluster"
	"github.com/weir-store/weir/cluster/membership"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
)

// admission decides from the state which nodes may join the cluster without its key.
type admission struct{ backend *backend }

func newAdmission(b *backend) *admission { return &admission{backend: b} }

// callbacks returns the functions that the cluster asks.
func (a *admission) callbacks() cluster.Door {
	return cluster.Door{Redeem: a.redeem, Granted: a.granted, Admit: a.admit, Bars: a.bars, Holds: a.holds}
}

// redeem uses up a join token. An invalid token is rejected before anything is proposed,
// so that strangers can't fill the log.
func (a *admission) redeem(ctx context.Context, r membership.Redemption) error {
	if err := a.backend.check(); err != nil {
		return err
	}
	digest := sha256.Sum256([]byte(r.Secret))
	in := system.RedeemInput{ID: urn.ID(r.Token), Digest: hex.EncodeToString(digest[:]), NodeID: r.Node, Key: hex.EncodeToString(r.Key)}
	if err := a.backend.cluster.Confirm(ctx); err != nil {
		return err
	}
	var rejected *fault.Fault
	err := a.backend.look(func(v state.View) { rejected = system.CheckJoinToken(v, in, state.Time(time.Now().UnixMicro())) })
	if rejected != nil {
		return rejected
	}
	if err == nil {
		_, err = system.Redeem.Call(ctx, a.backend.gateway.System(), in)
	}
	return err
}

// admit records a new member in the state. Below the feature level of join tokens there
// is nothing to record.
func (a *admission) admit(ctx context.Context, server, node, token string) error {
	in := system.AdmitInput{NodeID: node, ServerID: server, JoinTokenID: urn.ID(token)}
	recorded := false
	err := a.backend.look(func(v state.View) {
		recorded = system.Admitted(v, in) || !feature.ClusterOperations.Enabled(v)
	})
	if err == nil && !recorded {
		_, err = system.Admit.Call(ctx, a.backend.gateway.System(), in)
	}
	return err
}

// bars reports whether a certificate belongs to another node than the member of its name,
// as far as this node has heard.
func (a *admission) bars(token, node, server string) (barred bool) {
	err := a.backend.look(func(v state.View) { barred = system.RejectsCertificate(v, urn.ID(token), node, server) })
	return err == nil && barred
}

// holds reports whether a member joined with a key.
func (a *admission) holds(node string, key []byte) (holds bool) {
	err := a.backend.look(func(v state.View) { holds = system.HasJoined(v, node, hex.EncodeToString(key)) })
	return err == nil && holds
}

// granted reports whether the certificate granted for a join token is still valid, as far
// as this node has heard.
func (a *admission) granted(token, node string) (valid bool) {
	err := a.backend.look(func(v state.View) { valid = system.Granted(v, urn.ID(token), node) })
	return err == nil && valid
}

// featureLevel returns the feature level of the cluster as far as this node has heard; 0
// before it has a state.
func (a *admission) featureLevel() (level uint64) {
	if err := a.backend.look(func(v state.View) { level = v.FeatureLevel() }); err != nil {
		return 0
	}
	return level
}
