package marketplace

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Listing is a listing in outputs.
type Listing struct {
	Row
	PublisherName string    `json:"publisher_name" doc:"the display name of the publisher, which is not unique"`
	KeyWords      string    `json:"key_words,omitempty" doc:"the six words of origin_key; compare them with the words that the origin shows"`
	Installs      uint64    `json:"installs" doc:"the number of principals that have installed it"`
	Reviews       uint64    `json:"reviews" doc:"the number of reviews that count"`
	Rating        op.Value  `json:"rating,omitempty" doc:"the average of their ratings, a number from 1 to 5"`
	Versions      []Release `json:"versions,omitempty" doc:"its versions, newest first; absent in lists. Only the newest ten have requested"`
}

// Columns implements op.Tabular.
func (Listing) Columns() []string {
	return []string{"id", "name", "publisher_id", "publisher_name", "kind", "latest_version", "visibility", "installs", "rating"}
}

// ETagVersion returns the version for the ETag header.
func (l Listing) ETagVersion() uint64 { return l.Version }

func (l *Row) show(v *op.View, withVersions bool) Listing {
	t := tallyOf(v.Now, l.ID)
	out := Listing{Row: *l, KeyWords: wordsOf(l.OriginKey), Installs: t.Installs, Reviews: t.Reviews, Rating: t.average()}
	out.PublisherName = state.OrZero(identity.Find(v, l.PublisherID)).DisplayName
	if !withVersions {
		return out
	}
	for x := range versions.Before(v, "", l.ID) {
		state.Charge(v, x.work())
		out.Versions = append(out.Versions, *x)
		if len(out.Versions) > 10 {
			out.Versions[len(out.Versions)-1].Requested = nil
		}
	}
	return out
}

// Input names a listing.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=lst" doc:"ID of the listing"`
}

const seenBy = "every active principal; for a private or archived listing, its publisher and cluster administrators"

// Get returns a listing with its versions.
var Get = op.NewQuery(Ops, op.Spec[Input, Listing]{
	Name: "get", Summary: "Show a listing with its versions, installs and rating.", Route: "GET /v1/listings/{id}",
	Access: op.Anyone("read").InHandler(seenBy, fault.NotFound), Example: Input{example.ID}, Result: example,
}, func(v *op.View, in Input) (Listing, error) {
	if _, err := findVisible(v, "read", in.ID); err != nil {
		return Listing{}, err
	}
	l, ok := Find(v, in.ID)
	if !ok || !l.visible(v) {
		return Listing{}, op.NotFound()
	}
	return l.show(v, true), nil
})

var example = Listing{
	Row: Row{
		ID: "lst_01890a5d0c1e7000a000000000000001", Name: "check-total", PublisherID: "alice", Kind: KindPlugin, Description: "Refuses negative totals",
		Visibility: Public, Status: Active, Latest: "1.0.0", Version: 1, CreatedAt: sample.Time, UpdatedAt: sample.Time,
	},
	PublisherName: "Alice", Installs: 12, Reviews: 2, Rating: op.Value("4.5"),
}
