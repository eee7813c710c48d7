// Package objects stores application data. Each change of an object is a new immutable
// version, and a deletion is a tombstone. Access to objects is decided by core/access,
// through op.Authorizer.
package objects

import (
	"cmp"
	"iter"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on objects.
var Ops = &op.Set{Noun: "object", Group: "Data", Short: "Store versioned JSON documents", InOrgs: true, Doc: "Objects store your data. An object " +
	"is private until it is shared. Every version is kept, and a deleted object can be restored."}

// The lifecycles of an object.
const (
	Active     = "active"
	Tombstoned = "tombstoned"
)

// The origins of a version.
const (
	OriginWrite    = "write"
	OriginRestore  = "restore"
	OriginRollback = "rollback"
	OriginImport   = "import"
	// OriginRebase is for the version with which a draft takes over the changes of its original.
	OriginRebase = "rebase"
)

// Header holds the properties of an object without its content. ID and Type never change;
// Version is the number of the newest version.
type Header struct {
	ID        urn.ID     `cbor:"1,keyasint"`
	Type      string     `cbor:"2,keyasint"`
	OwnerID   urn.ID     `cbor:"3,keyasint"`
	Version   uint64     `cbor:"4,keyasint"`
	Lifecycle string     `cbor:"5,keyasint"`
	CreatedAt state.Time `cbor:"6,keyasint"`
	CreatedBy urn.ID     `cbor:"7,keyasint"`
	UpdatedAt state.Time `cbor:"8,keyasint"`
	// OnBehalfOf is the user for whom CreatedBy acted, as an agent or in an impersonation.
	OnBehalfOf urn.ID `cbor:"9,keyasint,omitempty"`
	// OrgID is the organization that the object belongs to; empty for a personal object. Once set, it never changes.
	OrgID urn.ID `cbor:"10,keyasint,omitempty"`
	// Origin is set for an import.
	Origin *Origin `cbor:"11,keyasint,omitempty"`
	// OfferedBy is consent.Grant.OfferedBy of the ownership.
	OfferedBy urn.ID `cbor:"12,keyasint,omitempty"`
	// HomeID is the scope of the environment that the object was created in; empty outside of one, and after a promotion.
	HomeID urn.ID `cbor:"13,keyasint,omitempty"`
	// ParentID is the object whose file this is. The row of a file has no OwnerID, OfferedBy, OrgID and HomeID; Find copies them from the parent.
	ParentID urn.ID `cbor:"14,keyasint,omitempty"`
	// ErasedAt is the time of the purge. Find also sets it for the files of a purged object.
	ErasedAt state.Time `cbor:"15,keyasint,omitempty"`
	// Bytes is the size of all versions after Unsummed, and for a file also of its uploads. Of imports, only
	// the uploads count.
	Bytes uint64 `cbor:"16,keyasint,omitempty"`
	// Earlier is Unsummed once Bytes is set.
	Earlier uint64 `cbor:"17,keyasint,omitempty"`
	// PreviousOwnerID is the last owner whose ownership was not an offer, while OfferedBy is set. Offers from before
	// feature.Effects lack it.
	PreviousOwnerID urn.ID `cbor:"18,keyasint,omitempty"`
	// FilesVersion counts the changes of the object's files from feature.FilesVersions. FilesChangedAt is the time of the
	// last one that was not a cleanup.
	FilesVersion   uint64     `cbor:"19,keyasint,omitempty"`
	FilesChangedAt state.Time `cbor:"20,keyasint,omitempty"`
	// OriginalID is the object that a draft stands for, and BaseVersion the version that it started from. Deletes is the mark of a
	// draft that proposes to delete its original.
	OriginalID  urn.ID `cbor:"21,keyasint,omitempty"`
	BaseVersion uint64 `cbor:"22,keyasint,omitempty"`
	Deletes     bool   `cbor:"23,keyasint,omitempty"`

	// draft is set in a result of InBranch that shows a draft.
	draft *Header
}

// Unsummed returns the number of versions of an object from before feature.StoredBytes.
func (h *Header) Unsummed() uint64 {
	if h.Bytes == 0 {
		return h.Version
	}
	return h.Earlier
}

// After returns the headers of all objects and files after an ID, which may be empty. Files lack the properties of their parent.
func After(v state.View, id urn.ID) iter.Seq[*Header] { return headers.After(v, id) }

// Version is one immutable state of an object's data.
type Version struct {
	ObjectID   urn.ID     `cbor:"1,keyasint"`
	Number     uint64     `cbor:"2,keyasint"`
	CreatedAt  state.Time `cbor:"3,keyasint"`
	CreatedBy  urn.ID     `cbor:"4,keyasint"`
	Reason     string     `cbor:"5,keyasint,omitempty"`
	Origin     string     `cbor:"6,keyasint"`
	Size       uint64     `cbor:"7,keyasint"`
	Commitment [32]byte   `cbor:"8,keyasint"`
	Body       Body       `cbor:"9,keyasint"`
	// OnBehalfOf is the user for whom CreatedBy acted, as an agent or in an impersonation.
	OnBehalfOf urn.ID `cbor:"10,keyasint,omitempty"`
	// OriginVersion is the number that this version of an import has at the partner.
	OriginVersion uint64 `cbor:"11,keyasint,omitempty"`
	// SealedReason replaces a Reason that the caller wrote. Read it with Version.ShownReason.
	SealedReason []byte `cbor:"12,keyasint,omitempty"`
	// Merged is set if the merge of a branch has written the version.
	Merged *MergedFrom `cbor:"13,keyasint,omitempty"`
	// Edit is an encoded edit.Record, which is sealed if Body is. It may be empty.
	Edit []byte `cbor:"14,keyasint,omitempty"`
	// Copies is the earlier version whose data a rollback has written again, from feature.FieldUndo.
	Copies uint64 `cbor:"15,keyasint,omitempty"`
	// Proposed is set for a version of a draft, from feature.DraftUpdates.
	Proposed Proposed `cbor:"16,keyasint,omitzero"`
	// Reverts has the newest versions that an undo by field has reverted with this one, for an object in a branch.
	Reverts []uint64 `cbor:"17,keyasint,omitempty"`
	// OriginRedacted reports that the partner has hidden a part of this version of an import.
	OriginRedacted bool `cbor:"18,keyasint,omitempty"`
	// Outdated marks a version of an import that repeats the one before it, because the partner's next one was not stored.
	Outdated bool `cbor:"19,keyasint,omitempty"`
}

// Body is the content of a version, separate from its properties so that it can be
// encrypted and erased. The version contains a commitment to it; the salt is stored here,
// so the commitment alone does not allow guesses about erased content to be tested. Read it with
// Version.Output.
type Body struct {
	// Alg is "plain"; for encrypted content it names the cipher.
	Alg string `cbor:"1,keyasint"`
	// KeyRef names the key of a connector, which its imports share below feature.PartnerRecords. All other content has
	// the key of its object, under that ID.
	KeyRef string   `cbor:"2,keyasint,omitempty"`
	Nonce  []byte   `cbor:"3,keyasint,omitempty"`
	Salt   [32]byte `cbor:"4,keyasint"`
	Bytes  []byte   `cbor:"5,keyasint"`
	// Digest is a digest of sealed data under the content key, so equal data of one object have equal digests.
	Digest []byte `cbor:"6,keyasint,omitempty"`
	// Cold replaces Bytes for a version in the cold tier.
	Cold *Cold `cbor:"7,keyasint,omitempty"`
	// File is set for a sealed version of a file.
	File *FileFacts `cbor:"8,keyasint,omitempty"`
}

var headers = state.NewTable(state.Spec[Header]{
	Space:     key.Object,
	Content:   true,
	Verify:    verifyHeader,
	Watched:   true,
	Cacheable: state.AlwaysCacheable[Header],
	Key:       func(h *Header) key.Key { return state.Key(key.Object, h.ID) },
	References: func(h *Header, to func(key.Key)) {
		if h.IsFile() {
			to(state.Key(key.Object, h.ParentID))
		} else {
			to(state.Key(key.Principal, string(h.OwnerID)))
		}
		to(state.Key(key.ObjectVersion, h.ID, h.Version))
	},
	Indexes: []*state.Index[Header]{byOwner, byOrg, byOffer, byHome, byParent, byBranch, byOriginal},
})

var versions = state.NewTable(state.Spec[Version]{
	Space:     key.ObjectVersion,
	Content:   true,
	Verify:    verifyVersion,
	Cacheable: state.AlwaysCacheable[Version],
	Key:       func(x *Version) key.Key { return state.Key(key.ObjectVersion, x.ObjectID, x.Number) },
	References: func(x *Version, to func(key.Key)) {
		to(state.Key(key.Object, x.ObjectID))
		to(state.Key(key.Principal, string(x.CreatedBy)))
	},
})

// Find returns the header of an object.
func Find(v state.View, id urn.ID) (*Header, bool) {
	if _, ok := id.Bytes(); !ok {
		return nil, false
	}
	h, ok := headers.Get(v, state.Key(key.Object, id))
	if ok && h.IsFile() {
		if parent, found := headers.Get(v, state.Key(key.Object, h.ParentID)); found {
			h.inherit(parent)
			h.ErasedAt = cmp.Or(h.ErasedAt, parent.ErasedAt)
		}
	}
	return h, ok
}

// FindVersion returns one version of an object. Its row comes from the newest state, since ReplaceVersion discards earlier ones.
func FindVersion(v state.View, id urn.ID, n uint64) (*Version, bool) {
	if newest, past := state.Newest(v); past {
		if h, ok := headers.Get(v, state.Key(key.Object, id)); !ok || n > h.Version {
			return nil, false
		}
		v = newest
	}
	return versions.Get(v, state.Key(key.ObjectVersion, id, n))
}

// ReplaceVersion stores a version with another form of its content, and discards the earlier forms. The operation must set Tx.Rewrites.
func ReplaceVersion(tx *op.Tx, x *Version) {
	versions.PutWithoutHistory(tx.Tx, state.Key(key.ObjectVersion, x.ObjectID, x.Number), x)
}

// HasVersion reports whether an object has a version in the newest state.
func HasVersion(v state.View, id urn.ID, n uint64) bool {
	return versions.Has(v, state.Key(key.ObjectVersion, id, n))
}

// NewestIn returns the number of the newest version in an encoded Header, or 0 if it has none.
func NewestIn(header []byte) (n uint64) {
	r := state.NewMemberReader(header)
	r.Fields(func(number uint64) {
		if number == 4 {
			n = r.Uint()
			r.Fail() // skips the other fields
		} else {
			r.Skip()
		}
	})
	return n
}

// IsErasedIn reports whether an encoded Header belongs to a purged object.
func IsErasedIn(header []byte) bool {
	var h Header
	return state.Unmarshal(header, &h) == nil && h.ErasedAt != 0
}

// VersionOf returns the object and the version number in a key of the version table.
func VersionOf(k key.Key) (id urn.ID, n uint64) {
	_, d := key.Decode(k)
	id = urn.FromBytes(urn.PrefixObject, d.Fixed16())
	return id, d.Uint64()
}
