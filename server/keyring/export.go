package keyring

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
)

// Exported is a keyring with a file that may leave the node.
type Exported struct {
	Keyring *Keyring
	// File needs a wrapper or the recovery identity to be opened. It is nil if the node has neither.
	File []byte
	// Protection changes with the wrappers, the versions of their keys, and the recipient.
	Protection string
}

// Export returns the current keyring for the place of backups. It calls no wrapper.
func (s *Store) Export() (*Exported, error) {
	s.writing.Lock()
	e := s.envelope
	ring, err := s.Keyring()
	s.writing.Unlock()
	if err != nil {
		return nil, err
	}
	if len(s.options.Wrappers) == 0 { // the file on disk contains its own key
		if s.options.Recipient == "" {
			return &Exported{Keyring: ring}, nil
		}
		cluster, err := s.options.ClusterID()
		if err != nil {
			return nil, err
		}
		if e, _, err = (envelope{}).renew(context.Background(), cluster, s.options.Protection); err != nil {
			return nil, err
		}
	}
	protection, err := json.Marshal([]any{e.copies, e.recipient})
	if err != nil {
		return nil, err
	}
	sum := sha256.Sum256(protection)
	file, err := e.encode(ring, nil)
	return &Exported{Keyring: ring, File: file, Protection: hex.EncodeToString(sum[:16])}, err
}
