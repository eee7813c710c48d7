// Package secretscan finds the values of secrets in texts, by their fingerprints.
package secretscan

import "fmt"

// Keys derives keys from the permanent part of the keyring, so fingerprints outlast its rotation.
type Keys interface {
	Derive(label string) ([]byte, error)
}

// Scanner implements fingerprint.Hasher.
type Scanner struct{ keys Keys }

// New returns a Scanner. The keyring need not be available yet.
func New(keys Keys) *Scanner { return &Scanner{keys: keys} }

func (s *Scanner) hasher() (hasher, error) {
	key, err := s.keys.Derive("weir/secret-fingerprint/1")
	if err != nil {
		return hasher{}, fmt.Errorf("secretscan: derive the key of fingerprints: %w", err)
	}
	return newHasher(key), nil
}

// Fingerprint implements fingerprint.Hasher.
func (s *Scanner) Fingerprint(value string) ([]byte, error) {
	h, err := s.hasher()
	if err != nil {
		return nil, err
	}
	return h.fingerprint(value), nil
}
