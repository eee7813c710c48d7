package backups

import (
	"fmt"
	"slices"
	"strings"
)

// Each node inspects the place between backups. This file records the results, and explains them to the operator.

// Inspection is the result of one node's check of its place.
type Inspection struct {
	Lacks string `json:"lacks,omitempty" op:"max=128" doc:"the ID of the last backup, if the place lacks it"`
	Fork  *Fork  `json:"fork,omitempty" doc:"the backups of other running clusters with this ID; ignored with lacks"`
}

// MaxForkBackups is the number of backups that a Fork names.
const MaxForkBackups = 5

// Fork describes the backups that other clusters with the same ID have written to the place.
type Fork struct {
	Incarnation uint64   `cbor:"1,keyasint" json:"incarnation" op:"required" doc:"the incarnation of the newest one"`
	Count       int64    `cbor:"2,keyasint" json:"count" op:"required,min=1" doc:"the number of these backups"`
	Backups     []string `cbor:"3,keyasint" json:"backups" op:"required,max=5" doc:"the IDs of the newest ones"`
}

// Equal reports whether two forks are the same. Either may be nil.
func (f *Fork) Equal(other *Fork) bool {
	if f == nil || other == nil {
		return f == other
	}

	return f.Incarnation == other.Incarnation && f.Count == other.Count && slices.Equal(f.Backups, other.Backups)
}

// Gap is a backup that a member did not find in its place.
type Gap struct {
	ServerID string `cbor:"1,keyasint"`
	Backup   string `cbor:"2,keyasint"`
}

// Records reports whether the schedule already has the result of a member's inspection.
func (s *Schedule) Records(serverID string, found Inspection) bool {
	return s.lackedBy(serverID) == found.Lacks && (found.Lacks != "" || s.Fork.Equal(found.Fork))
}

// lackedBy returns the ID of the backup that a member did not find, or "".
func (s *Schedule) lackedBy(serverID string) string {
	for _, gap := range s.Gaps {
		if gap.ServerID == serverID {
			return gap.Backup
		}
	}

	return ""
}

// LastIsMissing reports whether no member with a schedule finds the last backup.
func (s *Schedule) LastIsMissing() bool {
	mayHaveIt := func(n Node) bool { return s.lackedBy(n.ServerID) != s.Last.ID }

	return len(s.Gaps) > 0 && !slices.ContainsFunc(s.Nodes, mayHaveIt)
}

// inspected records the result of a member's inspection, if there is one, and drops the gaps of members without a
// schedule. Only a member that finds the last backup decides about a fork, so members with different places agree.
func (s *Schedule) inspected(serverID string, found *Inspection) {
	s.Gaps = slices.DeleteFunc(slices.Clone(s.Gaps), func(gap Gap) bool {
		scheduled := slices.ContainsFunc(s.Nodes, func(n Node) bool { return n.ServerID == gap.ServerID })

		return !scheduled || (found != nil && gap.ServerID == serverID)
	})

	switch {
	case len(s.Nodes) == 0:
		s.Fork = nil
	case found == nil:
	case found.Lacks != "":
		s.Gaps = append(s.Gaps, Gap{ServerID: serverID, Backup: found.Lacks})
	default:
		s.Fork = found.Fork
	}
}

// BackupFinding explains a reason of a HealthReport.
type BackupFinding struct {
	Code   string `json:"code" doc:"the reason"`
	Detail string `json:"detail" doc:"the problem"`
	Fix    string `json:"fix" doc:"how to end it"`
}

// Finding describes the fork to the cluster of an incarnation.
func (f *Fork) Finding(incarnation uint64) BackupFinding {
	names := strings.Join(f.Backups, ", ")
	if more := f.Count - int64(len(f.Backups)); more > 0 {
		names += fmt.Sprintf(" and %d more", more)
	}

	return BackupFinding{
		Code: Forked,
		Detail: fmt.Sprintf("another cluster with this ID (incarnation %d; this is incarnation %d) has written to "+
			"the backup location, so a restore needs --id; its backups are %s", f.Incarnation, incarnation, names),
		Fix: "stop the cluster that is not production, and move the backups that it wrote since the restore, " +
			"and its keyring files, out of the location",
	}
}

// placeFindings returns the problems that the inspections have found.
func (s *Schedule) placeFindings() (findings []BackupFinding) {
	if s.Fork != nil {
		findings = append(findings, s.Fork.Finding(s.Incarnation))
	}

	if s.LastIsMissing() {
		return append(findings, BackupFinding{
			Code:   BackupMissing,
			Detail: fmt.Sprintf("no node finds the last backup, %s, in its backup location", s.Last.ID),
			Fix:    "check --backup-to and its volume; the schedule replaces a missing backup once in each interval",
		})
	}

	if len(s.Gaps) == 0 {
		return findings
	}

	var gaps []string
	for _, gap := range s.Gaps {
		node, _, _ := strings.Cut(gap.ServerID, ".")
		gaps = append(gaps, fmt.Sprintf("%s does not find %s", node, gap.Backup))
	}

	return append(findings, BackupFinding{
		Code:   PlaceNotShared,
		Detail: "the nodes do not share the backup location: " + strings.Join(gaps, ", "),
		Fix: "give all nodes the same bucket in --backup-to, or mount one shared folder on all of them; " +
			"if the other nodes are down, check that the backup still exists",
	})
}
