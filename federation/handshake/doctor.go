package handshake

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/federation/protocol"
)

// The checks of the doctor.
const (
	checkNode      = "node"
	checkEndpoint  = "own-endpoint"
	checkName      = "name"
	checkGuard     = "guard"
	checkPort      = "port"
	checkPin       = "pin"
	checkKey       = "own-key"
	checkProtocol  = "protocol"
	checkClock     = "clock"
	checkState     = "state"
	checkAgreement = "agreement"
	checkLease     = "lease"
	checkReceipt   = "receipt"
	checkBacklog   = "backlog"
	checkProblem   = "problem"
)

// checks has the order of the findings. Those from name to agreement are the steps of a heartbeat.
var checks = []string{
	checkNode, checkEndpoint, checkName, checkGuard, checkPort, checkPin, checkKey, checkProtocol, checkClock, checkState, checkAgreement,
	checkLease, checkReceipt, checkBacklog, checkProblem,
}

const (
	// notableSkew is the clock offset that the doctor reports. The header Date has whole seconds.
	notableSkew = 10 * time.Second
	// receiptTime is how long changes may wait without any receipt.
	receiptTime = time.Minute
)

// Examine implements connector.Network. It returns each failure, and one finding for each check that ran and never failed.
func (s *Service) Examine(ctx context.Context, c *connector.Connector) ([]connector.Finding, error) {
	ctx, cancel := context.WithTimeout(ctx, checkTime)
	defer cancel()
	all := examineStatus(c, s.config.Store.Now())
	for reply := range s.config.AskAll(ctx, Question{Connector: c.ID}) {
		all = append(all, reply.findings()...)
	}
	slices.SortStableFunc(all, func(a, b connector.Finding) int {
		return cmp.Or(cmp.Compare(a.Endpoint, b.Endpoint), cmp.Compare(a.Node, b.Node))
	})
	var findings []connector.Finding
	for _, check := range checks {
		ran, before := false, len(findings)
		for _, f := range all {
			ran = ran || f.Check == check
			if f.Check == check && !f.OK {
				findings = append(findings, f)
			}
		}
		if ran && len(findings) == before {
			findings = append(findings, connector.Finding{Check: check, OK: true})
		}
	}
	return findings, nil
}

// examination contains what a node needs to check a connector.
type examination struct {
	row       *connector.Row
	own       wire.Identity
	partner   target
	heartbeat wire.HeartbeatRequest
}

// examineHere checks the endpoints of both sides from this node.
func (s *Service) examineHere(ctx context.Context, id urn.ID) ([]connector.Finding, error) {
	var e examination
	if err := s.config.Store.Confirmed(ctx, func(v *op.View) error { return e.load(v, s.config.Keys, id) }); err != nil {
		return nil, err
	}
	own := target{protocol.Peer{Endpoints: e.own.Endpoints, Pins: e.own.TLSKeys, Own: e.partner.Own}, local}
	results := make([][]connector.Finding, len(own.Endpoints)+len(e.partner.Endpoints))
	var running sync.WaitGroup
	for i, endpoint := range own.Endpoints {
		running.Go(func() { results[i] = []connector.Finding{s.connect(ctx, own, endpoint)} })
	}
	for i, endpoint := range e.partner.Endpoints {
		running.Go(func() { results[len(own.Endpoints)+i] = s.examineEndpoint(ctx, &e, endpoint) })
	}
	running.Wait()
	return append(slices.Concat(results...),
		verdict(checkNode, true, "", "", ""),
		verdict(checkEndpoint, len(own.Endpoints) > 0, local, "no node of this cluster serves partners", "start the nodes with --federation-listen"),
	), nil
}

func (e *examination) load(v *op.View, keys connector.Keys, id urn.ID) (err error) {
	c, ok := connector.Find(v, id)
	if !ok {
		return op.NotFound()
	}
	own, flow := connector.OwnIdentity(v), connector.FlowOf(v, id)
	e.row, e.heartbeat = c, wire.HeartbeatRequest{Seen: flow.Log.Size, Received: flow.In.Last, Cosignatures: []string{}}
	e.partner = target{protocol.Peer{Link: c.Link, Pins: c.Partner.TLSKeys, AllowInternal: c.AllowInternal}, partner}
	if !c.Ended() || c.State == connector.Revoked && !c.End.Closed && !c.End.Purged.Remote {
		e.partner.Endpoints = c.Partner.Endpoints
	}
	if e.own, err = keys.Identity(v, own); err == nil {
		e.partner.Own, err = keys.Client(own, flow)
	}
	return err
}

