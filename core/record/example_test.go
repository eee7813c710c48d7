package record_test

import (
	"cmp"

	"github.com/weir-store/weir/core/access/owned"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/record"
	"github.com/weir-store/weir/core/urn"
)

// Ops are the operations on bookmarks.
var Ops = &op.Set{Noun: "bookmark", Group: "Data model", Short: "Share links in a scope", InOrgs: true, Doc: "A bookmark is a link with a name."}

const since = 11

// Bookmark is a link with a name.
type Bookmark struct {
	record.Header `cbor:"1,keyasint"`
	URL           string `cbor:"2,keyasint" json:"url" doc:"the link"`
}

var bookmarks = record.Declare(Ops, record.Kind[Bookmark]{
	Entity: "bookmark", Prefix: "snp", Noun: "bookmark", Since: since,
	Spaces:   record.NewSpaces(0xEF00, "tenancy", "bookmark"),
	Content:  func(b *Bookmark) []any { return []any{&b.URL} },
	Manage:   owned.Managers,
	See:      owned.ScopeReader,
	PerOwner: 100, PerScope: 20,
})

var example = Bookmark{record.ExampleHeader("snp", "manual"), "https://example.com/manual"}

// CreateInput describes a new bookmark.
type CreateInput struct {
	Name    string `json:"name" op:"required,compared,min=1,max=128" doc:"its name"`
	ScopeID urn.ID `json:"scope_id,omitempty" op:"id=scp|org" doc:"the scope whose readers see it"`
	URL     string `json:"url" op:"required,compared,min=1,max=2048" doc:"the link"`
}

// Create creates a bookmark.
var Create = op.NewCommand(Ops, op.Spec[CreateInput, Bookmark]{
	Name: "create", Since: since, Summary: "Create a bookmark.", Route: "POST /v1/bookmarks", Status: 201,
	Access: op.Anyone("create").InHandler("every active principal; in a scope, its administrators",
		fault.NotFound, fault.PermissionDenied, fault.LimitExceeded, fault.ScopeFrozen, fault.OrgNotActive, fault.TenantContextMissing),
	Undo:    op.Reversible("bookmark.archive"),
	Example: CreateInput{Name: example.Name, URL: example.URL}, Result: example,
}, func(tx *op.Tx, in CreateInput) (Bookmark, error) {
	return bookmarks.Create(tx, Bookmark{record.Header{Name: in.Name, ScopeID: in.ScopeID}, in.URL})
})

// Input names a bookmark.
type Input struct {
	ID urn.ID `json:"id" op:"path,id=snp" doc:"ID of the bookmark"`
}

// Get returns a bookmark.
var Get = op.NewQuery(Ops, op.Spec[Input, Bookmark]{
	Name: "get", Summary: "Show a bookmark.", Route: "GET /v1/bookmarks/{id}",
	Access: bookmarks.Seen("read"), Example: Input{example.ID}, Result: example,
}, func(v *op.View, in Input) (Bookmark, error) { return bookmarks.Get(v, in.ID) })

// List returns a page of bookmarks.
var List = op.NewQuery(Ops, op.Spec[record.ListInput, op.Page[Bookmark]]{
	Name: "list", Summary: "List bookmarks.", Route: "GET /v1/bookmarks",
	Access: op.Anyone("list"), Cursor: []string{bookmarks.Prefix}, Result: op.NewPage([]Bookmark{example}, ""),
}, bookmarks.List)

// UpdateInput contains the fields to change.
type UpdateInput struct {
	Input
	Name string `json:"name,omitempty" op:"compared,min=1,max=128" doc:"its name"`
	URL  string `json:"url,omitempty" op:"compared,min=1,max=2048" doc:"the link"`
}

// Update changes a bookmark.
var Update = op.NewCommand(Ops, op.Spec[UpdateInput, Bookmark]{
	Name: "update", Since: since, Summary: "Change a bookmark.", Route: "PATCH /v1/bookmarks/{id}",
	Access: bookmarks.Changed("update"), Undo: op.Reversible("bookmark.update"), Versioned: true, Faults: []fault.Code{fault.VersionConflict},
	Example: UpdateInput{Input: Input{example.ID}, URL: "https://example.com/docs"}, Result: example,
}, func(tx *op.Tx, in UpdateInput) (Bookmark, error) {
	return bookmarks.Change(tx, "update", in.ID, func(b *Bookmark) error {
		b.Name, b.URL = cmp.Or(in.Name, b.Name), cmp.Or(in.URL, b.URL)
		return nil
	})
})

// Archive ends a bookmark.
var Archive = op.NewCommand(Ops, op.Spec[Input, Bookmark]{
	Name: "archive", Since: since, Summary: "Archive a bookmark.", Route: "DELETE /v1/bookmarks/{id}",
	Access: bookmarks.Managed("archive"), Undo: op.Reversible("a rollback"), Relief: true,
	Example: Input{example.ID}, Result: example,
}, func(tx *op.Tx, in Input) (Bookmark, error) { return bookmarks.Archive(tx, in.ID) })
