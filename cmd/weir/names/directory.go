package names

import (
	"context"
	"iter"
	"slices"
	"strings"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/identity/apikey"
	"github.com/weir-store/weir/core/identity/identifier"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
)

// Entry is an entity with one of its names.
type Entry struct {
	ID   urn.ID
	Name string
	// ended reports that the entity is archived or revoked, and unique that the name is a slug or an
	// e-mail address.
	ended, unique bool
	// scope is the scope of the entity, if the list does not show whether the caller sees it only by an offer.
	scope urn.ID
	// owner is the publisher of a listing or the organization of a plugin, within which the name is unique.
	owner string
}

// lister returns the entities of a type that the caller can see; with a name, at least those that
// have it.
type lister func(ctx context.Context, r op.Runner, name string) iter.Seq2[Entry, error]

// listOf returns the lister for a query. input reports false if the query cannot find the name.
func listOf[In, T any](list op.Query[In, op.Page[T]], input func(name string) (In, bool), show func(item T, name string) Entry) lister {
	return func(ctx context.Context, r op.Runner, name string) iter.Seq2[Entry, error] {
		return func(yield func(Entry, error) bool) {
			in, ok := input(name)
			if !ok {
				return
			}
			for item, err := range client.Pages(ctx, r, list, in) {
				if !yield(show(item, name), err) {
					return
				}
			}
		}
	}
}

const maxSlug, archived, discarded = 63, "archived", "discarded"

var (
	full = op.Paging{Limit: op.MaxLimit}

	scopes = listOf(tenancy.List,
		func(name string) (tenancy.ListInput, bool) {
			return tenancy.ListInput{Filter: tenancy.Filter{Name: name, Archived: name != ""}, Paging: full}, true
		},
		func(s tenancy.Scope, _ string) Entry { return Entry{ID: s.ID, Name: s.Name, ended: ended(s.Status)} })
	slugs = listOf(tenancy.List,
		func(slug string) (tenancy.ListInput, bool) {
			return tenancy.ListInput{Filter: tenancy.Filter{Slug: strings.ToLower(slug)}}, slug != "" && len(slug) <= maxSlug
		},
		func(s tenancy.Scope, slug string) Entry {
			return Entry{ID: s.ID, Name: strings.ToLower(slug), unique: true}
		})
	// hostedOrgs is for hosts, which see all organizations, but not as scopes.
	hostedOrgs = listOf(org.List,
		func(name string) (org.ListInput, bool) { return org.ListInput{Query: name, Paging: full}, true },
		func(o org.Org, name string) Entry {
			e := Entry{ID: o.ID, ended: ended(o.Status)}
			if o.Slug != nil && (name == "" || strings.EqualFold(*o.Slug, name)) {
				e.Name, e.unique = *o.Slug, !e.ended
			} else if o.Name != nil {
				e.Name = *o.Name
			}
			return e
		})
	// Users choose their display names, so an address is not compared with them.
	principals = listOf(identity.List,
		func(name string) (identity.ListInput, bool) {
			return identity.ListInput{Query: name, Paging: full}, !strings.Contains(name, "@")
		},
		func(p identity.Principal, _ string) Entry {
			return Entry{ID: p.ID, Name: p.DisplayName, ended: ended(p.Lifecycle)}
		})
	addresses = listOf(identifier.Find,
		func(address string) (identifier.FindInput, bool) {
			return identifier.FindInput{Email: address}, strings.Contains(address, "@")
		},
		func(p identity.Principal, address string) Entry { return Entry{ID: p.ID, Name: address, unique: true} })
	keys = listOf(apikey.Mine,
		func(string) (apikey.MineInput, bool) { return apikey.MineInput{Paging: full}, true },
		func(k apikey.Issued, _ string) Entry { return Entry{ID: k.ID, Name: k.Name, ended: ended(k.Status)} })
	// A name is repeated in other namespaces and versions, so only the whole URN identifies an entry.
	urns = listOf(registry.Query,
		func(text string) (registry.QueryInput, bool) {
			u, f := urn.ParseURN(text)
			return registry.QueryInput{Kind: u.Kind, Namespace: u.Namespace, Paging: full}, f == nil
		},
		func(e registry.Entry, _ string) Entry { return Entry{ID: e.ID, Name: e.URN} })
	objectList = listOf(objects.List,
		func(string) (objects.ListInput, bool) { return objects.ListInput{Order: "-created_at"}, true },
		func(o objects.Object, _ string) Entry { return Entry{ID: o.ID} })
)

// factors lists the caller's second factors, whose query has no pages.
func factors(ctx context.Context, r op.Runner, _ string) iter.Seq2[Entry, error] {
	return func(yield func(Entry, error) bool) {
		out, err := auth.ListFactors.Call(ctx, r, auth.FactorsInput{})
		if err != nil {
			yield(Entry{}, err)
		}
		for _, f := range out.Methods {
			if !yield(Entry{ID: f.ID, Name: f.Name}, nil) {
				return
			}
		}
	}
}

func ended(status string) bool {
	return slices.Contains([]string{archived, discarded, "revoked", "expired", "rejected"}, status)
}

// Principal is the prefix option of fields that accept every form of principal id.
const Principal = "principal"

// directory contains the lists for a type of entity.
type directory struct {
	// noun is empty if the entities have no names.
	noun  string
	lists []lister
	// fallback is used if the lists have no result. Most callers may not use it.
	fallback lister
	// filtered reports that the lists can omit offers.
	filtered bool
}

// special contains the directories that do not follow from the catalog, because their names are not the member name of NOUN.list.
var special = map[string]directory{
	urn.PrefixOrg:      {"organization", []lister{slugs, scopes}, hostedOrgs, true},
	urn.PrefixScope:    {"scope", []lister{slugs, scopes}, hostedOrgs, true},
	Principal:          {"principal", []lister{principals}, addresses, true},
	urn.PrefixUser:     {"principal", []lister{principals}, addresses, true},
	urn.PrefixService:  {"principal", []lister{principals}, nil, true},
	urn.PrefixKey:      {"API key", []lister{keys}, nil, false},
	urn.PrefixFactor:   {"second factor", []lister{factors}, nil, false},
	urn.PrefixRegistry: {"registry entry", []lister{urns}, nil, false},
	urn.PrefixObject:   {"", []lister{objectList}, nil, false},
}

// All returns the entities with one of the id prefixes that the caller can see by more than an offer, until a
// request fails.
func (k *Kinds) All(ctx context.Context, r op.Runner, prefixes []string) iter.Seq[Entry] {
	return func(yield func(Entry) bool) {
		known := acceptedScopes{}
		for _, list := range k.directories()[prefixes[0]].lists {
			for e, err := range list(ctx, withoutOffers{r}, "") {
				accepted := false
				if err == nil {
					accepted, err = known.contain(ctx, r, e.scope)
				}
				if err != nil || accepted && accepts(prefixes, e.ID) && !yield(e) {
					return
				}
			}
		}
	}
}

// accepts reports whether an id has one of the prefixes.
func accepts(prefixes []string, id urn.ID) bool {
	return prefixes[0] == Principal || urn.IsValid(id, prefixes...)
}
