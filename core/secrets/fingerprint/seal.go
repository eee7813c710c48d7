package fingerprint

import "github.com/weir-store/weir/core/op"

// Scanner is the service of the node that computes fingerprints and finds their values.
type Scanner interface {
	// Fingerprint returns the keyed digests of a value, or nil if the value is too short or too simple to be recognized.
	Fingerprint(value string) ([]byte, error)
	// Load makes Search find the fingerprints of the newest state. Those whose key the node lacks follow in a later call.
	Load(v *op.View) error
	// Search returns the numbers of the fingerprints whose values a text contains. Some may be repeated or deleted.
	Search(text string) []uint64
	// Only returns a search for some results of Fingerprint, which numbers them from 0. It needs no Load.
	Only(fingerprints [][]byte) (search func(text string) []uint64, err error)
}

// Service must be in the Needs of an operation that calls Seal.
var Service = op.ServiceOf[Scanner]()

// Seal returns the sealed fingerprint of a value, for a prepared member of the input. It is empty for a value that is too short
// or too simple to be recognized.
func Seal(env op.Env, value string) (op.Sealed, error) {
	digests, err := op.Use[Scanner](env).Fingerprint(value)
	if err != nil || digests == nil {
		return "", err
	}
	return env.Seal(string(digests))
}
