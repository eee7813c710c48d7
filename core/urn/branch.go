package urn

// branchMark is in the ID of each branch and of its scope, in the place of random digits. So a call that names a branch fails if the
// cluster does not have it, as after a restore, and a hidden branch looks like a missing one. Other environments in the header
// Weir-Environment need not exist.
const (
	branchMark   = "0b4a9c40"
	branchMarkAt = len(PrefixEnvironment+"_") + 18
	branchLength = len(PrefixEnvironment+"_") + 32
)

// AsBranch returns a new ID of an environment with the mark of a branch. It sorts like the given one among all other IDs.
func (id ID) AsBranch() ID { return id[:branchMarkAt] + branchMark + id[branchMarkAt+len(branchMark):] }

// IsBranch reports whether the ID of an environment, or of the scope of one, belongs to a branch.
func (id ID) IsBranch() bool {
	return len(id) == branchLength && id[branchMarkAt:branchMarkAt+len(branchMark)] == branchMark
}
