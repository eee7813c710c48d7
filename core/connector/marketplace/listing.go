// Package marketplace offers plugins and the terms of connectors as listings. A listing travels to other clusters as a file with a
// statement of the audit trail.
package marketplace

import (
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Ops are the operations on listings.
var Ops = &op.Set{Noun: Entity, Group: "Extensions", Short: "Publish and install plugins and connector terms", InOrgs: true, Doc: "A listing offers " +
	"a plugin, an integration or the terms of a connector. Installing it creates a private copy without rights, which the publisher cannot change."}

// The entities of audit entries. Only listings have events.
const (
	Entity = "listing"
	// EntityVersion is the entity of statements, and EntityInstaller is the entity of reviews and of uses of terms.
	EntityVersion   = "listing_version"
	EntityInstaller = "listing_installer"
)

// The actions of audit entries about listings, besides create, update and archive.
const (
	ActionPublish = "publish"
	ActionYank    = "yank"
)

const prefix = urn.PrefixListing

// The visibilities and the statuses of a listing.
const (
	Private  = "private"
	Unlisted = "unlisted"
	Public   = "public"

	Active     = "active"
	Deprecated = "deprecated"
	Archived   = "archived"
)

// The kinds of listings.
const (
	KindPlugin      = "plugin"
	KindIntegration = "integration"
	KindConnector   = "connector"
)

// Row is a stored listing. Its kind and its description come from the newest version.
type Row struct {
	ID          urn.ID `cbor:"1,keyasint" json:"id" doc:"ID of the listing"`
	Name        string `cbor:"2,keyasint" json:"name" doc:"the name in its manifests, which is unique for the publisher"`
	PublisherID urn.ID `cbor:"3,keyasint" json:"publisher_id" doc:"the principal that publishes it"`
	Kind        string `cbor:"4,keyasint" json:"kind" doc:"plugin, integration or connector"`
	Description string `cbor:"5,keyasint,omitempty" json:"description" doc:"the description in the newest manifest"`
	Visibility  string `cbor:"6,keyasint" json:"visibility" doc:"private, unlisted or public"`
	Status      string `cbor:"7,keyasint" json:"status" doc:"active, deprecated or archived"`
	Latest      string `cbor:"8,keyasint" json:"latest_version" doc:"the greatest version that was published"`
	// Published is the number of versions.
	Published uint64     `cbor:"9,keyasint" json:"-"`
	OriginKey string     `cbor:"10,keyasint,omitempty" json:"origin_key,omitempty" doc:"the log key of the cluster that it comes from; further versions must verify under it"`
	Version   uint64     `cbor:"11,keyasint" json:"version" doc:"increases with each change"`
	CreatedAt state.Time `cbor:"12,keyasint" json:"created_at" doc:"time of the creation"`
	UpdatedAt state.Time `cbor:"13,keyasint" json:"updated_at" doc:"time of the last change"`
}

// Space is the key space of the listings.
var Space = key.Declare(key.Space{ID: 0xE330, Layer: "connectors", Name: "listing"})

var (
	byPublisher = state.IndexOn(key.Declare(key.Space{ID: 0xE331, Layer: "connectors", Name: "listing_publisher"}),
		func(l *Row) []any { return []any{string(l.PublisherID), l.ID} })
	listings = state.TableOn(Space, func(l *Row) []any { return []any{l.ID} }, byPublisher)
)

// Find returns a listing without checking access.
func Find(v state.View, id urn.ID) (*Row, bool) {
	return listings.FindByID(v, prefix, id)
}

// manages reports whether the caller publishes the listing or administers the cluster.
func (l *Row) manages(v *op.View) bool {
	return v.Caller.ID == l.PublisherID && v.Caller.OrgID == "" || v.Caller.Holds(op.Administer)
}

func (l *Row) visible(v *op.View) bool {
	return l.Visibility != Private && l.Status != Archived || l.manages(v)
}

func target(id urn.ID) op.Target { return op.Target{Entity: Entity, ID: id} }

// findVisible returns the current state of a listing. A hidden one gives the error of an unknown one.
func findVisible(v *op.View, action string, id urn.ID) (*Row, error) {
	l, ok := Find(v.Now, id)
	if !ok || !l.visible(v) {
		return nil, system.MissingTarget(v, action, target(id))
	}
	return l, nil
}

// findOpen is findVisible for a listing that is not archived.
func findOpen(v *op.View, action string, id urn.ID) (*Row, error) {
	l, err := findVisible(v, action, id)
	if err == nil && l.Status == Archived {
		return nil, archivedFault()
	}
	return l, err
}

func archivedFault() *fault.Fault {
	return fault.New(fault.InvalidTransition, "the listing is archived, which is final; publish the package under another name")
}

func (l *Row) denied(action, detail string) error {
	return &op.AccessDenied{Fault: fault.New(fault.PermissionDenied, "%s", detail), Action: action, Target: target(l.ID), Decision: op.Decision{Visible: true}}
}

// save stores the next version of a listing with its audit entry, unless nothing has changed. before is nil for a new one.
func (l *Row) save(tx *op.Tx, action string, before *Row) {
	if before != nil && *l == *before {
		return
	}
	l.Version, l.UpdatedAt = l.Version+1, tx.Time()
	listings.Put(tx.Tx, l)
	t := tallyOf(tx, l.ID)
	reindex(tx, before, t.Installs, l, t.Installs)
	tx.Record(op.Record{Action: action, Entity: Entity, TargetID: l.ID, Before: optional.Any(before), After: new(*l)})
}

// archive ends a listing, and destroys its packages. Installed plugins have copies.
func (l *Row) archive(tx *op.Tx) {
	if l.Status == Archived {
		return
	}
	before := *l
	l.Status = Archived
	l.save(tx, "archive", &before)
	for _, x := range slices.Collect(versions.Under(tx, l.ID)) {
		blob.Destroy(tx, x.Ref)
	}
}

var byUpdate = op.Final(fault.Reason("listing-is-shared", "other principals may have installed it; change the listing with listing.update"))

var _ = op.NewRowEntity(Ops, op.RowEntity[Row]{
	Name: Entity, Since: feature.Marketplace, Prefixes: []string{prefix}, Find: Find,
	State: func(_ state.View, l *Row) op.EntityState {
		return op.EntityState{Version: l.Version, Ended: l.Status == Archived, State: l, Content: [...]string{l.Visibility, l.Status, l.Latest}}
	},
	RowRights: func(_ state.View, l *Row) (see, revert []op.Right) {
		manage := []op.Right{{Target: op.Principal(l.PublisherID), Level: op.Own}, {Permission: op.Administer}}
		return manage, manage
	},
	Revert: func(*op.Tx, *Row, *Row) error { return fault.New(fault.PreconditionFailed, "%s", byUpdate.Code()) },
})

var _ = personal.Declare(Ops, listings, personal.Rows[Row]{
	Of:    func(s *personal.Subject, l *Row) bool { return s.Is(l.PublisherID) },
	End:   func(tx *op.Tx, l *Row) { l.archive(tx) },
	Clear: func(l *Row) { l.Name, l.Description = personal.Name, "" },
})
