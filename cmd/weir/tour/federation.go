package tour

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"
	"time"

	"github.com/weir-store/weir/cmd/weir/reconcile"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/sleep"
)

// link is one side of the connector.
type link struct {
	// admin calls as the owner of the organization.
	admin     op.Runner
	orgID     urn.ID
	connector connector.Connector
	invoice   objects.Object
}

// leaseSeconds is the shortest lease.
const leaseSeconds = 10

var federationStory = []step{
	{"Two clusters start", "Acme and Beta each run three nodes. They share no key, administrator or log.", formBoth},
	{
		"Acme invites Beta",
		"Acme offers invoices, and Beta accepts the invitation file. The administrators compare six words by telephone,\nand both approve the same agreement.",
		pair,
	},
	{"An invoice crosses", "Alice shares it into the outgoing scope of the connector. Bob is a member of the incoming scope at Beta.", invoiceCrosses},
	{"The copy is read-only", "Not even the owner of Beta can change it.", copyIsReadOnly},
	{"The receipt is verified offline", "It is an entry of Beta's audit trail with a proof. Beta's public key is enough to verify it.", receiptVerifies},
	{"Acme's leader is killed", "The next leader continues to send, and the killed node comes back.", senderDies},
	{"Alice withdraws the invoice", "Unsharing it removes the copy at Beta. Alice then shares it again.", aliceWithdraws},
	{
		"The link is cut",
		"Acme's nodes are frozen. Beta cannot learn of withdrawals now, so it hides the copy when the lease of 10 s ends.",
		linkIsCut,
	},
	{"Acme revokes the connector", "Either side can end it alone. Beta destroys its copies and confirms that in a signed statement.", acmeRevokes},
	{"The two audit trails agree", "Each batch in one trail has its receipt in the other, without a gap.", trailsAgree},
}

// await calls a function until it reports success or fails.
func await(ctx context.Context, what string, done func() (bool, error)) error {
	tick := time.Tick(20 * time.Millisecond)
	for {
		if ok, err := done(); ok && err == nil {
			return nil
		} else if err != nil {
			return fmt.Errorf("wait for %s: %w", what, err)
		}
		if !sleep.Until(ctx, tick) {
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		}
	}
}

func formBoth(ctx context.Context, t *tour) error {
	if err := start(ctx, t.all()...); err != nil {
		return err
	}
	return errors.Join(t.found(ctx, "Acme", "Alice"), t.partner.found(ctx, "Beta", "Bob"))
}

// found creates an organization and its owner.
func (t *tour) found(ctx context.Context, name, owner string) error {
	u, err := t.createUser(ctx, owner)
	if err != nil {
		return err
	}
	t.admin = t.as(u.token)
	created, err := org.Create.Call(ctx, t.admin, org.CreateInput{Name: &name})
	if err != nil {
		return err
	}
	t.orgID = created.Org.ID
	t.report("%s owns %s on the cluster at %s", owner, name, t.nodes[0].URL)
	return nil
}

// awaitConnector reads the connector until it meets a condition.
func (t *tour) awaitConnector(ctx context.Context, what string, done func(*connector.Connector) bool) error {
	return await(ctx, what, func() (_ bool, err error) {
		t.connector, err = connector.Get.Call(ctx, t.admin, connector.GetInput{ID: t.connector.ID})
		return done(&t.connector), err
	})
}

