package gateway

import (
	"crypto/cipher"
	"encoding/base64"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// linkFor is the label of the key for links. A token is base64url of salt ‖ AES-256-GCM of a blob.Permit, bound to operation, parent and
// key. It is encrypted, because the bearer need not learn the principal.
const linkFor = "weir/file-link/1"

// linkCipher uses an epoch key. With the permanent secret, a leaked keyring could make links for any principal even after a rotation.
func (s sealer) linkCipher(epoch keys.Epoch, salt []byte) (cipher.AEAD, error) {
	key, ok := s.keys.EpochKey(epoch.Number)
	if !ok {
		return nil, fault.New(fault.DependencyUnavailable, "this node does not have the current key of the keyring yet; try again shortly").With("retry_after", int64(1))
	}
	return aeadFor(linkFor+string(key), salt)
}

func linkBinding(operation string, parent urn.ID, key string) []byte {
	return appendPart(appendPart(appendPart(nil, operation), string(parent)), key)
}

// Sign implements blob.Links.
func (s sealer) Sign(p blob.Permit, epoch keys.Epoch, operation string, parent urn.ID, key string) (string, error) {
	salt := s.Random(saltSize)
	aead, err := s.linkCipher(epoch, salt)
	if err != nil {
		return "", err
	}
	plain, err := state.Marshal(&p)
	if err != nil {
		return "", err
	}
	return base64.RawURLEncoding.EncodeToString(aead.Seal(salt, make([]byte, aead.NonceSize()), plain, linkBinding(operation, parent, key))), nil
}

// openLink decrypts a token, or returns nil if it is not valid. Other nodes may have activated the next epoch already.
func (g *Gateway) openLink(sealed, binding []byte) (plain []byte, err error) {
	var current, next keys.Epoch
	if err := g.Look(func(v state.View) error {
		epochs := keys.Load(v)
		current, next = epochs.Current, epochs.Next
		return nil
	}); err != nil {
		return nil, err
	}
	open := func(epoch keys.Epoch) error {
		aead, err := g.sealer.linkCipher(epoch, sealed[:saltSize])
		if err == nil {
			plain, _ = aead.Open(nil, make([]byte, aead.NonceSize()), sealed[saltSize:], binding) // nil after an error
		}
		return err
	}
	if open(next) == nil && plain != nil {
		return plain, nil
	}
	err = open(current)
	return plain, err
}

// useLink makes a call one of the principal that created its link, and returns the limit of an upload. The later stages check the
// credential and the rights of that principal.
func (g *Gateway) useLink(call *op.Call, o *op.Operation) (limit int64, err error) {
	invalid := fault.New(fault.Unauthenticated, "the link is not valid for this request; use its URL unchanged, with the method that it was created for, or ask for a new one")
	if o.Intake == nil && !o.Download {
		return 0, invalid
	}
	in, f := decodeInput(o, call)
	if f != nil {
		return 0, f
	}
	parent, key, allowed := blob.LinkTarget(in)
	sealed, err := base64.RawURLEncoding.Strict().DecodeString(call.Link)
	if !allowed || call.At != "" || call.Stale || err != nil || len(sealed) < saltSize {
		return 0, invalid
	}
	plain, err := g.openLink(sealed, linkBinding(o.Name, parent, key))
	if err != nil {
		return 0, err
	}
	var t blob.Permit
	if plain == nil || state.Unmarshal(plain, &t) != nil {
		return 0, invalid
	}
	if state.Time(g.config.Clock().UnixMicro()) >= t.ExpiresAt {
		return 0, fault.New(fault.TokenExpired, "the link has expired; ask for a new one")
	}
	call.Proof = &op.Proof{Principal: t.Principal, Credential: t.Credential, Rotation: t.Rotation, Host: t.Host, Ongoing: true}
	call.Token, call.ActAs, call.Impersonation, call.Trace = "", "", "", t.Trace
	if o.Intake != nil {
		call.IfMatch, call.Admitted = op.MustNotExist, nil
	}
	return t.MaxBytes, nil
}
