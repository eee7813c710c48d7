package transfer

import (
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/seal"
)

// linkFor is the label of the key for links. A token is base64url of salt ‖ AES-256-GCM of a blob.Permit, bound to operation, parent and
// key. It is encrypted, because the bearer need not learn the principal.
const linkFor = "weir/file-link/1"

// linkCipher uses an epoch key. With the permanent secret, a leaked keyring could make links for any principal even after a rotation.
func (s *Service) linkCipher(epoch keys.Epoch, salt []byte) (cipher.AEAD, error) {
	key, ok := s.config.Keys.EpochKey(epoch.Number)
	if !ok {
		return nil, fault.New(fault.DependencyUnavailable, "this node does not have the current key of the keyring yet; try again shortly").With("retry_after", int64(1))
	}
	return seal.SaltedCipher(linkFor+string(key), salt)
}

func linkBinding(operation string, parent urn.ID, key string) []byte {
	var binding []byte
	for _, part := range []string{operation, string(parent), key} {
		binding = append(binary.BigEndian.AppendUint64(binding, uint64(len(part))), part...)
	}
	return binding
}

// Sign implements blob.Links.
func (s *Service) Sign(p blob.Permit, epoch keys.Epoch, operation string, parent urn.ID, key string) (string, error) {
	salt := s.config.Random(seal.SaltSize)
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
func (s *Service) openLink(sealed, binding []byte) (plain []byte, err error) {
	var current, next keys.Epoch
	if err := s.config.Look(func(v state.View) error {
		epochs := keys.Load(v)
		current, next = epochs.Current, epochs.Next
		return nil
	}); err != nil {
		return nil, err
	}
	open := func(epoch keys.Epoch) error {
		aead, err := s.linkCipher(epoch, sealed[:seal.SaltSize])
		if err == nil {
			plain, _ = aead.Open(nil, make([]byte, aead.NonceSize()), sealed[seal.SaltSize:], binding) // nil after an error
		}
		return err
	}
	if open(next) == nil && plain != nil {
		return plain, nil
	}
	err = open(current)
	return plain, err
}

// UseLink makes a call one of the principal that created its link, and returns the limit of an upload. The later stages check the
// credential and the rights of that principal.
func (s *Service) UseLink(call *op.Call, o *op.Operation) (limit int64, err error) {
	invalid := fault.New(fault.Unauthenticated, "the link is not valid for this request; use its URL unchanged, with the method that it was created for, or ask for a new one")
	if o.Intake == nil && !o.Download {
		return 0, invalid
	}
	input, f := call.ParseInput()
	if f != nil {
		return 0, f
	}
	in, f := op.Decode(o, input)
	if f != nil {
		return 0, f
	}
	parent, key, allowed := blob.LinkTarget(in)
	sealed, err := base64.RawURLEncoding.Strict().DecodeString(call.Link)
	if !allowed || call.At != "" || call.Stale || err != nil || len(sealed) < seal.SaltSize {
		return 0, invalid
	}
	plain, err := s.openLink(sealed, linkBinding(o.Name, parent, key))
	if err != nil {
		return 0, err
	}
	var t blob.Permit
	if plain == nil || state.Unmarshal(plain, &t) != nil {
		return 0, invalid
	}
	if s.now() >= t.ExpiresAt {
		return 0, fault.New(fault.TokenExpired, "the link has expired; ask for a new one")
	}
	call.Proof = &op.Proof{Principal: t.Principal, Credential: t.Credential, Rotation: t.Rotation, Host: t.Host, Ongoing: true}
	call.Token, call.ActAs, call.Impersonation, call.Trace = "", "", "", t.Trace
	if o.Intake != nil {
		call.IfMatch, call.Admitted = op.MustNotExist, nil
	}
	return t.MaxBytes, nil
}
