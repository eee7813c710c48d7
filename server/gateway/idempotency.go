package gateway

import (
	"cmp"
	"context"
	"crypto/cipher"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/fsm"
	"github.com/weir-store/weir/fsm/entry"
	"github.com/weir-store/weir/server/seal"
)

const (
	keyLabel    = "weir/idem"
	digestLabel = "weir/idem-digest"
	sealLabel   = "weir/idem-seal"
	// minSecretKey is the minimum length of an idempotency key that seals a one-time secret.
	minSecretKey = 32
)

// setIdempotency makes a command happen once if the caller sent an idempotency key. The
// key itself stays on this node. A read of a secret happens each time.
func (v *validator) setIdempotency(c *command, call *op.Call, caller op.Caller) error {
	if call.IdempotencyKey == "" || op.Discloses(c.ops[0]) {
		return nil
	}
	secret := strings.Join(c.oneTime, "") != ""
	if secret && len(call.IdempotencyKey) < minSecretKey && (c.entry.Batch || !c.ops[0].ShortKeys) {
		return fault.New(fault.IdempotencyInvalid, "the reply has a one-time secret, so the Idempotency-Key must have at least %d characters; use a UUID", minSecretKey).
			At(fault.Item{Header: "Idempotency-Key", Code: "too-short", Detail: "too short to seal a secret"})
	}
	digest, err := v.inputDigest(c, call, cmp.Or(caller.OrgID, call.Trace.OrgID))
	if err != nil {
		return err
	}
	id := entry.Idempotency{Digest: digest}
	if id.Key, err = v.environment.resultName(c, call, caller, digest); err != nil {
		return err
	}
	if secret {
		if id.Sealed, err = v.environment.sealSecrets(call.IdempotencyKey, c.oneTime); err != nil {
			return err
		}
	}
	c.entry.Idempotency = &id
	return nil
}

// adoptDigest gives the command of a call with AnyInput the digest of the stored result of its key, so that the log returns that result.
func (v *validator) adoptDigest(ctx context.Context, c *command, call *op.Call) (err error) {
	id := c.entry.Idempotency
	if !call.AnyInput || id == nil {
		return nil
	}
	defer state.Guard(&err)
	s, err := v.available.states.open(ctx)
	if err != nil {
		return err
	}
	defer s.close()
	if digest, ok := fsm.DigestForAnyInput(s.view, id.Key, s.time); ok && digest != id.Digest {
		id.Digest, call.OtherInput = digest, true
	}
	return nil
}

// repeats reports whether the state has the result of a call with the same idempotency key and input. It returns false for
// an invalid call.
func (v *validator) repeats(view *op.View, call *op.Call) bool {
	if call.IdempotencyKey == "" {
		return false
	}
	c, items := &command{entry: entry.Command{Batch: len(call.Items) > 0}}, call.Items
	if !c.entry.Batch {
		parsed, _ := call.ParseInput() // the loop finds an invalid input
		items = []op.Item{{Op: call.Op, Input: call.Input, Parsed: parsed}}
	}
	for i := range items {
		o, known := v.catalog.Lookup(items[i].Op)
		input, f := items[i].ParseInput()
		if !known || f != nil {
			return false
		}
		c.ops, c.inputs = append(c.ops, o), append(c.inputs, input)
	}
	return v.setIdempotency(c, call, view.Caller) == nil && c.entry.Idempotency != nil && fsm.Repeats(view, c.entry.Idempotency, view.Time)
}

// inputDigest returns a digest of the operations, their inputs, the precondition, the body, and the
// organization and the branch of the call, under a key derived from the idempotency key.
func (v *validator) inputDigest(c *command, call *op.Call, org urn.ID) (digest [32]byte, err error) {
	size := spareBytes
	for i := range c.inputs {
		size += c.inputs[i].MinSize() + spareBytes
	}

	message := make([]byte, 0, size)
	for i, o := range c.ops {
		message = appendPart(message, o.Name)
		at := len(message) + 8
		message = c.inputs[i].Append(binary.BigEndian.AppendUint64(message, 0))
		binary.BigEndian.PutUint64(message[at-8:], uint64(len(message)-at))
		if c.entry.Batch {
			message = appendIDs(message, call.Items[i].IDs)
		}
	}

	message = binary.BigEndian.AppendUint64(message, call.Precondition())
	if call.Stored != nil {
		message = appendPart(message, call.Stored.SHA256)
	}

	if org != "" {
		message = appendPart(message, string(org))
	}

	if branch := call.Trace.EnvironmentID; branch.IsBranch() {
		message = appendPart(message, string(branch))
	}

	key := deriveKey(call.IdempotencyKey, digestLabel)
	digest = canon.HMAC(key[:], message)
	short := len(call.IdempotencyKey) < minSecretKey
	content := short && v.environment.sealing.Load()
	for i, o := range c.ops {
		secret := (short || feature.KeyedInputDigests.EnabledAt(o.Since)) && hasSecretInput(o)
		if secret || hasAddedSecret(o, c.inputs[i]) || (content && o.TakesContent) {
			// A reader of the log could guess the key, and then a password or content by its digest.
			return keyed(v.environment.keys, digestLabel, string(digest[:]))
		}
	}

	return digest, nil
}

