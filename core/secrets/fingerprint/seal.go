package fingerprint

import "github.com/weir-store/weir/core/op"

// Hasher is the service of the node that computes fingerprints.
type Hasher interface {
	// Fingerprint returns the keyed digests of a value, or nil if the value is too short or too simple to be recognized.
	Fingerprint(value string) ([]byte, error)
}

// Service must be in the Needs of an operation that calls Seal.
var Service = op.ServiceOf[Hasher]()

// Seal returns the sealed fingerprint of a value, for a prepared member of the input. It is empty for a value that is too short
// or too simple to be recognized.
func Seal(env op.Env, value string) (op.Sealed, error) {
	digests, err := op.Use[Hasher](env).Fingerprint(value)
	if err != nil || digests == nil {
		return "", err
	}
	return env.Seal(string(digests))
}
