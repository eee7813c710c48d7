// Package userdata exports the personal data of a user. It shows each record as the query for that record does, so the caller
// gets nothing that it could not read otherwise.
package userdata

import (
	"encoding/json"
	"slices"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/account"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/personal"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Ops is account.Ops with the declarations of this package.
var Ops = account.Ops

// The kinds of items that programs treat specially.
const (
	KindExport = "export"
	KindFile   = "file"
)

// ExportInput selects a user.
type ExportInput struct {
	ID urn.ID `json:"id" op:"path,id=principal" doc:"the user"`
	op.Paging
}

// ExportedItem is one record of an export, or the number of records that it omits.
type ExportedItem struct {
	Kind     string  `json:"kind" doc:"the kind of the record, such as principal, membership, object, file or audit_entry; the first item has the kind export"`
	Data     op.JSON `json:"data,omitempty" doc:"the record, as the query for its kind shows it"`
	Withheld int     `json:"withheld,omitempty" doc:"in place of data: the number of records of this kind that are omitted; add the numbers of all items"`
}

// Header is the data of the first item.
type Header struct {
	UserID     urn.ID `json:"user_id"`
	Revision   uint64 `json:"revision"`
	ExportedBy urn.ID `json:"exported_by"`
}

const action = "export"

// Export returns the personal data of a user, as of one revision.
var Export = op.NewQuery(Ops, op.Spec[ExportInput, op.Page[ExportedItem]]{
	Name:    "export",
	Summary: "List the personal data of a user, as of one revision.",
	Doc: "The items have only what you may read, and count the rest. They never contain credentials or the values of secrets. Agents, impersonations and keys " +
		"with permission scopes cannot call this. The audit trail records each page with data. To write a folder that also has the bytes of files, use weir user export.",
	Route: "GET /v1/users/{id}/export",
	Access: op.Or(op.Holding(action, op.ReadAudit), "users for themselves", func(v *op.View, in ExportInput) *op.Decision {
		if v.Caller.ID != in.ID || v.Caller.OrgID != "" {
			return nil
		}
		return &op.Decision{Allowed: true, Visible: true, Level: op.Own}
	}),
	Faults:  []fault.Code{fault.NotFound, fault.InvalidCursor, fault.Erased, fault.DependencyUnavailable},
	Example: ExportInput{ID: sample.User},
	Result: op.NewPage([]ExportedItem{
		{Kind: "identifier", Data: op.JSON(`{"identifier":"alice@example.com","since":"2026-01-01T00:00:00.000000Z"}`)},
		{Kind: kindObject, Withheld: 2},
	}, ""),
}, func(v *op.View, in ExportInput) (none op.Page[ExportedItem], err error) {
	if err := check(v, in.ID); err != nil {
		return none, err
	}
	op.EndProbe(v)
	p := &page{user: in.ID, limit: in.Size(), at: position{Revision: v.Revision()}}
	if in.Cursor != "" && (json.Unmarshal([]byte(in.Cursor), &p.at) != nil || p.at.Revision == 0 || p.at.Revision > v.Now.Revision()) {
		return none, op.ForeignCursor()
	}
	now := *v
	now.View, now.At = v.Now, v.Time
	p.now = &now
	var next op.Cursor
	v.AtRevision(p.at.Revision, func(past state.View) {
		then := *v
		if in.Cursor != "" {
			then.View, then.At = past, audit.TimeAt(v.Now, p.at.Revision)
		}
		p.then = &then
		next, err = p.fill()
	})
	if err != nil {
		return none, err
	}
	if len(p.items) > 0 {
		v.AuditRead(op.Record{
			Action: action, Entity: op.EntityPrincipal, TargetType: op.EntityPrincipal, TargetID: in.ID,
			Metadata: []fault.Member{{Name: "revision", Value: p.at.Revision}, {Name: "items", Value: uint64(len(p.items))}},
		})
	}
	return op.NewPage(p.items, next), nil
})

// check returns an error unless the caller's credential is unrestricted and the user exists. The access rule has refused agents and
// impersonations, as for every query that needs a cluster permission.
func check(v *op.View, user urn.ID) error {
	if len(v.Caller.Scopes) > 0 {
		f := fault.New(fault.InsufficientScope, "a key with permission scopes cannot export a user's data; log in, or use a key without scopes")
		return &op.AccessDenied{Fault: f, Action: action, Target: op.Principal(user)}
	}
	if p, ok := identity.Find(v, user); !ok || p.Kind != identity.KindUser {
		return fault.New(fault.NotFound, "there is no user with this ID; check it with user.list")
	}
	return personal.CheckPast(v.Now, user)
}

// position is where an export continues.
type position struct {
	Revision uint64 `json:"r"`
	// Section is the name of the current section; empty for the first one.
	Section string `json:"s,omitempty"`
	place
}

// place is the position within a section. Each section uses some of the fields.
type place struct {
	// Cursor is the cursor of a list, and Row the last key of a table.
	Cursor string `json:"c,omitempty"`
	Row    []byte `json:"k,omitempty"`
	// ScopeID and MembershipID identify the last membership.
	ScopeID      urn.ID `json:"sc,omitempty"`
	MembershipID urn.ID `json:"m,omitempty"`
	// Object is the position among the objects of an owner or an environment.
	Object objectPosition `json:"o,omitzero"`
	// AgentID is the last agent whose audit entries are complete, and Entry the last audit entry.
	AgentID urn.ID `json:"a,omitempty"`
	Entry   uint64 `json:"e,omitempty"`
}

// section is a part of an export. step adds items until the page is full or it has read enough, and reports whether the section has ended.
type section struct {
	name string
	step func(p *page) (ended bool, err error)
}

// sections returns the parts of an export in order.
func sections(v state.View) []section {
	return slices.Concat(
		[]section{{"", (*page).header}, {"login", (*page).login}, {"memberships", (*page).memberships}},
		recordSections(v),
		[]section{
			{"objects", (*page).ownedObjects},
			{"environment objects", (*page).environmentObjects},
			{"audit entries", (*page).entries},
			{"audit entries of agents", (*page).entriesOfAgents},
			{"reads", (*page).reads},
		},
	)
}

// One page covers at most maxSections sections, and ends once its records have pageBytes.
const (
	maxSections = 8
	pageBytes   = 1 << 20
)

// page collects the items of one call.
type page struct {
	user urn.ID
	// then is the state at the revision of the export, and now the newest one. Both have the caller's current rights.
	then, now *op.View
	at        position
	items     []ExportedItem
	// examined counts the records, including those that are omitted. size is the size of the others.
	limit, examined, size int
}

// fill adds the next items, and returns the cursor after them.
func (p *page) fill() (op.Cursor, error) {
	all := sections(p.now)
	first := slices.IndexFunc(all, func(s section) bool { return s.name == p.at.Section })
	if first < 0 {
		return "", op.ForeignCursor()
	}
	for i := first; i < first+maxSections && !p.full(); i++ {
		ended, err := all[i].step(p)
		if err != nil {
			return "", err
		}
		if !ended {
			break
		}
		if i == len(all)-1 {
			return "", nil
		}
		p.at.Section, p.at.place = all[i+1].name, place{}
	}
	cursor, err := json.Marshal(p.at)
	return op.Cursor(cursor), err
}

func (p *page) full() bool { return p.examined >= p.limit || p.size >= pageBytes }

// isOwn reports whether users export their own data.
func (p *page) isOwn() bool { return p.now.Caller.ID == p.user }

// add adds a record. It omits one that contains a token: the oldest objects were stored before nodes refused them.
func (p *page) add(kind string, data op.JSON) {
	if urn.ContainsToken(data) {
		p.withhold(kind)
		return
	}
	p.items = append(p.items, ExportedItem{Kind: kind, Data: data})
	p.examined++
	p.size += len(data)
}

// addValue is add for a record that is not encoded yet.
func (p *page) addValue(kind string, record any) error {
	data, err := op.Marshal(record)
	if err == nil {
		p.add(kind, data)
	}
	return err
}

// withhold counts a record that the export omits.
func (p *page) withhold(kind string) {
	p.examined++
	if last := len(p.items) - 1; last >= 0 && p.items[last].Kind == kind && p.items[last].Withheld > 0 {
		p.items[last].Withheld++
		return
	}
	p.items = append(p.items, ExportedItem{Kind: kind, Withheld: 1})
}

func (p *page) header() (bool, error) {
	return true, p.addValue(KindExport, Header{UserID: p.user, Revision: p.at.Revision, ExportedBy: p.now.Caller.ID})
}
