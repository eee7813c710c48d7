package fingerprint

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Request is an unfinished search for a secret in all objects that a principal can read.
type Request struct {
	SecretID urn.ID `cbor:"1,keyasint"`
	// After is the last object that was searched; empty at the start.
	After urn.ID `cbor:"2,keyasint,omitempty"`
	// ReaderID is that principal. It does not follow a transfer of the secret.
	ReaderID urn.ID `cbor:"3,keyasint"`
}

// Requests contains the unfinished searches. Package leak advances and deletes them.
var Requests = state.TableOn(key.SecretScanRequest, func(r *Request) []any { return []any{r.SecretID} })

// RequestScan makes the leader search existing objects for a secret. It must be called after Put, and does nothing for a secret
// without a fingerprint. Any principal can name another one as the owner, and must not test guesses about that one's objects. So
// the search covers the caller's objects, unless the caller is a cluster administrator.
func RequestScan(tx *op.Tx, secret, owner urn.ID) {
	reader := tx.Caller.ID
	if tx.Caller.Holds(op.Administer) {
		reader = owner
	}
	if len(Watched(tx, secret)) > 0 {
		Requests.Put(tx.Tx, &Request{SecretID: secret, ReaderID: reader})
	}
}
