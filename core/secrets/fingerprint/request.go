package fingerprint

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Request is an unfinished search for a secret in all objects that its owner can read.
type Request struct {
	SecretID urn.ID `cbor:"1,keyasint"`
	// After is the last object that was searched; empty at the start.
	After urn.ID `cbor:"2,keyasint,omitempty"`
}

// Requests contains the unfinished searches. Package leak advances and deletes them.
var Requests = state.NewTable(state.Spec[Request]{
	Space: key.SecretScanRequest,
	Key:   func(r *Request) key.Key { return state.Key(key.SecretScanRequest, r.SecretID) },
})

// RequestScan makes the leader search existing objects for a secret. It must be called after Put, and does nothing for a secret
// without a fingerprint.
func RequestScan(tx *op.Tx, secret urn.ID) {
	if len(Watched(tx, secret)) > 0 {
		Requests.Put(tx.Tx, &Request{SecretID: secret})
	}
}
