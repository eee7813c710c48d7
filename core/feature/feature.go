// Package feature lists the changes of behavior that depend on the feature level of a cluster.
//
// Nodes of two releases apply the same log during an upgrade, and a later release replays the logs of earlier ones. So
// a change to the writes, reply or work of a command takes effect only once the level is raised, and the earlier
// behavior stays in the code. Each such change has a Gate in gates.go:
//
//	if !feature.LastingGrants.Enabled(tx) {
//		return nil
//	}
//
// A new gate gets the newest level. The level of a released gate never changes.
package feature

// Gate is a change of behavior. Its value is the feature level from which it applies, so gates of one level are equal.
// The zero Gate is always enabled.
type Gate uint64

// State is a transaction or a view.
type State interface {
	// FeatureLevel returns the feature level of the state; 1 before the cluster is founded.
	FeatureLevel() uint64
}

// Enabled reports whether the gate applies in a state. A view of the past has the level of its revision.
func (g Gate) Enabled(s State) bool { return g.EnabledAt(s.FeatureLevel()) }

// EnabledAt reports whether the gate applies at a feature level, such as the one of a backup.
func (g Gate) EnabledAt(level uint64) bool { return level >= uint64(g) }

// Level returns the feature level from which the gate applies, for messages and replies.
func (g Gate) Level() uint64 { return uint64(g) }
