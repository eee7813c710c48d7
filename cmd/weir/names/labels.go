package names

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

const (
	// maxLabelCalls limits the calls for one table, and labelBatch the IDs in one call.
	maxLabelCalls = 50
	labelBatch    = 100
	// maxLabelPages limits the pages of a list that cannot select by IDs.
	maxLabelPages = 3
)

// TitleMembers are the members of the data that can name an object, the best one first.
var TitleMembers = []string{"title", "name", "subject", "label"}

// Labeler finds the names of IDs for a table. It only lists records, since the audit trail would record each failed get.
// After a refusal it makes no more calls, and it reports no errors.
type Labeler struct {
	Kinds  *Kinds
	Runner op.Runner
	// Scope is a scope whose members the caller may list. That list also names former members. It may be empty.
	Scope urn.ID
	// WithoutTitles leaves objects unnamed, since reading their titles is recorded.
	WithoutTitles bool

	stopped bool
	calls   int
	found   map[urn.ID]string

	contracts        map[typeInOrg][]contract.Contract
	contractsRefused bool
}

// Run implements op.Runner, within the limits of the labeler.
func (l *Labeler) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	l.calls++
	if l.stopped || l.calls > maxLabelCalls {
		return nil, errTooMany
	}
	reply, err := l.Runner.Run(ctx, call)
	if fault.Is(err, fault.InsufficientScope) || fault.Is(err, fault.PermissionDenied) || fault.Is(err, fault.Unauthenticated) {
		l.stopped = true
	}
	return reply, err
}

// Names returns the names that it finds for some IDs.
func (l *Labeler) Names(ctx context.Context, ids []urn.ID) map[urn.ID]string {
	l.calls, l.found = 0, map[urn.ID]string{}
	byKind := map[string][]string{}
	for _, id := range ids {
		kind := kindOfID(id)
		byKind[kind] = append(byKind[kind], string(id))
	}
	l.principals(ctx, byKind[Principal])
	l.scopes(ctx, byKind[urn.PrefixScope])
	if !l.WithoutTitles {
		l.titles(ctx, byKind[urn.PrefixObject])
	}
	for _, kind := range slices.Sorted(maps.Keys(byKind)) {
		if _, isSpecial := special[kind]; !isSpecial || kind == urn.PrefixKey {
			l.fromDirectory(ctx, l.Kinds.directories()[kind])
		}
	}
	return l.found
}

// kindOfID returns the prefix of the directory of an ID; empty for a text that is not an ID.
func kindOfID(id urn.ID) string {
	prefix, _, _ := strings.Cut(string(id), "_")
	_, invalid := urn.ParsePrincipal(string(id))
	switch {
	case urn.IsValid(id, urn.PrefixOrg):
		return urn.PrefixScope
	case urn.IsValidShape(id) && prefix != urn.PrefixUser && prefix != urn.PrefixService:
		return prefix
	case invalid == nil:
		return Principal
	}
	return ""
}

// eachBatch calls list with some of the IDs at a time. If a node of an earlier release refuses them, it calls list without any.
func eachBatch(ids []string, list func(ids string) error) {
	const maxText = 8192
	for len(ids) > 0 {
		n := min(len(ids), labelBatch)
		for len(strings.Join(ids[:n], ",")) > maxText {
			n /= 2 // custom IDs can be long
		}
		if err := list(strings.Join(ids[:n], ",")); err != nil {
			if f, ok := fault.Of(err); ok && slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Parameter == "ids" || i.Pointer == "/ids" }) {
				_ = list("") // the table then has fewer names
			}
			return
		}
		ids = ids[n:]
	}
}

func (l *Labeler) principals(ctx context.Context, ids []string) {
	eachBatch(ids, func(ids string) error {
		page, err := identity.List.Call(ctx, l, identity.ListInput{IDs: ids, Paging: full})
		for _, p := range page.Items {
			l.found[p.ID] = p.DisplayName
		}
		return err
	})
	isMissing := func(id string) bool {
		_, ok := l.found[urn.ID(id)]
		return !ok && urn.IsValid(urn.ID(id))
	}
	in := tenancy.MembersInput{ID: l.Scope, Names: true, ActiveOnly: new(false), Paging: full}
	for range maxLabelPages {
		if l.Scope == "" || !slices.ContainsFunc(ids, isMissing) {
			return
		}
		page, err := tenancy.Members.Call(ctx, l, in)
		for _, m := range page.Items {
			if m.DisplayName != "" {
				l.found[m.PrincipalID] = m.DisplayName
			}
		}
		if err != nil || !page.HasMore {
			return
		}
		in.Cursor = string(page.NextCursor)
	}
}

func (l *Labeler) scopes(ctx context.Context, ids []string) {
	eachBatch(ids, func(ids string) error {
		page, err := tenancy.List.Call(ctx, l, tenancy.ListInput{IDs: ids, Filter: tenancy.Filter{Archived: true}, Paging: full})
		for _, s := range page.Items {
			l.found[s.ID] = s.Name
		}
		return err
	})
}

// titles finds the titles of objects: the label of their contract, or else one of TitleMembers.
func (l *Labeler) titles(ctx context.Context, ids []string) {
	all := l.objectsByID(ctx, ids, titlePaths())
	for _, o := range all {
		l.found[o.ID] = titleOf(o.Data)
	}

	l.addLabels(ctx, all, l.found)
}

func titlePaths() []string {
	return slicesx.Map(TitleMembers, func(name string) string { return "data." + name })
}

func titleOf(data op.JSON) string {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(data, &members) // an erased object has no data
	for _, name := range TitleMembers {
		var title string
		if json.Unmarshal(members[name], &title) == nil && strings.TrimSpace(title) != "" {
			return title
		}
	}
	return ""
}

// fromDirectory reads the first pages of a kind of records.
func (l *Labeler) fromDirectory(ctx context.Context, d directory) {
	if d.noun == "" {
		return
	}
	for e, err := range d.lists[0](ctx, limited{l, l.calls + maxLabelPages}, "") {
		if err != nil {
			return
		}
		l.found[e.ID] = e.Name
	}
}

// limited is a labeler that ends a list after a number of calls.
type limited struct {
	*Labeler
	maxCalls int
}

// Run implements op.Runner.
func (l limited) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	if l.calls >= l.maxCalls {
		return nil, errTooMany
	}
	return l.Labeler.Run(ctx, call)
}
