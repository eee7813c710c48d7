package marketplace

import (
	"fmt"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Reviews are the operations on reviews.
var Reviews = &op.Set{Noun: "review", Group: "Extensions", Short: "Rate the listings that you have installed", InOrgs: true, Doc: "Each principal " +
	"that has installed a listing can give it one public review."}

// Review is the opinion of an installer.
type Review struct {
	ReviewerID urn.ID     `cbor:"1,keyasint" json:"reviewer_id" doc:"the principal that has installed the listing"`
	Rating     uint64     `cbor:"2,keyasint,omitempty" json:"rating,omitempty" doc:"from 1 to 5; absent after the review was removed"`
	Text       string     `cbor:"3,keyasint,omitempty" json:"text,omitempty" doc:"plain text"`
	UpdatedAt  state.Time `cbor:"4,keyasint,omitempty" json:"updated_at,omitzero" doc:"time of the last change"`
	Hidden     bool       `cbor:"5,keyasint,omitempty" json:"hidden,omitempty" doc:"whether a cluster administrator has hidden your reviews of the listing"`
}

// installer is a principal that has installed a listing. It is known to others only while its review counts.
type installer struct {
	ListingID urn.ID `cbor:"1,keyasint"`
	Review    `cbor:"2,keyasint"`
}

func (i *installer) counts() bool { return i.Rating > 0 && !i.Hidden }

func (i *installer) key() []any { return []any{i.ListingID, string(i.ReviewerID)} }

// tally sums up the installers of a listing.
type tally struct {
	ListingID urn.ID `cbor:"1,keyasint"`
	Installs  uint64 `cbor:"2,keyasint,omitempty"`
	Reviews   uint64 `cbor:"3,keyasint,omitempty"`
	Stars     uint64 `cbor:"4,keyasint,omitempty"`
}

var (
	counting = state.IndexOn(key.Declare(key.Space{ID: 0xE335, Layer: "connectors", Name: "listing_review", Volatile: true}),
		func(i *installer) []any { return state.If(i.counts(), i.key()...) })
	installers = state.TableOn(key.Declare(key.Space{ID: 0xE334, Layer: "connectors", Name: "listing_installer", Volatile: true}), (*installer).key, counting)
	tallies    = state.TableOn(key.Declare(key.Space{ID: 0xE336, Layer: "connectors", Name: "listing_tally", Volatile: true}),
		func(t *tally) []any { return []any{t.ListingID} })
)

func tallyOf(v state.View, listing urn.ID) tally {
	return *tallies.FindOr(v, &tally{ListingID: listing})
}

// average returns the average rating with at most two decimals; nil without reviews.
func (t *tally) average() op.Value {
	if t.Reviews == 0 {
		return nil
	}
	hundredths := (200*t.Stars + t.Reviews) / (2 * t.Reviews)
	return op.Value(strings.TrimRight(fmt.Sprintf("%d.%02d", hundredths/100, hundredths%100), ".0"))
}

// addInstaller counts the caller, unless it has installed the listing before.
func (l *Row) addInstaller(tx *op.Tx) {
	i := &installer{l.ID, Review{ReviewerID: tx.Caller.ID}}
	if installers.Has(tx, installers.Key(i.key()...)) {
		return
	}
	installers.Insert(tx.Tx, i)
	t := tallyOf(tx, l.ID)
	reindex(tx, l, t.Installs, l, t.Installs+1)
	t.Installs++
	tallies.Put(tx.Tx, &t)
}

// set replaces the review of an installer, and updates the tally.
func (i *installer) set(tx *op.Tx, r Review) {
	t := tallyOf(tx, i.ListingID)
	if i.counts() {
		t.Reviews, t.Stars = t.Reviews-1, t.Stars-i.Rating
	}
	i.Review = r
	if i.counts() {
		t.Reviews, t.Stars = t.Reviews+1, t.Stars+i.Rating
	}
	installers.Put(tx.Tx, i)
	tallies.Put(tx.Tx, &t)
}

// installerEntry returns an audit entry about an installer. Its target is not the listing, whose publisher must not learn who installs it.
func installerEntry(principal urn.ID, action string, listing urn.ID) op.Record {
	return op.Record{Action: action, Entity: EntityInstaller, TargetID: principal, Metadata: []fault.Member{{Name: "listing_id", Value: string(listing)}}}
}

// hideReview hides the review of a principal, unless the ID is empty. A later review of that principal stays hidden.
func (l *Row) hideReview(tx *op.Tx, reviewer urn.ID) *fault.Fault {
	if reviewer == "" {
		return nil
	}
	i, ok := installers.Find(tx, l.ID, string(reviewer))
	if !ok || i.Rating == 0 {
		return fault.New(fault.NotFound, "this principal has no review of the listing; review.list shows the reviewers")
	}
	hidden := i.Review
	if !i.Hidden {
		hidden.Hidden = true
		i.set(tx, hidden)
		tx.Record(installerEntry(reviewer, "hide", l.ID))
	}
	return nil
}

// ReviewInput is the input of PutReview.
type ReviewInput struct {
	Input
	Rating op.Patch[uint64] `json:"rating,omitzero" op:"required,min=1,max=5" doc:"from 1 to 5; null removes your review"`
	Text   string           `json:"text,omitempty" op:"max=4096" doc:"up to 4,096 characters of plain text"`
}

var exampleReview = Review{ReviewerID: "bob", Rating: 5, Text: "Does what it describes.", UpdatedAt: sample.Time}

// PutReview sets or removes the review of the caller.
var PutReview = op.NewCommand(Reviews, op.Spec[ReviewInput, Review]{
	Name: "put", Since: feature.Marketplace, Summary: "Set or remove your review of a listing that you have installed.",
	Route:   "PUT /v1/listings/{id}/review",
	Doc:     "The review is public with your ID.",
	Access:  op.Anyone("update").InHandler("principals that have installed the listing, except its publisher", fault.NotFound, fault.PermissionDenied),
	Example: ReviewInput{Input: Input{example.ID}, Rating: op.Put(exampleReview.Rating), Text: exampleReview.Text}, Result: exampleReview,
	Undo: op.Final(fault.Reason("review-has-no-history", "reviews have no history; replace it with review.put")),
}, func(tx *op.Tx, in ReviewInput) (none Review, _ error) {
	l, err := findVisible(tx.View(), "update", in.ID)
	if err != nil {
		return none, err
	}
	i, ok := installers.Find(tx, l.ID, string(tx.Caller.ID))
	if !ok || l.PublisherID == tx.Caller.ID {
		return none, l.denied("update", "only principals that have installed a listing can review it, and its publisher cannot; install it first")
	}
	r, action := Review{ReviewerID: i.ReviewerID, Hidden: i.Hidden}, "delete"
	if in.Rating.Value != nil {
		r.Rating, r.Text, r.UpdatedAt, action = *in.Rating.Value, in.Text, tx.Time(), "update"
	}
	if r.Rating != i.Rating || r.Text != i.Text {
		i.set(tx, r)
		tx.Record(installerEntry(i.ReviewerID, action, l.ID))
	}
	return i.Review, nil
})

// ReviewsInput is the input of ListReviews.
type ReviewsInput struct {
	Input
	op.Paging
}

// ListReviews returns the reviews that count.
var ListReviews = op.NewQuery(Reviews, op.Spec[ReviewsInput, op.Page[Review]]{
	Name: "list", Summary: "List the reviews of a listing, by reviewer.", Route: "GET /v1/listings/{id}/reviews",
	Doc:    "Reviews have no history: the result is always the current one.",
	Access: op.Anyone("list").InHandler(seenBy, fault.NotFound), Example: ReviewsInput{Input: Input{example.ID}}, Result: op.NewPage([]Review{exampleReview}, ""),
}, func(v *op.View, in ReviewsInput) (op.Page[Review], error) {
	l, err := findVisible(v, "list", in.ID)
	if err != nil {
		return op.Page[Review]{}, err
	}
	rows := counting.Scan(v.Now, state.AfterPart(in.Cursor, counting.Space, l.ID))
	return op.PageBy(rows, in.Paging, func(i *installer) (Review, bool) { return i.Review, true }, func(i *installer) op.Cursor { return op.Cursor(i.ReviewerID) }), nil
})

var _ = personal.Declare(Ops, installers, personal.Rows[installer]{
	Of:  func(s *personal.Subject, i *installer) bool { return s.Is(i.ReviewerID) },
	End: func(tx *op.Tx, i *installer) { i.set(tx, Review{ReviewerID: i.ReviewerID}) },
})
