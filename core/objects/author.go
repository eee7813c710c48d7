package objects

import (
	"cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Author is a principal that has changed an object in a branch, or one of its files.
type Author struct {
	PrincipalID urn.ID `cbor:"1,keyasint" json:"principal_id" doc:"the principal that made the change, or for which it was made"`
	ActorID     urn.ID `cbor:"2,keyasint,omitempty" json:"actor_id,omitempty" doc:"the agent or impersonator that acted for it, if any"`
}

// authorship lists an author of an object. A review reads these rows, since an object can have any number of versions and files.
type authorship struct {
	ObjectID urn.ID `cbor:"1,keyasint"`
	Author   Author `cbor:"2,keyasint"`
}

var authorships = state.TableOn(key.Declare(key.Space{ID: 0xE20C, Layer: "environments", Name: "branch_author", Volatile: true}), func(a *authorship) []any {
	return []any{a.ObjectID, string(a.Author.PrincipalID), string(a.Author.ActorID)}
})

// MaxAuthors is the number of authors that a review and a merged version name.
const MaxAuthors = 100

// NoteAuthor adds the caller to the authors of an object in a branch, or of the parent of a file.
func NoteAuthor(tx *op.Tx, h *Header) {
	a := &authorship{cmp.Or(h.ParentID, h.ID), Author{PrincipalID: tx.Caller.ID, ActorID: tx.Delegate()}}
	state.Charge(tx, state.RecordWork)
	if _, known := authorships.Find(tx, a.ObjectID, string(a.Author.PrincipalID), string(a.Author.ActorID)); !known {
		authorships.Insert(tx.Tx, a)
	}
}

// AuthorsOf returns the first authors of an object in a branch, in the order of their IDs.
func AuthorsOf(v state.View, object urn.ID) []Author {
	authors := []Author{}
	for _, a := range state.Take(authorships.Under(v, object), MaxAuthors) {
		state.Charge(v, state.RecordWork)
		authors = append(authors, a.Author)
	}
	return authors
}
