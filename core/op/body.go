package op

import "github.com/weir-store/weir/core/urn"

// Body is data that the audit trail stores beside an entry, so that the entry can be shown to a third party with its state.
type Body struct {
	// Text is canonical JSON. The entry commits to it as its state after the action.
	Text JSON
	// Attachment is signed by another party, so the entry need not commit to it.
	Attachment []byte
	// Changes are changes of objects that have no entries of their own. The entity of the entry must be statement.
	Changes []ObjectChange
	// Lasting bodies are not deleted by compaction, and neither are their openings.
	Lasting bool
}

// ObjectChange is one item of Body.Changes.
type ObjectChange struct {
	// Number identifies the change within its entry; from 1.
	Number uint64 `cbor:"1,keyasint"`
	ID     urn.ID `cbor:"2,keyasint"`
	Type   string `cbor:"3,keyasint"`
	// Action is create, update or delete.
	Action string `cbor:"4,keyasint"`
	// Version is the version of the object after the change.
	Version uint64 `cbor:"5,keyasint"`
}
