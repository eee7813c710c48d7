package backup

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A place has forked if two clusters with one ID have written to it, such as production and a rehearsed restore. Their
// revisions cannot be compared, and only the operator can choose between them. This file finds the forks that the
// manifests prove. server/offline finds the others, from a state.

// Written returns the time of the newest change in a backup. That is about when it began, which the trail records.
func (m *Manifest) Written() time.Time {
	written, err := time.Parse(time.RFC3339Nano, m.Time)
	if err != nil {
		return TimeOf(m.ID)
	}

	return written
}

// Finished returns the finished backups of a cluster, in the order of the list.
func Finished(all []Listed, clusterID string) (finished []*Manifest) {
	for _, l := range all {
		if l.Manifest != nil && l.Manifest.ClusterID == clusterID {
			finished = append(finished, l.Manifest)
		}
	}

	return finished
}

// Follows reports whether a backup has a higher incarnation than another one, or the same and a higher revision.
func (m *Manifest) Follows(other *Manifest) bool {
	return cmp.Or(cmp.Compare(m.Incarnation, other.Incarnation), cmp.Compare(m.Revision, other.Revision)) > 0
}

// Diverged returns the backups that m follows by its numbers, although their times rule that out. Such a backup has an
// earlier incarnation and is younger than the first backup of m's, or has the same incarnation and is younger than m.
func Diverged(all []Listed, m *Manifest) []*Manifest {
	backups := Finished(all, m.ClusterID)

	first := m.Written()
	for _, other := range backups {
		if other.Incarnation == m.Incarnation && other.Written().Before(first) {
			first = other.Written()
		}
	}

	return slices.DeleteFunc(backups, func(other *Manifest) bool {
		if other.Incarnation < m.Incarnation {
			return !other.Written().After(first)
		}

		return !m.Follows(other) || !other.Written().After(m.Written())
	})
}

// ForkError reports that no backup is the newest one, because the place has forked.
type ForkError struct {
	// Candidates are the newest backups of the histories.
	Candidates []*Manifest
}

// NewForkError returns the error for a selected backup and those that have diverged from it. It names one backup for
// each of their incarnations, within the limit if there is one.
func NewForkError(all []Listed, selected *Manifest, diverged []*Manifest, limit Limit) *ForkError {
	fork := &ForkError{Candidates: []*Manifest{selected}}

	named := map[uint64]bool{}
	for _, last := range slices.Backward(diverged) {
		if named[last.Incarnation] {
			continue
		}
		named[last.Incarnation] = true

		candidate := Newest(all, func(m *Manifest) bool {
			if m.ClusterID != last.ClusterID || m.Incarnation != last.Incarnation || !limit.Allows(m) {
				return false
			}

			return m.Incarnation != selected.Incarnation || slices.Contains(diverged, m)
		})
		fork.Candidates = append(fork.Candidates, cmp.Or(candidate, last))
	}

	return fork
}

func (e *ForkError) Error() string {
	var names []string
	for _, m := range e.Candidates {
		names = append(names, fmt.Sprintf("%s (incarnation %d, node %s)", m.ID, m.Incarnation, m.Node))
	}

	return "the backups have forked, as they do when a restored cluster runs beside its original, or a recovery loses " +
		"writes; the candidates are " + strings.Join(names, " and ") + "; each restore raises the incarnation"
}

// Keyrings returns the keyring files for the last backup, newest first. The files of its own incarnation precede all
// others, because a later incarnation may be a fork with other keys.
func (c *Chain) Keyrings(ctx context.Context) ([]KeyringFile, error) {
	files, err := Keyrings(ctx, c.Depot, c.Last().ClusterID)

	var own, others []KeyringFile
	for _, f := range files {
		if f.Incarnation == c.Last().Incarnation {
			own = append(own, f)
		} else {
			others = append(others, f)
		}
	}

	return append(own, others...), err
}
