package redaction

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
)

// Deny rules protect paths with the syntax of redaction rules. A protected path also steps into the lists that it does not name, as the
// path of a query does. Otherwise a value could be wrapped in a list, and filters would still find it.

// Overlap reports whether a reading of one path is equal to a reading of another, or leads into it.
func Overlap(a, b string) bool {
	return slices.ContainsFunc(datapath.Readings(a), func(path datapath.Path) bool {
		return slices.ContainsFunc(datapath.Readings(b), path.Overlaps)
	})
}

// Pointer returns the JSON Pointer of a path, up to the first list that it names.
func Pointer(path datapath.Path) string {
	var pointer strings.Builder
	for _, step := range path {
		pointer.WriteString("/" + canon.Pointer(step.Name))
		if step.Lists > 0 {
			break
		}
	}

	return pointer.String()
}

// Named reports whether a merge patch sets or removes a path, a part of it, or a value around it.
func Named(path datapath.Path, patch canon.Value) bool {
	for _, step := range path {
		if patch.Kind != canon.Object {
			return true
		}

		member, found := patch.Get(step.Name)
		if !found || step.Lists > 0 {
			return found
		}

		patch = member
	}

	return true
}

// Changed reports for each path whether two documents differ in it. The elements of lists are compared by their position, and numbers by
// their value. Null differs from a missing member. The result is part of the feature level.
func Changed(paths []datapath.Path, before, after canon.Value) []bool {
	root, ends := &comparison{}, make([]*comparison, len(paths))
	for i, path := range paths {
		ends[i] = root.add(path.Names())
	}
	root.descend(&before, &after)
	changed := make([]bool, len(paths))
	for i, end := range ends {
		changed[i] = end.differs
		if path := paths[i]; path[len(path)-1].Lists > 0 {
			changed[i] = end.elementsDiffer
		}
	}
	return changed
}

// comparison is a position in the tree of the compared paths.
type comparison struct {
	members map[string]*comparison
	// isEnd reports that a path ends here. For elementsDiffer, an empty list equals a missing member.
	isEnd, differs, elementsDiffer bool
}

// add adds a path, and returns its end.
func (c *comparison) add(names []string) *comparison {
	for _, name := range names {
		if c.members == nil {
			c.members = map[string]*comparison{}
		}
		if c.members[name] == nil {
			c.members[name] = &comparison{}
		}
		c = c.members[name]
	}
	c.isEnd = true
	return c
}

// compare compares two values at the position, and below it. A missing one is nil.
func (c *comparison) compare(before, after *canon.Value) {
	if c.isEnd && (before == nil || after == nil || !before.Equivalent(*after)) {
		c.differs = true
		c.elementsDiffer = c.elementsDiffer || !isEmpty(before) || !isEmpty(after)
	}
	if c.members != nil {
		c.descend(before, after)
	}
}

// descend compares the members of two values, also within their elements.
func (c *comparison) descend(before, after *canon.Value) {
	var was, is canon.Value
	if before != nil {
		was = *before
	}
	if after != nil {
		is = *after
	}
	for i := range max(len(was.Elems), len(is.Elems)) {
		c.descend(elementAt(was, i), elementAt(is, i))
	}
	for i := range was.Members {
		if below := c.members[was.Members[i].Name]; below != nil {
			below.compare(&was.Members[i].Value, memberOf(is, was.Members[i].Name))
		}
	}
	for i := range is.Members {
		if below := c.members[is.Members[i].Name]; below != nil && memberOf(was, is.Members[i].Name) == nil {
			below.compare(nil, &is.Members[i].Value)
		}
	}
}

func elementAt(v canon.Value, i int) *canon.Value {
	if i < len(v.Elems) {
		return &v.Elems[i]
	}
	return nil
}

func memberOf(v canon.Value, name string) *canon.Value {
	if member, ok := v.Get(name); ok {
		return new(member)
	}
	return nil
}

func isEmpty(v *canon.Value) bool { return v == nil || v.Kind == canon.Array && len(v.Elems) == 0 }
