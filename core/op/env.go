package op

import (
	"context"

	"github.com/weir-store/weir/core/fault"
)

// Env is what a Prepare function may use of the node that received the call. The log is not
// involved yet, so nothing here needs to be deterministic.
type Env interface {
	// Context ends with the call.
	Context() context.Context
	// Random returns n unpredictable bytes.
	Random(n int) []byte
	Sealer
	// Look calls fn with the newest confirmed state. The state may have changed when the
	// command is applied, so the command checks again what must hold.
	Look(fn func(v *View)) error
	// Glance is like Look, but calls fn with the newest published state, without a read round. That state may be old.
	Glance(fn func(v *View)) error
	// Origin returns the network address of the caller and its user agent, each empty if
	// unknown.
	Origin() (address, agent string)
	// Received returns the parts of the call that its decoded input lacks.
	Received() Received
	// Service returns a service that the operation lists in its Needs. Call Use instead.
	Service(s Service) any
}

// Received contains parts of a call in the form in which they have arrived.
type Received struct {
	// Input is the JSON text of the input, in which the Ordered members are as the caller wrote them.
	Input JSON
	// UploadMetadata is Call.UploadMetadata.
	UploadMetadata string
}

// Inspect calls fn with the state that env.Look provides, and returns the error of either.
func Inspect(env Env, fn func(v *View) error) error {
	var err error
	if failed := env.Look(func(v *View) { err = fn(v) }); failed != nil {
		return failed
	}
	return err
}

// Sealer encrypts texts so that only nodes of the cluster can read them.
type Sealer interface {
	// Identifier returns the stored form of a text that identifies a person, such as an
	// e-mail address. It fails while the node has no keyring.
	Identifier(text string) (Identifier, error)
	// Login returns the digest by which the user with an identifier is found. The form comes
	// from canon.NormalizeIdentifier.
	Login(form string) (Digest, error)
	// Seal encrypts a text that no answer shows. Unseal decrypts such texts and identifiers.
	Seal(text string) (Sealed, error)
	Unseal(sealed Sealed) (text string, ok bool)
	// SealShown encrypts a text that answers show, such as a SealedValue.
	SealShown(text string) (Sealed, error)
}

// WrongSecret is the error of a Screen function that received a wrong secret, such as a
// password. The node counts the failure under each digest and answers with the fault. Without
// digests, it counts only against the caller's network, and nothing enters the log.
type WrongSecret struct { //nolint:errname // it is read with its package, like fault.Fault
	Fault *fault.Fault
	Under []Digest
}

func (m *WrongSecret) Error() string { return m.Fault.Error() }

// Unwrap returns the fault.
func (m *WrongSecret) Unwrap() error { return m.Fault }
