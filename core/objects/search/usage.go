package search

import "slices"

// The numbers of columns and indexes that a table keeps for one user, and for all. One query can need a few more.
const (
	maxUsesOfUser = 48
	maxUses       = 128
)

// Usage records which columns and indexes of a table were needed, so that the table keeps only the recent ones.
type Usage struct {
	// uses has the most recent one last.
	uses []use
}

type use struct {
	name name
	// path is nil for an index. user has needed it last.
	path Path
	user string
}

// Use records the needs of a user, and returns the table without the columns and indexes that they displace. These are first the ones
// that the same user has not needed for the longest time, so one reader cannot displace the columns of others.
func (u *Usage) Use(t *Table, n *Needs, user string) *Table {
	if u.endsWith(n, user) {
		return t
	}
	needed := n.names()
	u.uses = slices.DeleteFunc(u.uses, func(x use) bool { return slices.Contains(needed, x.name) })
	others, own := len(u.uses), len(needed)
	for i := len(u.uses) - 1; i >= 0; i-- {
		if u.uses[i].user == user {
			own++
			if own > maxUsesOfUser {
				u.uses = slices.Delete(u.uses, i, i+1)
			}
		}
	}
	u.uses = slices.Delete(u.uses, 0, min(max(len(u.uses)+len(needed)-maxUses, 0), len(u.uses)))
	displaced := len(u.uses) < others
	for _, k := range n.columns {
		u.uses = append(u.uses, use{k.name, k.path, user})
	}
	for _, o := range n.orders {
		u.uses = append(u.uses, use{name: o.name, user: user})
	}
	if !displaced {
		return t
	}
	return t.keeping(u.has, true)
}

// endsWith reports whether the most recent uses are these.
func (u *Usage) endsWith(n *Needs, user string) bool {
	first := len(u.uses) - len(n.columns) - len(n.orders)
	return first >= 0 &&
		slices.EqualFunc(u.uses[first:][:len(n.columns)], n.columns, func(x use, k columnKey) bool { return x.name == k.name && x.user == user }) &&
		slices.EqualFunc(u.uses[first+len(n.columns):], n.orders, func(x use, o *order) bool { return x.name == o.name && x.user == user })
}

func (u *Usage) has(name name) bool {
	return slices.ContainsFunc(u.uses, func(x use) bool { return x.name == name })
}

// Trim returns the table without the spare columns that no query has needed.
func (u *Usage) Trim(t *Table) *Table { return t.keeping(u.has, false) }

// Paths returns the paths that were needed recently.
func (u *Usage) Paths() (paths []Path) {
	for _, x := range u.uses {
		if x.path != nil {
			paths = append(paths, x.path)
		}
	}
	return paths
}
