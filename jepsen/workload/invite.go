package workload

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync/atomic"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/invitation"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/jepsen/history"
	"github.com/weir-store/weir/jepsen/model"
)

// invitationLoad lets two users and the senders of an invitation decide about it concurrently.
type invitationLoad struct {
	oneWinner
	founder  urn.ID
	invitees []urn.ID
	sent     atomic.Uint64
}

// letter is an invitation with its token.
type letter struct {
	invitation.CreateOutput
	identifier string
}

func (w *invitationLoad) prepare(ctx context.Context, c *Cluster) error {
	if err := w.oneWinner.prepare(ctx, c); err != nil {
		return err
	}
	users, err := c.users(ctx, 3)
	if err != nil {
		return err
	}
	w.founder, w.invitees = users[0], users[1:]
	return nil
}

func (w *invitationLoad) begin(ctx context.Context, r *rand.Rand, _ int) (*letter, error) {
	made, err := org.Create.Call(ctx, w.app.as(r, w.founder), org.CreateInput{})
	if err != nil {
		return nil, err
	}
	l := &letter{identifier: fmt.Sprintf("guest-%d@example.com", w.sent.Add(1))}
	l.CreateOutput, err = invitation.Create.Call(ctx, w.app.as(r, w.founder), invitation.CreateInput{
		ID: made.Org.ID, Identifier: l.identifier, Role: tenancy.Member, ExpiresAt: state.Time(time.Now().Add(24 * time.Hour).UnixMicro()),
	})
	return l, err
}

func (w *invitationLoad) turn(ctx context.Context, r *rand.Rand, client int, l *letter) history.Outcome {
	thing, who := l.ID, w.invitees[r.IntN(len(w.invitees))]
	switch n := r.IntN(10); {
	case n < 4:
		return w.do(ctx, client, thing, model.Accept, who, func(ctx context.Context) (string, error) {
			_, err := invitation.Accept.Call(ctx, w.app.as(r, who), invitation.AcceptInput{ID: thing, Text: &l.identifier})
			return "", err
		})
	case n < 5:
		return w.do(ctx, client, thing, model.Decline, "", func(ctx context.Context) (string, error) {
			_, err := invitation.Decline.Call(ctx, w.app.anonymous(r), invitation.DeclineInput{ID: thing, Token: &l.Token})
			return "", err
		})
	case n < 7:
		return w.do(ctx, client, thing, model.Revoke, "", func(ctx context.Context) (string, error) {
			_, err := invitation.Revoke.Call(ctx, w.app.as(r, w.founder), invitation.Input{ID: thing})
			return "", err
		})
	default:
		return w.do(ctx, client, thing, model.Look, "", func(ctx context.Context) (string, error) {
			got, err := invitation.Get.Call(ctx, w.app.asHost(r), invitation.Input{ID: thing})
			if got.InvitedUserID != nil {
				return model.AcceptedBy(string(*got.InvitedUserID)), err
			}
			return got.Status, err
		})
	}
}

// Judge implements Workload.
func (w *invitationLoad) Judge(_ context.Context, end *End) (Result, error) {
	return Judge(w.name, end, model.Invitation(), w.History.Operations())
}
