package blob

import (
	"encoding/hex"
	"iter"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/deadline"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules/quota"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/tenancy/growth"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Transfer is an upload of a partner to an import. It belongs to the principal of the connector, so no caller finds it.
// Its last byte creates no file: the next item of the partner does, whose receipt then covers verified bytes.
type Transfer struct{ upload }

var (
	transfersByOrigin = state.IndexOn(transferSpace(0xE3F0, "transfer_origin"), func(u *upload) []any {
		return state.If(u.OriginID != "", string(u.Payer), u.OriginID)
	})
	transfersByParent = state.IndexOn(transferSpace(0xE3F1, "transfer_parent"), func(u *upload) []any {
		return state.If(u.OriginID != "", u.ParentID, u.ID)
	})
	startedTransfers = state.IndexOn(transferSpace(0xE3F2, "transfer_started"), func(u *upload) []any {
		return state.If(u.OriginID != "" && u.Offset > 0, string(u.Payer), u.ID)
	})
)

func transferSpace(id uint16, name string) key.Space {
	return key.Declare(key.Space{ID: id, Layer: "objects", Name: name, Volatile: true})
}

// FindTransfer returns the transfer of a partner's file to the principal of a connector, unless it has expired.
func FindTransfer(v state.View, now state.Time, principal, origin urn.ID) (*Transfer, bool) {
	u, ok := transfersByOrigin.Find(v, string(principal), origin)
	if !ok || now >= u.ExpiresAt {
		return nil, false
	}

	return &Transfer{*u}, true
}

// StartedTransfers returns the transfers to the principal of a connector that have bytes.
func StartedTransfers(v state.View, principal urn.ID) iter.Seq[*Transfer] {
	return func(yield func(*Transfer) bool) {
		startedTransfers.Under(v, string(principal))(func(u *upload) bool { return yield(&Transfer{*u}) })
	}
}

// NewTransfer carries the key of a transfer that is to begin.
type NewTransfer struct {
	Key    UploadKey `json:"key" doc:"its key"`
	Digest string    `json:"digest" op:"required,max=64" doc:"the digest of the SHA-256 of its bytes under that key"`
}

// PrepareTransfer draws the key for the bytes with a SHA-256. v must have the keyring.
func PrepareTransfer(v *op.View, org urn.ID, sha256 string) (t *NewTransfer, err error) {
	keyring := v.Sealer.(keys.Wrapping)
	secret := keyring.Random(32)

	t = &NewTransfer{Key: UploadKey{Ref: hex.EncodeToString(keyring.Random(16))}, Digest: keyedDigest(secret, sha256)}
	t.Key.Envelope, err = keyring.WrapIn(v, keys.Owner{OrgID: org}, keyBinding+t.Key.Ref, secret)

	return t, err
}

func keyedDigest(secret []byte, sha256 string) string {
	sum := canon.HMAC(secret, []byte("weir/transfer-digest\x00"+sha256))

	return hex.EncodeToString(sum[:16])
}

// Begin begins the transfer of a partner's file to an import, in place of an earlier one.
func (t *NewTransfer) Begin(tx *op.Tx, parent *objects.Header, origin urn.ID, size int64) error {
	CancelTransfer(tx, parent.OwnerID, origin)

	u := &upload{
		Upload: Upload{ID: tx.NewID(uploadPrefix), Length: size, ExpiresAt: tx.Time() + UploadLifetime},
		Actor:  parent.OwnerID, Principal: parent.OwnerID, Payer: parent.OwnerID,
		ParentID: parent.ID, Ref: t.Key.Ref, OriginID: origin, Digest: t.Digest,
	}
	uploads.Insert(tx.Tx, u)
	deadline.Set(tx, expiry, string(u.ID), u.ExpiresAt)

	return t.Key.storeFor(tx, keys.Owner{OrgID: parent.OrgID})
}

// Resume returns the end of the transfer as input for Bodies; false if it is for other bytes, or has lost its key.
func (t *Transfer) Resume(v *op.View, sha256 string) (end op.Stored, ok bool, err error) {
	if wrapped, ok := objects.WrappedKey(v.Now, t.Ref); !ok || !wrapped.IsInUse(v.Now) {
		return end, false, nil
	}

	secret, err := openKey(v, t.Ref)
	end = op.Stored{Offset: t.Offset, Hash: t.Hash, Key: secret}

	return end, err == nil && keyedDigest(secret[:], sha256) == t.Digest, err
}

// Account returns the account whose budget of bytes the transfer uses.
func (t *Transfer) Account(v state.View) growth.Account {
	return growth.Account{Owner: growth.Creator(v, state.OrZero(objects.Find(v, t.ParentID)).OrgID)}
}

// FitsImport reports whether an import can get a file of a size, beside bytes that its organization does not count yet.
func FitsImport(v state.View, now state.Time, parent urn.ID, size, uncounted int64) bool {
	return size <= system.LimitsOf(v).FileBytes && quota.CheckUpload(v, now, parent, size+uncounted) == nil
}

// maxStarted limits the transfers of a connector that have bytes, and no file yet.
const maxStarted = 256

// MayStart reports whether the quota has room for the transfer beside the started ones, which it does not count yet.
func (t *Transfer) MayStart(v state.View, now state.Time) bool {
	started := state.Take(StartedTransfers(v, t.Payer), maxStarted)

	var reserved int64
	for _, other := range started {
		state.Charge(v, state.RecordWork)
		reserved += other.Length
	}

	return len(started) < maxStarted && FitsImport(v, now, t.ParentID, t.Length, reserved)
}

// advance stores the progress. A transfer expires only without progress, since its speed depends on the partner.
func (t *Transfer) advance(tx *op.Tx, body *op.Stored) error {
	if body.Offset == 0 && !t.MayStart(tx, tx.Time()) { // another one has started since the node checked
		return op.NotFound()
	}

	t.ExpiresAt = tx.Time() + UploadLifetime
	uploads.Put(tx.Tx, &t.upload)
	deadline.Set(tx, expiry, string(t.ID), t.ExpiresAt)

	return addParts(tx, t.Ref, body, t.Account(tx).Owner)
}

// CancelTransfer cancels the transfer of a partner's file, if there is one.
func CancelTransfer(tx *op.Tx, principal, origin urn.ID) {
	if u, ok := transfersByOrigin.Find(tx, string(principal), origin); ok {
		u.cancelTransfer(tx)
	}
}

// HasTransfers reports whether an import has a transfer.
func HasTransfers(v state.View, parent urn.ID) bool {
	_, ok := state.First(transfersByParent.Under(v, parent))

	return ok
}

// CancelTransfers cancels the transfers to an import while hasRoom returns true, and reports whether none is left.
func CancelTransfers(tx *op.Tx, parent urn.ID, hasRoom func() bool) bool {
	for hasRoom() {
		u, ok := state.First(transfersByParent.Under(tx, parent))
		if !ok {
			return true
		}

		u.cancelTransfer(tx)
	}

	return false
}

// cancelTransfer destroys the key at once, and leaves the parts to the deadline.
func (u *upload) cancelTransfer(tx *op.Tx) {
	state.Charge(tx, state.RecordWork)
	objects.DestroyContentKey(tx, u.Ref)

	u.OriginID = ""
	u.ExpiresAt = tx.Time()
	uploads.Put(tx.Tx, u)
	deadline.Set(tx, expiry, string(u.ID), u.ExpiresAt)
}
