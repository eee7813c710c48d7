package backup

import (
	"context"
	"path"
	"regexp"
	"slices"
	"time"
)

// Expiry deletes the old backups of one cluster, and the chunks that only they need.
type Expiry struct {
	Depot     Depot
	ClusterID string
	// Before is the time before which backups were created that expire.
	Before time.Time
	// Keep reports whether a backup of the cluster stays although it is old.
	Keep func(m *Manifest) bool
}

// Run returns the number of backups that it deleted. It keeps all that a remaining backup builds on, and deletes nothing that it
// cannot attribute to the cluster. The next run completes an interrupted one.
func (e Expiry) Run(ctx context.Context) (deleted int, err error) {
	all, err := List(ctx, e.Depot)
	if err != nil {
		return 0, err
	}
	kept := e.kept(all)
	var expired []string
	unneeded := ChunkSet{}
	for _, l := range slices.Backward(all) { // a backup goes before its base
		if kept[l.ID] {
			continue
		}
		x, err := loadIndex(ctx, e.Depot, l.ID)
		if err != nil {
			return deleted, err
		}
		if l.Manifest == nil && (x == nil || x.ClusterID != e.ClusterID) {
			continue
		}
		if err := deleteState(ctx, e.Depot, l.ID); err != nil {
			return deleted, err
		}
		expired = append(expired, l.ID)
		if l.Manifest != nil {
			deleted++
		}
		if x != nil {
			for part, numbers := range x.chunks {
				unneeded[part] |= numbers
			}
		}
	}
	return deleted, e.deleteChunks(ctx, expired, unneeded)
}

// kept returns the IDs of the backups that are young, of other clusters, kept on request, or a base of any of these.
func (e Expiry) kept(all []Listed) map[string]bool {
	manifests, kept := map[string]*Manifest{}, map[string]bool{}
	for _, l := range all {
		manifests[l.ID] = l.Manifest
	}
	for _, l := range all {
		m := l.Manifest
		if TimeOf(l.ID).Before(e.Before) && (m == nil || m.ClusterID == e.ClusterID && !e.Keep(m)) {
			continue
		}
		kept[l.ID] = true
		for ; m != nil && m.Base != nil && !kept[m.Base.ID]; m = manifests[m.Base.ID] {
			kept[m.Base.ID] = true
		}
	}
	return kept
}

// deleteChunks deletes the chunks of expired backups that no other one needs, and then their indexes. While the needs
// of a backup are unknown, it leaves both to a later run.
func (e Expiry) deleteChunks(ctx context.Context, expired []string, unneeded ChunkSet) error {
	if len(unneeded) > 0 {
		all, err := List(ctx, e.Depot) // again, because a backup may have begun
		if err != nil {
			return err
		}
		for _, l := range all {
			if slices.Contains(expired, l.ID) || l.Manifest != nil && l.Manifest.Chunks == nil {
				continue
			}
			x, err := loadIndex(ctx, e.Depot, l.ID)
			if err != nil {
				return err
			}
			if x == nil && l.Manifest == nil && l.Err == nil && TimeOf(l.ID).Before(e.Before) {
				continue // it will never be finished
			}
			if x == nil {
				return nil
			}
			for part := range x.chunks {
				delete(unneeded, part)
			}
		}
	}
	for id := range unneeded.all {
		if err := e.Depot.Delete(ctx, chunkName(id)); err != nil {
			return err
		}
	}
	for _, id := range expired {
		if err := e.Depot.Delete(ctx, path.Join(id, indexName)); err != nil {
			return err
		}
	}
	return nil
}

// stateFile matches the files of a stream, and the temporary files that a crash leaves in the folder of a backup.
var stateFile = regexp.MustCompile(`^(\d{6,}\.zst|\..+\.(zst|json)\.\d+\.tmp)$`)

// deleteState deletes the manifest of a backup, and then the files of its stream.
func deleteState(ctx context.Context, d Depot, id string) error {
	names := []string{path.Join(id, ManifestName)}
	err := d.Walk(ctx, id, func(name string) {
		if path.Dir(name) == id && stateFile.MatchString(path.Base(name)) {
			names = append(names, name)
		}
	})
	for i := 0; i < len(names) && err == nil; i++ {
		err = d.Delete(ctx, names[i])
	}
	return err
}

// TimeOf returns the time in the ID of a backup.
func TimeOf(id string) time.Time {
	t, _ := time.Parse(idTime, id[:min(len(id), len(idTime))]) // List returns only valid IDs
	return t
}