// deriveKey returns the key that HKDF-SHA256 (RFC 5869) derives from a secret without a salt. It
// has the same result as crypto/hkdf, but every command with an idempotency key needs one.
func deriveKey(secret, label string) [32]byte {
	extracted := canon.HMAC(nil, []byte(secret))
	return canon.HMAC(extracted[:], []byte(label), []byte{1})
}

// appendPart appends a text and its length, so that different lists of texts have different
// encodings.
func appendPart(b []byte, text string) []byte {
	return append(binary.BigEndian.AppendUint64(b, uint64(len(text))), text...)
}

// appendIDs appends op.Item.IDs. A pointer begins with a slash, so it cannot be taken for the name of an operation.
func appendIDs(b []byte, ids map[string]int) []byte {
	for _, pointer := range slices.Sorted(maps.Keys(ids)) {
		b = binary.AppendVarint(appendPart(b, pointer), int64(ids[pointer]))
	}

	return b
}

// resultName returns the name under which the state machine stores the result. It covers the path, so a reader of the log who
// guesses a short idempotency key could otherwise test guesses about the key of a file.
func (s sealer) resultName(c *command, call *op.Call, caller op.Caller, digest [32]byte) ([32]byte, error) {
	name := idempotencyKey(c, call, caller, digest)
	if len(call.IdempotencyKey) < minSecretKey && !c.entry.Batch && slices.ContainsFunc(c.ops[0].Input.Fields, func(f *op.Field) bool { return f.Path && f.Content }) {
		return keyed(s.keys, keyLabel, string(name[:]))
	}
	return name, nil
}

// idempotencyKey returns a digest of the idempotency key and of its scope.
func idempotencyKey(c *command, call *op.Call, caller op.Caller, digest [32]byte) [32]byte {
	operation, paths := op.Batch, ""
	if !c.entry.Batch {
		operation = c.ops[0].Name
		paths = string(op.PathValues(c.ops[0], c.inputs[0]).Append(make([]byte, 0, 64)))
	}
	name := make([]byte, 0, 512)
	for _, part := range [...]string{keyLabel, string(caller.ID), operation, paths, call.IdempotencyKey} {
		name = appendPart(name, part)
	}
	if caller.Agent != nil {
		// An agent must not get the results of its user or of other agents.
		name = append(name, caller.Agent.ID...)
	} else if caller.OnBehalfOf() != "" {
		// An impersonator must not get the result of a call that the user sent.
		name = append(name, caller.Impersonation.ID...)
	}
	if caller.ID == "" {
		// Callers without credentials must neither get nor block the results of others.
		name = append(name, digest[:]...)
	}
	return sha256.Sum256(name)
}

// hasSecretInput reports whether the log may lack a secret that the input has. It leaves added members to hasAddedSecret.
func hasSecretInput(o *op.Operation) bool {
	return o.SeparateItems || slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool {
		return f.Secret && !feature.AddedSecretInputs.EnabledAt(f.Since)
	})
}

// hasAddedSecret reports whether an input has a secret member that was added to a released command. Calls without it keep their digests.
func hasAddedSecret(o *op.Operation, input canon.Value) bool {
	return slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool {
		if !f.Secret || !feature.AddedSecretInputs.EnabledAt(f.Since) {
			return false
		}
		_, present := input.Get(f.Name)
		return present
	})
}

// sealSecrets encrypts the one-time secrets of a reply under the caller's
// idempotency key: salt ‖ AES-256-GCM under HKDF-SHA256(key, salt).
func (s sealer) sealSecrets(key string, secrets []string) ([]byte, error) {
	salt := s.Random(seal.SaltSize)
	aead, err := s.secretsCipher(key, salt)
	if err != nil {
		return nil, err
	}
	plain, err := json.Marshal(secrets)
	if err != nil {
		return nil, fmt.Errorf("gateway: encode one-time secrets: %w", err)
	}
	return aead.Seal(salt, make([]byte, aead.NonceSize()), plain, nil), nil
}

// openSecrets returns the one-time secrets of a stored reply.
func (s sealer) openSecrets(key string, sealed []byte, n int) ([]string, error) {
	if len(sealed) == 0 {
		return make([]string, n), nil
	}
	if len(sealed) < seal.SaltSize {
		return nil, fault.New(fault.Internal, "the stored reply can't be decrypted")
	}
	aead, err := s.secretsCipher(key, sealed[:seal.SaltSize])
	if err != nil {
		return nil, err
	}
	plain, err := aead.Open(nil, make([]byte, aead.NonceSize()), sealed[seal.SaltSize:], nil)
	if err != nil {
		return nil, fault.New(fault.Internal, "the stored reply can't be decrypted").Wrap(err)
	}
	var secrets []string
	if err := json.Unmarshal(plain, &secrets); err != nil {
		return nil, fault.New(fault.Internal, "the stored reply can't be decoded").Wrap(err)
	}
	return secrets, nil
}

// secretsCipher returns the cipher for one-time secrets. A reader of the log could guess a short
// idempotency key, so it is combined with a key of the cluster.
func (s sealer) secretsCipher(key string, salt []byte) (cipher.AEAD, error) {
	if len(key) >= minSecretKey {
		return seal.SaltedCipher(key, salt)
	}
	stronger, err := keyed(s.keys, sealLabel, key)
	if err != nil {
		return nil, err
	}
	return seal.SaltedCipher(string(stronger[:]), salt)
}
