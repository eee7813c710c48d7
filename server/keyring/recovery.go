package keyring

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	"filippo.io/age"
)

// CheckRecipient returns an error unless the text is one age recipient. The error does not repeat the
// text, which may be a private key.
func CheckRecipient(text string) error {
	_, err := encryptFor(text, nil)
	return err
}

// encryptFor encrypts a file key for an age recipient; nil without one.
func encryptFor(recipient string, key []byte) ([]byte, error) {
	if recipient == "" {
		return nil, nil
	}
	recipients, err := age.ParseRecipients(strings.NewReader(recipient))
	if err != nil || len(recipients) != 1 {
		return nil, errors.New("is not an age recipient")
	}
	var b bytes.Buffer
	w, err := age.Encrypt(&b, recipients...)
	if err != nil {
		return nil, fmt.Errorf("keyring: encrypt for the recovery recipient: %w", err)
	}
	_, err = w.Write(key)
	err = errors.Join(err, w.Close())
	return b.Bytes(), err
}

// Recover opens the file with the text of an age identity file. A wrong identity is a RefusedError.
func (f *File) Recover(identity string) (*Unlocked, error) {
	if f.Recovery == nil {
		return nil, errors.New("the keyring has no recovery recipient; use the file of a node that ran with --keyring-recovery")
	}
	identities, err := age.ParseIdentities(strings.NewReader(identity))
	if err != nil {
		return nil, Refuse("is not an age identity file with a line AGE-SECRET-KEY-…")
	}
	r, err := age.Decrypt(bytes.NewReader(f.Recovery), identities...)
	if _, other := errors.AsType[*age.NoIdentityMatchError](err); other {
		return nil, Refuse("is not the identity of the recovery recipient %s", f.Recipient)
	}
	var key []byte
	if err == nil {
		key, err = io.ReadAll(r)
	}
	if err != nil {
		return nil, errors.New("keyring: the file is damaged: its recovery key cannot be decrypted")
	}
	ring, err := f.open(key)
	if err != nil {
		return nil, err
	}
	return &Unlocked{Keyring: ring, envelope: f.envelope(key)}, nil
}
