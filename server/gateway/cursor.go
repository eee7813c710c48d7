package gateway

import (
	"cmp"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"fmt"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// A cursor on the wire is base64url(encrypted position in the list ‖ MAC). The MAC binds
// the principal, the operation and the filters, so that a cursor only works for the list
// it came from. The position is encrypted because it may be the ID of an object that the
// caller may not see. Both keys belong to the cluster: any node accepts the cursor.
const (
	cursorMACLabel        = "weir/cursor"
	cursorEncryptionLabel = "weir/cursor/hiding"
	cursorMACSize         = 16
)

// cursorSealer protects the cursors of one list or feed. It implements stream.Cursors.
type cursorSealer struct {
	keys  Keys
	query *query
}

func (r *queryRunner) cursors(q *query) cursorSealer { return cursorSealer{keys: r.keys, query: q} }

// decode parses the input of a query, and opens its cursor if it has one.
func (r *queryRunner) decode(s *openState, q *query) error {
	input, f := q.call.ParseInput()
	if f != nil {
		return f
	}
	q.input = input
	if cursor, ok := input.Get("cursor"); ok && cursor.Kind == canon.String && q.operation.Paged {
		if cursor.Text, f = r.cursors(q).Open(s.view, cursor.Text); f != nil {
			return f
		}
		input = input.With("cursor", cursor)
	}
	if q.in, f = op.Decode(q.operation, input, r.catalog.Exists(s.view)); f != nil {
		return f
	}
	return nil
}

// sealCursor returns the output with its cursor sealed, if it is a page.
func (r *queryRunner) sealCursor(s *openState, q *query, out any) (any, error) {
	page, ok := out.(interface {
		Signed(sign func(op.Cursor) op.Cursor) any
	})
	if !ok {
		return out, nil
	}
	var failed error
	sealed := page.Signed(func(position op.Cursor) (cursor op.Cursor) {
		cursor, failed = r.cursors(q).Seal(s.view, string(position))
		return cursor
	})
	return sealed, failed
}

// filtersOf returns the members of an input that select what the list has.
func filtersOf(o *op.Operation, v canon.Value) canon.Value {
	filters := canon.Value{Kind: canon.Object}
	for _, m := range v.Members {
		f, known := o.Input.Field(m.Name)
		if m.Name != "cursor" && m.Name != "limit" && (!known || !f.PerPage) {
			filters.Members = append(filters.Members, m)
		}
	}
	return filters
}

func (c cursorSealer) Seal(v state.View, position string) (op.Cursor, error) {
	mac, err := c.mac(position)
	if err != nil {
		return "", err
	}
	text := []byte(position)
	err = c.encrypt(v, text, mac)
	return op.Cursor(base64.RawURLEncoding.EncodeToString(append(text, mac...))), err
}

func (c cursorSealer) Open(v state.View, sealed string) (position string, f *fault.Fault) {
	invalid := op.ForeignCursor()
	b, err := base64.RawURLEncoding.DecodeString(sealed)
	if err != nil || len(b) <= cursorMACSize {
		return "", invalid
	}
	text, given := b[:len(b)-cursorMACSize], b[len(b)-cursorMACSize:]
	if err := c.encrypt(v, text, given); err != nil {
		return "", fault.InternalOf(err)
	}
	mac, err := c.mac(string(text))
	if err != nil || !hmac.Equal(mac, given) {
		return "", invalid
	}
	return string(text), nil
}

// encrypt encrypts the position in a list, or decrypts it: the MAC of the plain text is
// the initialization vector, as in RFC 5297.
func (c cursorSealer) encrypt(v state.View, text, mac []byte) (err error) {
	defer state.Guard(&err)
	if !feature.EncryptedCursors.Enabled(v) {
		return nil
	}
	k, err := c.keys.Derive(cursorEncryptionLabel)
	if err != nil {
		return fmt.Errorf("gateway: derive the encryption key of cursors: %w", err)
	}
	block, err := aes.NewCipher(k)
	if err != nil {
		return fmt.Errorf("gateway: encrypt a cursor: %w", err)
	}
	cipher.NewCTR(block, mac).XORKeyStream(text, text)
	return nil
}

func (c cursorSealer) mac(position string) ([]byte, error) {
	k, err := c.keys.Derive(cursorMACLabel)
	if err != nil {
		return nil, fmt.Errorf("gateway: derive the MAC key of cursors: %w", err)
	}
	q, h := c.query, hmac.New(sha256.New, k)
	parts := [][]byte{[]byte(q.caller.ID), []byte(q.operation.Name), filtersOf(q.operation, q.input).Append(nil), []byte(position)}
	if org := cmp.Or(q.caller.OrgID, q.call.Trace.OrgID); org != "" {
		parts = append(parts, []byte(org))
	}
	if branch := op.BranchOf(&q.caller, &q.call.Trace); branch != "" {
		parts = append(parts, []byte(branch))
	}
	for _, part := range parts {
		var n [4]byte
		n[0], n[1], n[2], n[3] = byte(len(part)>>24), byte(len(part)>>16), byte(len(part)>>8), byte(len(part))
		h.Write(n[:])
		h.Write(part)
	}
	return h.Sum(nil)[:cursorMACSize], nil
}
