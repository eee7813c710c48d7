package threeway

import (
	"slices"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/rename"
)

// Rebase returns a base and a draft that have the original's values wherever the draft equals its base. The other
// paths keep both values, so a later Merge finds the same changes and conflicts.
func Rebase(renamed rename.Fields, base, draft, original canon.Value) (nextBase, nextDraft canon.Value) {
	before := versions{base, draft, original}
	next := versions{original: original}
	next.base, next.draft = rebaseMaps(base, draft, original)

	// A renamed field follows the original at all of its paths or at none, or it could get two values.
	for rest := slices.Clone(renamed); ; {
		i := slices.IndexFunc(rest, func(f rename.Field) bool { return next.followsPartly(before, f) })
		if i < 0 {
			return next.base, next.draft
		}

		for _, path := range rest[i] {
			next.base = with(next.base, path[:1], member(base, path[0]))
			next.draft = with(next.draft, path[:1], member(draft, path[0]))
		}

		rest = slices.Delete(rest, i, i+1)
	}
}

// followsPartly reports whether the original has changed a field, and the versions after a rebase still differ in it.
func (all versions) followsPartly(before versions, f rename.Field) bool {
	paths := before.reachable(f)
	if !differAt(paths, before.base, before.original) {
		return false
	}

	return differAt(paths, all.base, all.original) || differAt(paths, all.draft, all.original)
}

func rebaseMaps(base, draft, original canon.Value) (nextBase, nextDraft canon.Value) {
	nextBase.Kind = canon.Object
	nextDraft.Kind = canon.Object
	for _, name := range allNames(base, draft, original) {
		was, is := rebaseValues(member(base, name), member(draft, name), member(original, name))
		appendMember(&nextBase, name, was)
		appendMember(&nextDraft, name, is)
	}

	return nextBase, nextDraft
}

func rebaseValues(base, draft, original *canon.Value) (nextBase, nextDraft *canon.Value) {
	if Equal(draft, base) {
		return original, original
	}

	// A draft that adds an empty map has no change inside it.
	addsMembers := base == nil && isMap(draft) && len(draft.Members) > 0
	if isMap(draft) && isMap(original) && (isMap(base) || addsMembers) {
		was, is := rebaseMaps(orNull(base), *draft, *original)
		return &was, &is
	}

	return base, draft
}

// Amend returns target with the result of value at each path at which before and after differ. value gets the path and
// the value of target there; nil stands for an absent member.
func Amend(target, before, after canon.Value, value func(path []string, has *canon.Value) *canon.Value) canon.Value {
	var amend func(path []string, target, before, after canon.Value) canon.Value
	amend = func(path []string, target, before, after canon.Value) canon.Value {
		amended := canon.Value{Kind: canon.Object}
		for _, name := range allNames(target, before, after) {
			has := member(target, name)
			was := member(before, name)
			is := member(after, name)
			switch {
			case Equal(was, is):
			case isMap(has) && isMap(is):
				has = new(amend(append(slices.Clip(path), name), *has, orNull(was), *is))
			default:
				has = value(append(slices.Clip(path), name), has)
			}

			appendMember(&amended, name, has)
		}

		return amended
	}

	return amend(nil, target, before, after)
}

// Pick returns the parts of a map at some paths. A path ends early at a value other than a map, such as a list.
func Pick(v canon.Value, paths [][]string) canon.Value {
	picked := canon.Value{Kind: canon.Object}
	for _, path := range paths {
		for depth := 1; depth <= len(path); depth++ {
			value := at(v, path[:depth])
			if !isMap(value) || depth == len(path) {
				picked = with(picked, path[:depth], value)
				break
			}

			picked = withMap(picked, path[:depth])
		}
	}

	return picked
}

// allNames returns the names of the members of some maps, each once, in canonical order.
func allNames(maps ...canon.Value) []string {
	var all canon.Value
	for _, v := range maps {
		named := canon.Value{Kind: canon.Object, Members: make([]canon.Member, len(v.Members))}
		for i := range v.Members {
			named.Members[i] = canon.Member{Name: v.Members[i].Name, Value: canon.Value{Kind: canon.Bool}}
		}

		all = canon.Merge(all, named)
	}

	return names(all, canon.Value{})
}

func appendMember(v *canon.Value, name string, value *canon.Value) {
	if value != nil {
		v.Members = append(v.Members, canon.Member{Name: name, Value: *value})
	}
}
