package partner_test

import (
	"errors"
	"net"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/partner"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func listen(t *testing.T, name string, extensions ...string) *partner.Partner {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	p := partner.Listen(name, listener, extensions...)
	t.Cleanup(func() { check(t, p.Close()) })
	return p
}

// pair returns two active partners; the first sends invoices.
func pair(t *testing.T) (a, b *partner.Partner) {
	t.Helper()
	a, b = listen(t, "Acme <&> \u2028"), listen(t, "Beta AG")
	check(t, b.Accept(t.Context(), a.Invite(partner.Terms{InviterSends: partner.Sends("invoice"), AcceptorSends: partner.Sends(), LeaseSeconds: 60}), nil))
	check(t, a.Approve(t.Context()))
	check(t, b.Approve(t.Context()))
	return a, b
}

func invoice(id string) partner.Item { return partner.Object(id, "invoice", 1, `{"total":1.10}`) }

func TestLifeOfAConnector(t *testing.T) {
	a, b := pair(t)
	ctx, id := t.Context(), partner.NewID()
	backup := a.Backup()
	receipt, err := a.Send(ctx, invoice(id), partner.Object(partner.NewID(), "secret", 1, `{}`))
	check(t, err)
	if len(receipt.Exceptions) != 1 || receipt.Exceptions[0].Code != "type-not-allowed" {
		t.Errorf("receipt: %+v", receipt)
	}
	check(t, a.RotateKey(ctx))
	_, err = b.Heartbeat(ctx)
	check(t, err)
	if s := b.Status(); !s.Readable || s.Copies[id].Content.Data != `{"total":1.10}` || a.Status().Cosigned == 0 {
		t.Errorf("receiver: %+v\nsender: %+v", s, a.Status())
	}

	a.Restore(backup)
	check(t, a.Flush(ctx))
	if s := b.Status(); s.State != "suspended" || s.Remote.LogKey != a.Status().Identity.LogKey {
		t.Errorf("after the succession: %+v", s)
	}
	check(t, a.Declare(ctx, "resume", partner.Control{Reason: "operator"}))
	held, err := a.Compare(ctx)
	if err != nil || len(held) != 1 || held[0].ObjectID != id {
		t.Errorf("compare: %v, %v", held, err)
	}

	check(t, a.Declare(ctx, "revoke", partner.Control{Reason: "operator"}))
	check(t, b.Flush(ctx))
	handled := a.Status().Handled
	if last := handled[len(handled)-1]; last.Action != "connector_purge" || last.Body != `{"objects":1}` || len(b.Status().Copies) != 0 {
		t.Errorf("last statement: %+v", last)
	}
	_, err = b.Heartbeat(ctx)
	if e, ok := errors.AsType[*partner.Error](err); !ok || e.Code != "revoked" {
		t.Errorf("heartbeat after the end: %v", err)
	}
}

func TestExtensionsNeedBothSides(t *testing.T) {
	for name, row := range map[string]struct {
		extensions  []string
		files       int
		file, purge string
	}{
		"with extensions":    {partner.Extensions(), 1, "", "purged"},
		"without extensions": {nil, 0, "type-not-allowed", ""},
	} {
		a := listen(t, "Acme", partner.Extensions()...)
		b := listen(t, "Beta AG", row.extensions...)
		terms := partner.Terms{InviterSends: partner.Sends("invoice"), AcceptorSends: partner.Sends(), LeaseSeconds: 60}
		terms.Files = true
		check(t, b.Accept(t.Context(), a.Invite(terms), nil))
		check(t, a.Approve(t.Context()))
		check(t, b.Approve(t.Context()))

		id := partner.NewID()
		scan := strings.Repeat("scan", partner.MaxChunk/2)
		_, err := a.Send(t.Context(), invoice(id))
		check(t, err)

		e, err := a.SendFile(t.Context(), partner.File(partner.NewID(), id, 1, partner.Describe("scan", scan)), scan)
		if files := b.Status().FilesOf(id); err != nil || e.Code != row.file || len(files) != row.files {
			t.Errorf("%s: the file got %+v, %v, and the receiver has %d; want %+v", name, e, err, len(files), row)
		}

		e, err = a.SendOne(t.Context(), partner.Purge(id))
		if left := len(b.Status().Copies); err != nil || e.Code != row.purge || left != 0 {
			t.Errorf("%s: the purge got %+v, %v, and left %d copies; want %q and none", name, e, err, left, row.purge)
		}
	}
}

func TestDetectsMisbehavior(t *testing.T) {
	for want, misbehave := range map[string]func(partner.Misbehavior){
		"different roots":   partner.Misbehavior.Fork,
		"no verifiable":     partner.Misbehavior.ForeignLogKey,
		"does not continue": func(m partner.Misbehavior) { m.Grow(1); m.Set(partner.Faults{Answer: partner.WithoutProof}) },
	} {
		a, b := pair(t)
		misbehave(a.Misbehave())
		if _, err := b.Heartbeat(t.Context()); err == nil || !strings.Contains(err.Error(), want) || b.Status().Readable {
			t.Errorf("got %v, want an error with %q and no lease", err, want)
		}
	}
}