func pair(ctx context.Context, t *tour) error {
	beta := t.partner
	terms := connector.TermsInput{Send: []string{"invoice"}, LeaseSeconds: leaseSeconds}
	invited, err := connector.Invite.Call(ctx, t.admin, connector.InviteInput{OrgID: t.orgID, TermsInput: terms, AllowInternal: true})
	if err != nil {
		return fmt.Errorf("invite: %w", err)
	}
	t.connector = invited.Connector
	if beta.connector, err = connector.Accept.Call(ctx, beta.admin, connector.AcceptInput{OrgID: beta.orgID, Invitation: invited.Invitation, AllowInternal: true}); err != nil {
		return fmt.Errorf("accept: %w", err)
	}
	if err := t.awaitConnector(ctx, "the acceptance", func(c *connector.Connector) bool { return c.Partner != nil }); err != nil {
		return err
	}
	for _, sides := range [][2]*tour{{t, beta}, {beta, t}} {
		own, other := sides[0], sides[1]
		seen := own.connector.Partner
		if seen.Words != other.connector.Words {
			return fmt.Errorf("%s has the words %q, but its partner sees %q", seen.Name, other.connector.Words, seen.Words)
		}
		t.report("both see the words of %s: %s", seen.Name, seen.Words)
		if _, err := connector.Approve.Call(ctx, own.admin, connector.ApproveInput{ID: own.connector.ID, AgreementDigest: own.connector.AgreementDigest}); err != nil {
			return fmt.Errorf("approve: %w", err)
		}
	}
	for _, side := range []*tour{t, beta} {
		if err := side.awaitConnector(ctx, "both approvals", func(c *connector.Connector) bool { return c.State == connector.Active }); err != nil {
			return err
		}
	}
	t.report("both approved the agreement %.12s…, and the connector is active", t.connector.AgreementDigest)
	return nil
}

// awaitCopy waits until Bob reads the newest version of the invoice, or no invoice.
func (t *tour) awaitCopy(ctx context.Context, visible bool) error {
	beta := t.partner
	return await(ctx, "the change at Beta", func() (bool, error) {
		page, err := objects.List.Call(ctx, beta.admin, objects.ListInput{Type: "invoice"})
		if err != nil || len(page.Items) == 0 {
			return !visible, err
		}
		beta.invoice, err = objects.Get.Call(ctx, beta.admin, objects.GetInput{ID: page.Items[0].ID})
		if fault.Is(err, fault.NotFound) {
			return !visible, nil
		}
		return visible && bytes.Equal(beta.invoice.Data, t.invoice.Data), err
	})
}

func (t *tour) share(ctx context.Context) error {
	began := time.Now()
	if _, err := tenancy.Project.Call(ctx, t.admin, tenancy.ProjectInput{ID: t.connector.OutgoingScopeID, ObjectID: t.invoice.ID, Level: op.Read.String()}); err != nil {
		return err
	}
	if err := t.awaitCopy(ctx, true); err != nil {
		return err
	}
	t.report("Bob reads %s, %s after Alice shared it", t.partner.invoice.Data, seconds(time.Since(began)))
	return nil
}

func invoiceCrosses(ctx context.Context, t *tour) (err error) {
	if t.invoice, err = objects.Create.Call(ctx, t.admin, objects.CreateInput{Type: "invoice", Data: op.JSON(`{"total":1.10}`)}); err != nil {
		return err
	}
	t.report("Alice created %s", t.invoice.ID)
	return t.share(ctx)
}

func copyIsReadOnly(ctx context.Context, t *tour) error {
	_, err := objects.Update.Call(ctx, t.partner.admin, objects.UpdateInput{ID: t.partner.invoice.ID, Data: op.JSON(`{"total":0}`)})
	if err := expectStatus(err, 403); err != nil {
		return fmt.Errorf("bob writes: %w", err)
	}
	t.report("Bob writes: 403, %v", err)
	return nil
}

func receiptVerifies(ctx context.Context, t *tour) error {
	if err := t.awaitConnector(ctx, "the receipt", func(c *connector.Connector) bool { return c.Sent != nil && c.Sent.ReceiptAt != 0 }); err != nil {
		return err
	}
	c := &t.connector
	s, err := exchange.GetReceipt.Call(ctx, t.admin, exchange.ReceiptInput{ID: c.ID, Epoch: c.Sent.Epoch, Number: 1})
	if err != nil {
		return err
	}
	var receipt wire.Receipt
	v, f := s.Open(c.Partner.LogKey, wire.ActionReceipt, c.Link, &receipt)
	if f != nil {
		return f
	}
	t.report("entry %d of Beta's trail confirms item %d of epoch %d", v.Sequence, receipt.First, receipt.Epoch)
	s.Body += " "
	if _, f = s.Verify(c.Partner.LogKey); f == nil {
		return errors.New("a changed receipt passed the verification")
	}
	t.report("after adding one character, it fails: %s", f.Detail)
	return nil
}

