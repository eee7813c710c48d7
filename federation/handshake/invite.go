package handshake

import (
	"context"
	"crypto/hmac"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/federation/protocol"
)

// maxSkew is the greatest difference between the clocks of two clusters that pair.
const maxSkew = 5 * time.Minute

// HandlePair answers the request pair. Only a request that has passed all checks enters the log.
func (s *Service) HandlePair(ctx context.Context, r *protocol.Request) (any, error) {
	var in wire.PairRequest
	if err := r.Decode(&in); err != nil {
		return nil, err
	}
	if err := s.authenticate(r, &in); err != nil {
		return nil, err
	}
	var c *connector.Row
	var candidate *connector.Candidate
	t := target{side: partner}
	err := s.config.Store.Confirmed(ctx, func(v *op.View) (err error) {
		if c, candidate, err = checkPair(v, r, &in); err == nil {
			t.Own, err = s.config.Keys.Client(connector.OwnIdentity(v), &connector.Flow{})
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	t.Endpoints, t.Pins, t.AllowInternal = candidate.Identity.Endpoints, candidate.Identity.TLSKeys, c.AllowInternal
	findings := s.reach(ctx, t)
	answer := wire.PairAnswer{AgreementDigest: wire.Digest(in.Agreement), Reached: reached(findings)}
	switch {
	case candidate.Repeated:
		return answer, nil
	case len(answer.Reached) == 0:
		return nil, acceptorUnreachable(findings)
	}
	_, err = connector.Pair.Call(ctx, op.CausedBy(s.config.Store.System(), c.OrgID), connector.PairInput{ID: c.ID, Identity: in.Identity, Agreement: in.Agreement})
	return answer, err
}

// authenticate checks the proof and the clock. It reads no state, so a caller without the secret learns nothing about the link.
func (s *Service) authenticate(r *protocol.Request, in *wire.PairRequest) error {
	secret, err := s.config.Keys.Secret(r.Link)
	if err != nil {
		return err
	}
	exporter, err := r.Exporter()
	if err != nil {
		return err
	}
	if !hmac.Equal([]byte(in.Proof), []byte(wire.PairingProof(secret, r.Link, exporter, in.Agreement, r.OwnPin, r.Pin))) {
		return fault.New(fault.ProofInvalid, "the proof does not match: the invitation was altered or is from another cluster; ask the inviter to send it again, and compare the six words")
	}
	if ahead := time.UnixMicro(int64(in.Time)).Sub(s.config.Store.Now()); in.Time != 0 && ahead.Abs() > maxSkew {
		return fault.New(fault.ClockSkew, "the clock of the acceptor is %s the clock of the inviter; synchronize the clocks of both clusters with NTP, and accept again", offset(ahead))
	}
	return nil
}

func offset(ahead time.Duration) string {
	if ahead < 0 {
		return ahead.Abs().Round(time.Second).String() + " behind"
	}
	return ahead.Round(time.Second).String() + " ahead of"
}

// checkPair checks a request against the state.
func checkPair(v *op.View, r *protocol.Request, in *wire.PairRequest) (*connector.Row, *connector.Candidate, error) {
	if _, paused := system.Paused(v); paused {
		return nil, nil, fault.New(fault.Paused, "the cluster of the inviter is paused")
	}
	c, ok := connector.FindLink(v, r.Link)
	if !ok {
		return nil, nil, fault.New(fault.UnknownLink, "the inviter does not have this invitation; ask it for a new one")
	}
	own := connector.OwnIdentity(v).LogKey
	if a, f := wire.ParseAgreement(in.Agreement); f == nil && a.Inviter.LogKey != own && !c.Paired() {
		return nil, nil, fault.New(fault.TermsRefused, "the invitation has other six words than the inviter (%s): the file was forged, or the inviter was restored since; "+
			"ask for a new invitation over another channel", wire.Words(own))
	}
	candidate, f := c.CheckPair(v, v.Time, &in.Identity, in.Agreement)
	if f != nil {
		return nil, nil, f
	}
	if !slices.Contains(candidate.Identity.TLSKeys, r.Pin) {
		return nil, nil, fault.New(fault.ProofInvalid, "the TLS key of the connection is not in the identity of the acceptor; connect with one of its tls_keys")
	}
	return c, candidate, nil
}

// inviterRemedy begins a remedy that is up to the inviter.
const inviterRemedy = "the inviter must "

// acceptorUnreachable returns the fault for the acceptor, in terms that are the same on both sides.
func acceptorUnreachable(failed []connector.Finding) *fault.Fault {
	if len(failed) == 0 {
		return fault.New(fault.Unreachable, "the identity of the acceptor has no endpoint; the acceptor must start its nodes with --federation-listen")
	}
	var causes, remedies []string
	for _, f := range failed {
		who := "the acceptor must "
		if f.Side == local {
			who = inviterRemedy
		}
		causes, remedies = append(causes, f.Endpoint+": "+f.Cause), appendNew(remedies, who+f.Remedy)
	}
	slices.Sort(causes)
	// The remedies come first, because the acceptor shortens a long detail.
	return fault.New(fault.Unreachable, "the inviter cannot reach the acceptor; %s (%s)", strings.Join(remedies, "; "), strings.Join(causes, "; "))
}
