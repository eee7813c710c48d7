package handshake

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/federation/protocol"
	"github.com/weir-store/weir/internal/sleep"
)

// pairTime limits the calls of the inviter, within the time limit of a request.
const pairTime = 20 * time.Second

// catchUpTime is the time that the nodes of the inviter get to learn of a new invitation.
const catchUpTime = 500 * time.Millisecond

// errNotInvited is the result if each endpoint refuses the key of the invitation.
var errNotInvited = errors.New("handshake: no endpoint has the invitation")

// Pair implements connector.Network.
func (s *Service) Pair(ctx context.Context, p *connector.Pairing) (wire.PairAnswer, error) {
	ctx, cancel := context.WithTimeout(ctx, pairTime)
	defer cancel()

	answer, err := s.pairAtAny(ctx, p)
	if errors.Is(err, errNotInvited) && sleep.For(ctx, catchUpTime) {
		answer, err = s.pairAtAny(ctx, p)
	}

	if errors.Is(err, errNotInvited) {
		err = fault.New(fault.InvitationUsed, "the partner has no such open invitation: "+
			"it was used, was withdrawn or has expired; ask the partner for a new one").With("side", partner)
	}

	return answer, err
}

// pairAtAny calls each endpoint that it reaches, until one decides.
func (s *Service) pairAtAny(ctx context.Context, p *connector.Pairing) (wire.PairAnswer, error) {
	i := p.Offer.Identity
	t := target{protocol.Peer{Link: p.Offer.Draft.Link, Endpoints: i.Endpoints, Pins: i.TLSKeys, Own: p.Key, AllowInternal: p.AllowInternal}, partner}
	findings := s.reach(ctx, t)
	endpoints, refused := reached(findings), 0
	failed := slices.DeleteFunc(findings, func(f connector.Finding) bool { return f.OK })
	for _, endpoint := range endpoints {
		answer, err := s.pairAt(ctx, t, endpoint, p)
		if err == nil {
			return answer, nil
		}
		if problem, ok := errors.AsType[*protocol.Problem](err); ok {
			if f := refusal(problem); f != nil {
				return answer, f
			}
		}
		f := diagnoseCall(endpoint, err)
		failed = append(failed, f)
		if f.Check == checkKey { // a node that is behind does not know the invitation yet
			refused++
		}
	}

	if refused > 0 && refused == len(endpoints) {
		return wire.PairAnswer{}, errNotInvited
	}

	if len(failed) == 0 {
		return wire.PairAnswer{}, fault.New(fault.InvitationDamaged, "the invitation has no endpoint; ask the partner to set --federation-listen and to invite again").With("side", partner)
	}
	return wire.PairAnswer{}, unreachable("this cluster cannot pair at any endpoint of the partner", failed)
}

// pairAt sends the request over a new connection, because the proof is valid only for that one.
func (s *Service) pairAt(ctx context.Context, t target, endpoint string, p *connector.Pairing) (answer wire.PairAnswer, err error) {
	conn, err := s.dial(ctx, t, endpoint)
	if err != nil {
		return answer, err
	}
	defer conn.Close()
	exporter, err := conn.Exporter()
	if err != nil {
		return answer, err
	}
	_, err = conn.Call(ctx, wire.CallPair, wire.PairRequest{
		Identity: p.Identity, Agreement: p.Agreement, Time: p.Time,
		Proof: wire.PairingProof(p.Offer.Secret, t.Link, exporter, p.Agreement, conn.Pin, wire.Pin(p.Key)),
	}, &answer)
	return answer, err
}

// refusal returns the fault for a final answer of the inviter, or nil if another endpoint may answer differently.
func refusal(p *protocol.Problem) *fault.Fault {
	side := partner
	switch p.Code {
	case fault.InvitationUsed, fault.InvitationExpired, fault.TermsRefused, fault.ProofInvalid:
	case fault.ClockSkew, fault.StatementInvalid:
		side = local
	case fault.Unreachable:
		if !strings.Contains(p.Detail, inviterRemedy) {
			side = local
		}
	case fault.UnsupportedProtocol:
		return fault.New(p.Code, "the partner does not speak version %d of the protocol (%s); the side with the older release must upgrade", wire.Protocol, p.Detail).With("side", partner)
	default:
		return nil
	}
	return fault.New(p.Code, "the partner refused the pairing: %s", p.Detail).With("side", side)
}

const unknownRemedy = "ask the partner whether its cluster still has the connector; after a restore from before the pairing, pair again"

// diagnoseCall explains the failure of a request to the partner.
func diagnoseCall(endpoint string, err error) connector.Finding {
	p, answered := errors.AsType[*protocol.Problem](err)
	if !answered && !errors.Is(err, protocol.ErrAnswer) {
		return diagnose(partner, endpoint, err)
	}
	f := connector.Finding{Check: checkProtocol, Endpoint: endpoint, Side: partner, Cause: err.Error(), Remedy: "upgrade the cluster that has the older release"}
	if !answered {
		return f
	}
	f.Cause = "the partner answered " + p.Error()
	switch {
	case p.Code == fault.UnknownLink:
		f.Check, f.Remedy = checkKey, unknownRemedy
	case p.Code == fault.Revoked:
		f.Check, f.Remedy = checkState, "pair again; a revocation is final"
	case p.Code == fault.Paused:
		f.Check, f.Remedy = checkState, "run weir cluster resume; after a restore, also wait until the new log key is accepted, or run weir connector repin"
	case p.Status >= http.StatusInternalServerError, p.Status == http.StatusTooManyRequests:
		f.Check, f.Remedy = checkState, "check the cluster with weir cluster status, and try again"
	case p.Status == http.StatusConflict:
		f.Check, f.Remedy = checkState, "run weir connector status and weir connector doctor there"
	}
	return f
}
