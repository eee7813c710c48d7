package exchange

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/jepsen/workload"
)

// insistTimeout limits the attempts of a call that must succeed.
const insistTimeout = 3 * time.Minute

// side is a cluster with an organization and its end of the connector.
type side struct {
	*workload.Cluster
	name string
	// sends is the type of the objects that this side sends.
	sends string
	// admin is the token of the organization's owner, and member the token of a member of the incoming scope.
	admin, member            string
	adminID, memberID        urn.ID
	org, connector, outgoing urn.ID
	// operating is held while this side keeps the connector suspended.
	operating sync.Mutex
}

// Connect creates an organization in each cluster, and an active connector between them.
func Connect(ctx context.Context, clusters [2]*workload.Cluster) (*Workload, error) {
	w := new(Workload)
	for i, sends := range []string{"invoice", "order"} {
		w.sides[i] = &side{Cluster: clusters[i], name: nemesis.ClusterName(i), sends: sends}
		if err := w.sides[i].createOrg(ctx); err != nil {
			return nil, fmt.Errorf("exchange: create the organization at %s: %w", w.sides[i].name, err)
		}
	}
	if err := pair(ctx, w.sides[0], w.sides[1]); err != nil {
		return nil, fmt.Errorf("exchange: pair the clusters: %w", err)
	}
	for i, s := range w.sides {
		if err := s.open(ctx); err != nil {
			return nil, fmt.Errorf("exchange: open the connector at %s: %w", s.name, err)
		}
		recorder := history.NewRecorder[model.ExchangeInput, model.ExchangeOutput](s.sends)
		w.directions[i] = &direction{sender: s, receiver: w.sides[1-i], history: recorder, known: map[urn.ID]bool{}}
	}
	return w, nil
}

func (s *side) createOrg(ctx context.Context) (err error) {
	sealing := system.ConfigureInput{SealContent: new(true), KeyringCopied: true} // for purges
	if _, err := system.Configure.Call(ctx, s.onNode(0, s.Root), sealing); err != nil {
		return err
	}

	s.adminID, s.memberID = urn.Make(urn.PrefixUser, 1, 0, [8]byte{}), urn.Make(urn.PrefixUser, 2, 0, [8]byte{})
	if s.admin, err = s.User(ctx, s.adminID); err != nil {
		return err
	}
	if s.member, err = s.User(ctx, s.memberID); err != nil {
		return err
	}
	made, err := org.Create.Call(ctx, s.onNode(0, s.admin), org.CreateInput{Name: &s.name})
	if err != nil {
		return err
	}
	s.org = made.Org.ID
	_, err = org.AddMember.Call(ctx, s.onNode(0, s.admin), org.AddMemberInput{ID: s.org, UsrID: s.memberID, Role: model.Member})
	return err
}

// pair invites, accepts and approves.
func pair(ctx context.Context, a, b *side) error {
	var invited connector.Invitation
	terms := connector.TermsInput{Send: []string{a.sends}, Receive: []string{b.sends}, LeaseSeconds: uint64(Lease / time.Second)}
	terms.Files = new(true)

	err := a.insist(ctx, a.admin, func(ctx context.Context, r op.Runner) (err error) {
		invited, err = connector.Invite.Call(ctx, r, connector.InviteInput{OrgID: a.org, TermsInput: terms, AllowInternal: true})
		return err
	})
	if err != nil {
		return err
	}
	var accepted connector.Connector
	err = b.insist(ctx, b.admin, func(ctx context.Context, r op.Runner) (err error) {
		accepted, err = connector.Accept.Call(ctx, r, connector.AcceptInput{OrgID: b.org, Invitation: invited.Invitation, AllowInternal: true})
		return err
	})
	if err != nil {
		return err
	}
	a.connector, b.connector = invited.ID, accepted.ID
	for _, s := range []*side{a, b} {
		if _, err := connector.Approve.Call(ctx, s.onNode(0, s.admin), connector.ApproveInput{ID: s.connector, AgreementDigest: accepted.AgreementDigest}); err != nil {
			return err
		}
	}
	return nil
}

// open waits until the connector is active, and adds the members of its scopes.
func (s *side) open(ctx context.Context) error {
	var c connector.Connector
	err := s.insist(ctx, s.admin, func(ctx context.Context, r op.Runner) (err error) {
		if c, err = connector.Get.Call(ctx, r, connector.GetInput{ID: s.connector}); err == nil && c.State != connector.Active {
			return fmt.Errorf("the connector is %s", c.State)
		}
		return err
	})
	if err != nil {
		return err
	}
	s.outgoing = c.OutgoingScopeID
	for _, in := range []tenancy.AddInput{{ID: s.outgoing, PrincipalID: s.adminID, Role: model.Admin}, {ID: c.IncomingScopeID, PrincipalID: s.memberID}} {
		if _, err := tenancy.Add.Call(ctx, s.onNode(0, s.admin), in); err != nil {
			return err
		}
	}
	return nil
}

func (s *side) suspend(ctx context.Context, r op.Runner) error {
	_, err := connector.Suspend.Call(ctx, r, connector.Input{ID: s.connector})
	return err
}

func (s *side) resume(ctx context.Context, r op.Runner) error {
	_, err := connector.Resume.Call(ctx, r, connector.ResumeInput{ID: s.connector})
	if fault.Is(err, fault.ConnectorInactive) {
		return nil // an earlier attempt took effect, and the partner has suspended it too
	}
	return err
}

// onNode returns a runner for the node with the given number, modulo the number of nodes.
func (s *side) onNode(n int, token string) op.Runner {
	return s.Connect(s.Nodes[n%len(s.Nodes)], token)
}

// insist repeats a call on one node after the other, until it succeeds or is rejected.
func (s *side) insist(ctx context.Context, token string, call func(context.Context, op.Runner) error) error {
	ctx, cancel := context.WithTimeout(ctx, insistTimeout)
	defer cancel()
	for n := 0; ; n++ {
		if err := call(ctx, s.onNode(n, token)); err == nil || history.Classify(err) == history.Refused || !sleep.For(ctx, workload.Backoff) {
			return err
		}
	}
}
