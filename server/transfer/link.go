package transfer

import (
	"crypto/cipher"
	"encoding/base64"
	"encoding/binary"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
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

// linkKeys are the keys of links during an epoch. They depend on its key: with the permanent secret, a leaked keyring could make
// links for any principal even after an operator's rotation.
type linkKeys struct {
	// own is the key of new links. It is carried over from an earlier epoch, or else equal to derived.
	own, derived []byte
	// epoch is the epoch key itself, which links use below feature.LinkKeys.
	epoch []byte
}

// linkKeysOf returns the keys of an epoch. carried is keys.Epochs.LinkKey for the current one.
func (s *Service) linkKeysOf(epoch keys.Epoch, carried string) (linkKeys, error) {
	secret, ok := s.config.Keys.EpochKey(epoch.Number)
	if !ok {
		return linkKeys{}, fault.New(fault.DependencyUnavailable, "this node does not have the current key of the keyring yet; try again shortly").With("retry_after", int64(1))
	}
	k := seal.NewEpochKey(epoch.Number, secret)
	return linkKeys{own: k.LinkKey(carried), derived: k.LinkKey(""), epoch: secret}, nil
}

// open decrypts a token, or returns nil if none of the keys has made it.
func (k linkKeys) open(sealed, binding []byte) ([]byte, error) {
	for _, key := range [][]byte{k.own, k.derived, k.epoch} {
		aead, err := linkCipher(key, sealed[:seal.SaltSize])
		if err != nil {
			return nil, err
		}
		if plain, err := aead.Open(nil, make([]byte, aead.NonceSize()), sealed[seal.SaltSize:], binding); err == nil {
			return plain, nil
		}
	}
	return nil, nil
}

func linkCipher(key, salt []byte) (cipher.AEAD, error) {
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
func (s *Service) Sign(v state.View, p blob.Permit, operation string, parent urn.ID, key string) (string, error) {
	epochs := keys.Load(v)
	current, err := s.linkKeysOf(epochs.Current, epochs.LinkKey)
	if err != nil {
		return "", err
	}

	secret := current.own
	if !feature.LinkKeys.Enabled(v) {
		secret = current.epoch
	}

	salt := s.config.Random(seal.SaltSize)
	aead, err := linkCipher(secret, salt)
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
func (s *Service) openLink(sealed, binding []byte) ([]byte, error) {
	var epochs *keys.Epochs
	if err := s.config.Look(func(v state.View) error {
		epochs = keys.Load(v)
		return nil
	}); err != nil {
		return nil, err
	}
	if next, err := s.linkKeysOf(epochs.Next, ""); err == nil {
		if plain, err := next.open(sealed, binding); plain != nil || err != nil {
			return plain, err
		}
	}
	current, err := s.linkKeysOf(epochs.Current, epochs.LinkKey)
	if err != nil {
		return nil, err
	}
	return current.open(sealed, binding)
}

// UseLink makes a call one of the principal that created its link, and returns the limit of an upload. The later stages check the
// credential and the rights of that principal.
func (s *Service) UseLink(call *op.Call, o *op.Operation) (limit int64, err error) {
	invalid := fault.New(fault.Unauthenticated, "the link is not valid for this request; use its URL unchanged, with the method that it was created for, or ask for a new one")
	if o.Intake == nil && !o.Download || o.Composite {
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