func senderDies(ctx context.Context, t *tour) error {
	leader, err := t.leader(ctx)
	if err != nil {
		return err
	}
	began := time.Now()
	if err := leader.Kill(); err != nil {
		return err
	}
	t.report("%s was killed", leader.Name)
	if t.invoice, err = objects.Update.Call(ctx, t.admin, objects.UpdateInput{ID: t.invoice.ID, Data: op.JSON(`{"total":2.20}`)}); err != nil {
		return fmt.Errorf("alice writes: %w", err)
	}
	if err := t.awaitCopy(ctx, true); err != nil {
		return err
	}
	t.report("Bob reads the next version, %s, %s after the kill", t.partner.invoice.Data, seconds(time.Since(began)))
	return start(ctx, leader)
}

func aliceWithdraws(ctx context.Context, t *tour) error {
	began := time.Now()
	if _, err := tenancy.Unproject.Call(ctx, t.admin, tenancy.UnprojectInput{ID: t.connector.OutgoingScopeID, ObjectID: t.invoice.ID}); err != nil {
		return err
	}
	if err := t.awaitCopy(ctx, false); err != nil {
		return err
	}
	t.report("Bob no longer sees it, after %s", seconds(time.Since(began)))
	return t.share(ctx)
}

func linkIsCut(ctx context.Context, t *tour) error {
	signal := func(s syscall.Signal) (err error) {
		for _, n := range t.nodes {
			err = errors.Join(err, n.Signal(s))
		}
		return err
	}
	began := time.Now()
	if err := errors.Join(signal(syscall.SIGSTOP), t.awaitCopy(ctx, false), signal(syscall.SIGCONT)); err != nil {
		return err
	}
	t.report("the copy is hidden %s after the cut", seconds(time.Since(began)))
	began = time.Now()
	if err := t.awaitCopy(ctx, true); err != nil {
		return err
	}
	t.report("Acme runs again, and Bob reads the copy after %s", seconds(time.Since(began)))
	return nil
}

func acmeRevokes(ctx context.Context, t *tour) error {
	if _, err := connector.Revoke.Call(ctx, t.admin, connector.Input{ID: t.connector.ID}); err != nil {
		return err
	}
	if err := t.awaitConnector(ctx, "the purge", func(c *connector.Connector) bool { return c.Purged != nil && c.Purged.Remote }); err != nil {
		return err
	}
	t.report("the connector is %s, and the purge is %s", t.connector.State, t.connector.Purge)
	_, err := objects.Get.Call(ctx, t.partner.admin, objects.GetInput{ID: t.partner.invoice.ID})
	if err := expectStatus(err, 404); err != nil {
		return fmt.Errorf("bob reads: %w", err)
	}
	t.report("Bob gets 404")
	return nil
}

func trailsAgree(ctx context.Context, t *tour) error {
	var sources [2]reconcile.Source
	for i, side := range []*tour{t.partner, t} {
		root := side.as(side.root)
		var export bytes.Buffer
		if err := archive.Export(ctx, root, 1, 0, &export, nil); err != nil {
			return err
		}
		sources[i] = reconcile.Source{Flag: side.nodes[0].Name, Open: func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(export.Bytes())), nil }}
	}
	sources[0].Key = t.connector.Partner.LogKey
	r, err := reconcile.Join(t.connector.Link, sources[1], sources[0])
	if err != nil {
		return err
	}
	if !r.Valid || r.Sent.Batches == 0 {
		return fmt.Errorf("the trails have %d confirmed batches, and the findings %v", r.Sent.Batches, r.Findings)
	}
	t.report("%d batches, %d statements and %d checkpoints match", r.Sent.Batches, r.Statements, r.Roots)
	return nil
}
