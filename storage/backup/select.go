package backup

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Newest returns the backup with the highest revision that passes the filter. It returns nil
// if they belong to several clusters, whose revisions cannot be compared.
func Newest(all []Listed, passes func(m *Manifest) bool) *Manifest {
	var newest *Manifest
	for _, l := range all {
		if l.Manifest == nil || passes != nil && !passes(l.Manifest) {
			continue
		}
		if newest != nil && newest.ClusterID != l.Manifest.ClusterID {
			return nil
		}
		if newest == nil || !newest.Follows(l.Manifest) {
			newest = l.Manifest
		}
	}
	return newest
}

// Limit selects the backups up to a revision and a time. A zero member allows all.
type Limit struct {
	Revision uint64
	Time     time.Time
}

// Allows reports whether a backup is within the limit. The time of its creation is known to the second, so a time within that
// second is compared with the newest change that it contains.
func (l Limit) Allows(m *Manifest) bool {
	if !l.AllowsID(m.ID) {
		return false
	}
	created := TimeOf(m.ID)
	if !l.Time.After(created) || l.Time.Sub(created) >= time.Second {
		return true
	}
	changed, err := time.Parse(time.RFC3339Nano, m.Time)
	return err == nil && !changed.After(l.Time)
}

// AllowsID is Allows for a backup whose manifest cannot be read.
func (l Limit) AllowsID(id string) bool {
	return (l.Revision == 0 || revisionOf(id) <= l.Revision) && (l.Time.IsZero() || !TimeOf(id).After(l.Time))
}

// MayFollow reports whether the backup with an ID may be newer than another one.
func MayFollow(id string, m *Manifest) bool {
	return revisionOf(id) >= m.Revision || TimeOf(id).After(TimeOf(m.ID))
}

// revisionOf returns the revision in the ID of a backup.
func revisionOf(id string) uint64 {
	_, rest, _ := strings.Cut(id, "-r")
	digits, _, _ := strings.Cut(rest, "-")
	revision, _ := strconv.ParseUint(digits, 10, 64) // 0 in an ID that Weir did not write
	return revision
}

// Unaffected returns the finished backups of a list that need neither a damaged file nor a missing manifest.
func Unaffected(all []Listed, d *Damage) []Listed {
	usable := map[string]*Manifest{}
	for _, l := range all {
		if l.ID != path.Dir(d.File) {
			usable[l.ID] = l.Manifest
		}
	}
	return slices.DeleteFunc(slices.Clone(all), func(l Listed) bool {
		m := usable[l.ID]
		for m != nil && m.Base != nil {
			base := usable[m.Base.ID]
			if base == nil || m.baseMismatch(base) != "" { // the digests of bases rule out cycles
				return true
			}
			m = base
		}
		return m == nil
	})
}
