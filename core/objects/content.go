package objects

import (
	"cmp"
	"errors"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The values of Body.Alg.
const (
	algPlain  = "plain"
	algSealed = "aes-256-gcm"
)

var (
	// errNoKeyring means that a view lacks the keyring or the store of cold versions, for example on a stopped node.
	errNoKeyring = errors.New("objects: sealed content cannot be read here")
	errDamaged   = errors.New("objects: the content key does not open a version")
)

// Sealed reports whether the content of the version is encrypted. Commands cannot read such content.
func (x *Version) Sealed() bool { return x.Body.Alg != algPlain }

// OpenUnmasked returns the whole content of the version, and the salt of its commitment. The fault is erased if its key was destroyed.
func (x *Version) OpenUnmasked(v *op.View) (data op.JSON, salt [32]byte, err error) {
	data, salt, err = x.open(v)
	op.MayParse(v, data)

	return data, salt, err
}

func (x *Version) open(v *op.View) (data op.JSON, salt [32]byte, err error) {
	if !x.Sealed() {
		return x.Body.Bytes, x.Body.Salt, nil
	}

	x = x.withContent(v.Now)
	k, err := openKey(v, cmp.Or(x.Body.KeyRef, string(x.ObjectID)))
	if err != nil {
		return nil, salt, err
	}

	if x.isWithdrawn(v.Now) {
		return nil, salt, cmp.Or(CheckErased(v.Now, x.ObjectID), error(fault.New(fault.Erased, "%s", erased)))
	}

	return x.unmaskedWith(v, k)
}

func (x *Version) unmaskedWith(v *op.View, k *ContentKey) (data op.JSON, salt [32]byte, err error) {
	sealed, err := x.fetch(v)
	if err != nil {
		return nil, salt, err
	}
	plain, ok := k.open(sealed, nil)
	if !ok || len(plain) < saltSize {
		return nil, salt, cmp.Or(CheckErased(v.Now, x.ObjectID), errDamaged)
	}
	return plain[saltSize:], [32]byte(plain), nil
}

// Intact reports whether the content matches the commitment. Sealed content passes if its key is not available, or if it is in the cold tier.
func (x *Version) Intact(v *op.View) bool {
	data, salt, err := x.OpenUnmasked(withoutColdStore(v))
	if err != nil {
		return !errors.Is(err, errDamaged)
	}
	return canon.Commit(salt, data) == x.Commitment
}

// Unmasked is OpenUnmasked for code that skips content which is gone. A failure that may pass ends the read as a failure of the engine
// does, so that no list and no cache takes the content for absent; see IsPostponed.
func (x *Version) Unmasked(v *op.View) (data op.JSON, salt [32]byte, ok bool) {
	data, salt, err := x.OpenUnmasked(v)
	return data, salt, available(err)
}

// available reports whether err is nil, after endIfTemporary.
func available(err error) bool {
	if err != nil {
		endIfTemporary(err)
	}
	return err == nil
}

// endIfTemporary ends the read by a panic if a later attempt to open content may succeed.
func endIfTemporary(err error) {
	if !errors.Is(err, errNoKeyring) && !errors.Is(err, errDamaged) && !fault.Is(err, fault.Erased) && !keys.IsLost(err) {
		panic(&state.EngineError{Err: postponedError{err}})
	}
}

type postponedError struct{ error }

func (e postponedError) Unwrap() error { return e.error }

// IsPostponed reports whether a read has ended because content was not available at that moment. The error wraps the cause.
func IsPostponed(err error) bool {
	_, ok := errors.AsType[postponedError](err)
	return ok
}

// withoutColdStore returns a copy of v in which versions of the cold tier have no content.
func withoutColdStore(v *op.View) *op.View {
	local := *v
	local.Services = nil
	return &local
}

// whyAbsent returns the error for a read of this version alone, if its visible content is nil. Imports and stopped nodes answer without content.
func (x *Version) whyAbsent(v *op.View, visible op.JSON) error {
	switch {
	case visible != nil:
		return nil
	case x.isWithdrawn(v.Now):
		return cmp.Or(CheckErased(v.Now, x.ObjectID), error(withdrawnVersion(x)))
	case x.Origin == OriginImport || v.Sealer == nil:
		return CheckErased(v.Now, x.ObjectID)
	}
	_, _, err := x.OpenUnmasked(v)
	return err
}

// ShownReason returns the reason of the version; empty if it was erased.
func (x *Version) ShownReason(v *op.View) string {
	return openReason(v, x.ObjectID, x.Reason, x.SealedReason)
}

func openReason(v *op.View, object urn.ID, plain string, sealed []byte) string {
	if len(sealed) == 0 {
		return plain
	}
	k, err := openKey(v, string(object))
	if !available(err) {
		return ""
	}
	reason, _ := k.open(sealed, forReason)
	return string(reason)
}