// examineEndpoint sends a heartbeat to one endpoint of the partner. Its answer renews no lease.
func (s *Service) examineEndpoint(ctx context.Context, e *examination, endpoint string) (findings []connector.Finding) {
	var answer wire.HeartbeatAnswer
	var date time.Time
	conn, err := s.dial(ctx, e.partner, endpoint)
	if err == nil {
		defer conn.Close()
		ctx, cancel := context.WithTimeout(ctx, dialTime)
		defer cancel()
		date, err = conn.Call(ctx, wire.CallHeartbeat, e.heartbeat, &answer)
	}
	if err != nil {
		findings = append(findings, diagnoseCall(endpoint, err))
	}
	for _, step := range []string{checkName, checkGuard, checkPort, checkPin, checkKey, checkProtocol} {
		if err != nil && findings[0].Check == step {
			break
		}
		findings = append(findings, connector.Finding{Check: step, OK: true})
	}
	ahead := date.Sub(s.config.Store.Now())
	if !date.IsZero() {
		findings = append(findings, verdict(checkClock, ahead.Abs() <= notableSkew, partner,
			"the clock of the partner is "+offset(ahead)+" the clock of this cluster", "synchronize the clocks of both clusters with NTP"))
	}
	if err == nil {
		findings = append(findings, examineAnswer(e.row, &answer)...)
	}
	for i := range findings {
		findings[i].Endpoint = endpoint
	}
	return findings
}

func verdict(check string, ok bool, side, cause, remedy string) connector.Finding {
	if ok {
		return connector.Finding{Check: check, OK: true}
	}
	return connector.Finding{Check: check, Side: side, Cause: cause, Remedy: remedy}
}

// examineAnswer compares the partner's view of the connector with the own one.
func examineAnswer(c *connector.Row, a *wire.HeartbeatAnswer) []connector.Finding {
	const remedy = "run weir connector status on both sides to see which statement has not arrived, then weir connector retry"
	state := "in an unknown state"
	if slices.Contains([]string{connector.Pending, connector.Active, connector.Suspended, connector.Rejected}, a.State) {
		state = a.State
	}
	findings := []connector.Finding{verdict(checkState, a.State == c.State, partner, fmt.Sprintf("the connector is %s here, but %s at the partner", c.State, state), remedy)}
	if a.AgreementDigest != "" {
		same := a.AgreementDigest == cmp.Or(c.InForce, c.Offered, c.Proposed)
		findings = append(findings, verdict(checkAgreement, same, partner, "the partner has another version of the agreement", remedy))
	}
	return findings
}

// examineStatus returns the findings that need no network.
func examineStatus(c *connector.Connector, now time.Time) []connector.Finding {
	findings := examineState(c)
	if p := c.Problem; p != nil {
		findings = append(findings, verdict(checkProblem, false, local, fmt.Sprintf("nothing is sent since the refusal %s: %s", p.Code, p.Detail),
			"remove the cause with the partner, then run weir connector retry"))
	} else {
		findings = append(findings, verdict(checkProblem, c.LastError == "", partner, "the last request failed: "+c.LastError, "see the other findings; the request is repeated"))
	}
	if c.State != connector.Active || c.Sent == nil {
		return findings
	}
	status, waiting := c.Status.Status, time.Duration(c.BacklogAge)*time.Second
	since := now.Sub(time.UnixMicro(int64(c.Sent.ReceiptAt))).Round(time.Second)
	receipt := "changes wait, and the last receipt is " + since.String() + " old"
	if c.Sent.ReceiptAt == 0 {
		receipt = "changes wait, and the partner has never sent a receipt"
	}
	lease := fmt.Sprintf("the partner does not answer heartbeats; the imports are hidden in %d s", c.LeaseLeft)
	if status == connector.Hidden {
		lease = "the partner has not renewed the lease, so the imports are hidden"
	}
	const remedy = "see the other findings, and run weir connector doctor at the partner"
	return append(findings,
		verdict(checkLease, status != connector.Hidden && status != connector.Silent, partner, lease, remedy),
		verdict(checkReceipt, min(waiting, since) < receiptTime, partner, receipt, remedy),
		verdict(checkBacklog, waiting <= 5*time.Second, partner, fmt.Sprintf("%d changes wait, the oldest for %v", c.Backlog, waiting),
			"if the other checks pass, wait, or agree on higher limits with weir connector set-terms"),
	)
}

// examineState returns what each side must do before the connector is active.
func examineState(c *connector.Connector) []connector.Finding {
	const approve, resume = "compare the six words, and run weir connector approve", "run weir connector resume when the reason is gone"
	switch c.State {
	case connector.Invited:
		return []connector.Finding{verdict(checkState, false, partner, "the invitation has not been accepted", "run weir connector accept with the invitation file")}
	case connector.Pending:
		return []connector.Finding{
			verdict(checkState, c.Agreement.Approved.Local, local, "this side has not approved the agreement", approve),
			verdict(checkState, c.Agreement.Approved.Remote, partner, "no approval of the partner has arrived", approve),
		}
	case connector.Suspended:
		by := c.SuspendedBy
		return []connector.Finding{
			verdict(checkState, !by.Local, local, "this side has suspended the connector ("+by.Reason+")", resume),
			verdict(checkState, !by.Remote, partner, "the partner has suspended the connector ("+by.RemoteReason+")", resume),
		}
	case connector.Rejected, connector.Revoked:
		side := partner
		if c.Ended.Side == local {
			side = local
		}
		return []connector.Finding{verdict(checkState, false, side, "the connector is "+c.State+" ("+c.Ended.Reason+")", "pair again; this state is final")}
	}
	return []connector.Finding{verdict(checkState, true, "", "", "")}
}
