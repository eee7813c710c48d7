package backups

import (
	"slices"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/optional"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// Ops are the operations on scheduled backups.
var Ops = &op.Set{Noun: "backup", Group: "Cluster", Short: "Create, list, verify and restore backups", Doc: "Nodes that run with --backup-to " +
	"take backups on a schedule, verify them, and delete expired ones."}

// The steps of Report.
const (
	StepSchedule = "schedule"
	StepClaim    = "claim"
	StepEnd      = "end"
	StepRelease  = "release"
)

// Lease is how long a claim lasts unless it is repeated.
const Lease = time.Minute

// ReportInput is a step of a node.
type ReportInput struct {
	Step     string   `json:"step" op:"required,enum=schedule|claim|end|release" doc:"schedule records the settings of the node; claim takes or renews the right to write to the place; end returns it with a result, release without one"`
	Node     Node     `json:"node" op:"required" doc:"the reporting member"`
	Members  []string `json:"members,omitempty" op:"max=1000" doc:"for schedule: all members; the settings of other servers are removed"`
	Backup   *Backup  `json:"backup,omitempty" doc:"for end: the backup that succeeded, if any"`
	Verified *bool    `json:"verified,omitempty" doc:"for end: the result of a verification, if there was one"`
	Keyring  *Keyring `json:"keyring,omitempty" doc:"for end: the keyring that was stored, if any"`
	Error    string   `json:"error,omitempty" op:"max=2000" doc:"for end: the failure, if any"`

	Sweep         *Sweep `json:"sweep,omitempty" op:"schema=2,since=12" doc:"for end: the deletion of former keyrings that succeeded, if any"`
	OtherPlace    bool   `json:"other_place,omitempty" op:"schema=2,since=12" doc:"for end: whether the place lacked the keyring that was stored last"`
	MissingChunks int64  `json:"missing_chunks,omitempty" op:"min=1,schema=2,since=12" doc:"for end: the number of chunks that the backup lacks, and that a repetition would not get"`

	Inspection *Inspection `json:"inspection,omitempty" op:"schema=3,since=13" doc:"for schedule: a new result, if any"`
}

// Report is the only command that nodes need for scheduled backups.
var Report = op.NewCommand(Ops, op.Spec[ReportInput, op.Nothing]{
	Name:    "report",
	Schema:  3,
	Since:   feature.ScheduledBackups,
	Summary: "Record the backup schedule of a node, its claim to take a backup, or the result.",
	Access:  op.Internal("update"),
	Faults:  []fault.Code{fault.PreconditionFailed},
	Example: ReportInput{Step: StepClaim, Node: Node{ServerID: "n1.01890a5d"}},
	Undo:    op.Final(fault.Reason("backup-reported", "a report describes what a node has done")),
}, func(tx *op.Tx, in ReportInput) (op.Nothing, error) {
	s, self := Load(tx), in.Node.ServerID
	switch {
	case in.Step == StepSchedule:
		s.Nodes = slices.DeleteFunc(slices.Clone(s.Nodes), func(n Node) bool { return n.ServerID == self || !slices.Contains(in.Members, n.ServerID) })
		if in.Node.Seconds > 0 {
			s.Nodes = append(s.Nodes, in.Node)
		}
		s.inspected(self, in.Inspection)
	case s.Claimant != self && (in.Step != StepClaim || s.ClaimedUntil > tx.Time()):
		return op.Nothing{}, fault.New(fault.PreconditionFailed, "another node has claimed the backup")
	case in.Step == StepClaim:
		s.Claimant, s.ClaimedUntil = self, tx.Time()+state.Time(Lease.Microseconds())
	case in.Step == StepRelease:
		s.Claimant, s.ClaimedUntil = "", 0
	default:
		if in.Backup != nil && in.Keyring == nil && s.Keyring.Fingerprint != "" && feature.KeyringSweep.Enabled(tx) {
			in.OtherPlace = true // no node will replace the keyring that it has stored
		}
		s.end(in, tx.Time())
	}

	schedules.Put(tx.Tx, s)
	return op.Nothing{}, nil
})

func (s *Schedule) end(in ReportInput, now state.Time) {
	s.Claimant, s.ClaimedUntil = "", 0
	if in.Verified != nil {
		s.Damaged = !*in.Verified
	}
	if in.Backup != nil {
		if s.LastIsMissing() { // the members did not differ
			s.Gaps = nil
		}

		s.Last, s.Keyring = *in.Backup, Keyring{}
		s.Last.At, s.MissingChunks = now, in.MissingChunks
		if in.Verified != nil && *in.Verified {
			s.Verified = s.Last
		}
	}
	s.Keyring, s.Sweep = optional.Or(in.Keyring, s.Keyring), optional.Or(in.Sweep, s.Sweep)
	s.OtherPlaces = s.OtherPlaces || in.OtherPlace
	if in.Sweep != nil && s.Failures == 0 && s.MissingChunks == 0 { // only an earlier sweep can have left an error
		s.Error = ""
	}
	if in.Keyring == nil || in.Backup != nil || in.Error != "" { // a new keyring does not mend a failed backup
		s.Error = in.Error
	}
	if in.Backup != nil || in.Keyring != nil || in.Error == "" {
		s.Failures, s.FailedAt = 0, 0
	} else {
		s.Failures, s.FailedAt = s.Failures+1, now
	}
}

// The reasons of a HealthReport.
const (
	NoBackup         = "no_backup"
	TooOld           = "too_old"
	VerifyFailed     = "verify_failed"
	ChunksMissing    = "chunks_missing"
	Forked           = "forked"
	PlaceNotShared   = "place_not_shared"
	BackupMissing    = "backup_missing"
	KeyringNotStored = "keyring_not_stored"
)

// HealthReport describes the scheduled backups.
type HealthReport struct {
	OK          bool       `json:"ok" doc:"false with any reason but keyring_not_stored"`
	LastSuccess state.Time `json:"last_success,omitempty" doc:"when the last successful backup ended"`
	VerifiedAt  state.Time `json:"verified_at,omitempty" doc:"when a backup last passed its verification"`
	Reasons     []string   `json:"reasons" doc:"any of no_backup; too_old, after twice the interval or without a schedule; verify_failed; chunks_missing; forked; place_not_shared; backup_missing; keyring_not_stored"`
	LastBackup  string     `json:"last_backup,omitempty" doc:"the ID of the last successful backup"`
	LastError   string     `json:"last_error,omitempty" doc:"the error of the last attempt"`

	EverySeconds int64      `json:"every_seconds,omitempty" doc:"the time between two backups; absent if no node has a schedule"`
	Failures     uint64     `json:"failures" doc:"the number of attempts that have failed in a row; ok stays true until the last backup is too old"`
	FailedAt     state.Time `json:"failed_at,omitempty" doc:"when the last of these attempts ended"`

	Findings []BackupFinding `json:"findings,omitempty" doc:"the fixes for forked, place_not_shared and backup_missing"`
}

// HealthAt returns the health at a time.
func (s *Schedule) HealthAt(now state.Time) HealthReport {
	h := HealthReport{LastSuccess: s.Last.At, VerifiedAt: s.Verified.At, Reasons: []string{}, LastBackup: s.Last.ID, LastError: s.Error}
	h.EverySeconds, h.Failures, h.FailedAt = int64(s.Every()/time.Second), s.Failures, s.FailedAt
	if s.Last.ID == "" {
		h.Reasons = append(h.Reasons, NoBackup)
	} else if now > s.Last.At+2*state.Time(s.Every().Microseconds()) {
		h.Reasons = append(h.Reasons, TooOld)
	}
	if s.Damaged {
		h.Reasons = append(h.Reasons, VerifyFailed)
	}
	if s.MissingChunks > 0 {
		h.Reasons = append(h.Reasons, ChunksMissing)
	}

	h.Findings = s.placeFindings()
	for _, finding := range h.Findings {
		h.Reasons = append(h.Reasons, finding.Code)
	}

	h.OK = len(h.Reasons) == 0
	if s.Keyring.Fingerprint == "" {
		h.Reasons = append(h.Reasons, KeyringNotStored)
	}
	return h
}

// HealthInput is empty.
type HealthInput struct{}

// Health reports whether the scheduled backups work.
var Health = op.NewQuery(Ops, op.Spec[HealthInput, HealthReport]{
	Name:    "health",
	Summary: "Show whether the scheduled backups are recent and verified.",
	Doc:     "It covers the backups that nodes take with --backup-to, not manual ones.",
	Route:   "GET /v1/admin/backups/health",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  HealthReport{OK: true, LastSuccess: sample.Time, VerifiedAt: sample.Time, Reasons: []string{}, LastBackup: "20260101T000000Z-r97-5e8848", EverySeconds: 86400},
}, func(v *op.View, _ HealthInput) (HealthReport, error) { return Load(v.Now).HealthAt(v.Time), nil })
