package names

import (
	"cmp"
	"context"
	"errors"
	"iter"
	"maps"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/connector/marketplace"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Kinds are the kinds of records that a program knows. They are derived from its operations on first use.
type Kinds struct {
	catalog func() *op.Catalog
	// directories returns the directories by the first id prefix of a field.
	directories func() map[string]directory
}

// KindsOf returns the kinds of records that the sets declare.
func KindsOf(sets ...*op.Set) *Kinds {
	catalog := sync.OnceValue(func() *op.Catalog { return op.NewCatalog(sets...) })
	return &Kinds{
		catalog:     catalog,
		directories: sync.OnceValue(func() map[string]directory { return directoriesOf(catalog()) }),
	}
}

// PrefixesOf returns the id prefixes of the entity with a name such as webhook; none if it is unknown.
func (k *Kinds) PrefixesOf(entity string) []string {
	if e, ok := k.catalog().Entity(entity); ok {
		return e.Prefixes
	}
	return nil
}

// directoriesOf returns a directory for each noun whose query NOUN.list needs no input and returns a page of ids and names.
func directoriesOf(c *op.Catalog) map[string]directory {
	all := map[string]directory{}
	for _, o := range c.Operations() {
		if o.Verb != "list" || !o.Paged || !has(o.Output.Row(), "id") || !has(o.Output.Row(), "name") ||
			slices.ContainsFunc(o.Input.Fields, func(f *op.Field) bool { return f.Required || f.Path }) {
			continue
		}
		if name, prefixes := kindOf(c, o.Noun); len(prefixes) > 0 {
			all[prefixes[0]] = directory{noun: strings.ReplaceAll(name, "_", " "), lists: listersOf(o), filtered: has(o.Input, filter)}
		}
	}
	maps.Copy(all, special)
	return all
}

// kindOf returns the name and the id prefixes of the entities of a noun. The entity inbox_source, for example, has the ids of inbox.get.
func kindOf(c *op.Catalog, noun string) (name string, prefixes []string) {
	if get, ok := c.Lookup(noun + ".get"); ok {
		if id, ok := get.Input.Field("id"); ok {
			prefixes = id.Prefixes
		}
	}
	for _, e := range c.Entities() {
		if len(e.Prefixes) > 0 && (e.Name == noun || slices.Equal(e.Prefixes, prefixes)) {
			return e.Name, e.Prefixes
		}
	}
	return noun, prefixes
}

func has(s *op.Shape, field string) bool {
	_, ok := s.Field(field)
	return ok
}

// listersOf returns the lister of a query, and another for archived or discarded entities if the query can select them.
func listersOf(list *op.Operation) []lister {
	listers := []lister{listerOf(list, "", "")}
	for _, name := range []string{"status", "lifecycle"} {
		for _, status := range []string{archived, discarded} {
			if f, ok := list.Input.Field(name); ok && slices.Contains(f.Enum, status) {
				listers = append(listers, listerOf(list, name, status))
			}
		}
	}
	return listers
}

// maxSearched is the number of entities that a lookup reads from a list.
const maxSearched = 10_000

var errTooMany = errors.New("there are too many records to search them by name; use the ID")

// listerOf returns the lister of a query. If statusField is set, it lists the entities with that status, and only for a name.
func listerOf(list *op.Operation, statusField, status string) lister {
	query := op.Query[map[string]any, op.Page[map[string]any]]{Operation: list}
	return func(ctx context.Context, r op.Runner, name string) iter.Seq2[Entry, error] {
		return func(yield func(Entry, error) bool) {
			in := map[string]any{"limit": op.MaxLimit}
			if statusField != "" {
				in[statusField] = status
			}
			byName, ok := list.Input.Field("name")
			if ok && name != "" {
				in["name"] = name
			}
			if name == "" && statusField != "" || ok && byName.Max > 0 && int64(utf8.RuneCountInString(name)) > byName.Max {
				return
			}
			read := 0
			for item, err := range client.Pages(ctx, r, query, in) {
				read++
				if read > maxSearched {
					err = errTooMany
				}
				if !yield(entryOf(list, item), err) || err != nil {
					return
				}
			}
		}
	}
}

func entryOf(list *op.Operation, item map[string]any) Entry {
	text := func(member string) string {
		s, _ := item[member].(string)
		return s
	}
	e := Entry{ID: urn.ID(text("id")), Name: text("name"), ended: ended(cmp.Or(text("lifecycle"), text("state"), text("status")))}
	if !has(list.Input, filter) && !slices.Contains(ownLists, list.Name) {
		e.scope = urn.ID(text("scope_id"))
	}
	switch list {
	case marketplace.List.Operation:
		e.owner = "published by " + text("publisher_id") + " (" + text("publisher_name") + ")"
	case integrations.List.Operation:
		e.owner = "of " + cmp.Or(text("org_id"), "the cluster")
	}
	return e
}
