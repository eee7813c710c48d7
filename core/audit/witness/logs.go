package witness

import (
	"cmp"
	"crypto/sha256"
	"slices"
	"strings"
	"unicode"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// Logs are the operations on the logs that this cluster witnesses.
var Logs = &op.Set{Noun: "witnessed_log", Group: "Compliance", Short: "Cosign the logs of other systems", Doc: "A witnessed log is a transparency " +
	"log, such as the audit trail of another cluster, whose checkpoints this cluster cosigns."}

// EntityLog is the entity name of witnessed logs in audit entries.
const EntityLog = "witnessed_log"

const maxLogs = 1000

// Log is a log that this cluster witnesses.
type Log struct {
	ID          string     `cbor:"1,keyasint" json:"id" doc:"SHA-256 hash of the origin, in hex"`
	Origin      string     `cbor:"2,keyasint" json:"origin" doc:"the first line of the log's checkpoints"`
	VerifierKey string     `cbor:"3,keyasint" json:"verifier_key" doc:"public key of the log"`
	Removed     bool       `cbor:"4,keyasint,omitempty" json:"-"`
	ChangedAt   state.Time `cbor:"5,keyasint" json:"changed_at" doc:"time of the last change"`
	ChangedBy   urn.ID     `cbor:"6,keyasint" json:"changed_by" doc:"the principal that made the last change"`
}

var logs = state.TableOn(key.WitnessedLog, func(l *Log) []any { return []any{l.ID} })

// logID returns the ID of the log with an origin, which can contain any character.
func logID(origin string) string {
	sum := sha256.Sum256([]byte(origin))
	return chain.HexBytes(sum[:])
}

// findLog returns a log unless it was removed.
func findLog(v state.View, id string) (*Log, bool) {
	l, ok := logs.Find(v, id)
	return l, ok && !l.Removed
}

// Registered reports whether a log with an origin was ever added. Only AddCheckpoint may cosign its checkpoints.
func Registered(v state.View, origin string) bool {
	return logs.Has(v, logs.Key(logID(origin)))
}

func allLogs(v state.View) []*Log {
	return slices.Collect(state.Where(logs.Under(v), func(l *Log) bool { return !l.Removed }))
}

// save stores a log and completes the record of the change.
func (l *Log) save(tx *op.Tx, r op.Record) {
	l.ChangedAt, l.ChangedBy = tx.Time(), tx.Caller.ID
	logs.Put(tx.Tx, l)
	r.Entity, r.TargetID = EntityLog, urn.ID(l.ID)
	tx.Record(r)
}

// AddLogInput describes a log.
type AddLogInput struct {
	VerifierKey string `json:"verifier_key" op:"required,max=512" doc:"public key of the log, as name+hash+key with an Ed25519 key (type 1)"`
	Origin      string `json:"origin,omitempty" op:"max=255" doc:"the first line of the log's checkpoints; the name of the key if absent"`
}

// AddLog registers a log.
var AddLog = op.NewCommand(Logs, op.Spec[AddLogInput, Log]{
	Name:    "add",
	Since:   feature.WitnessedLogs,
	Summary: "Register a log whose checkpoints this cluster cosigns.",
	Doc:     "The log sends its checkpoints to witness.add_checkpoint. To change its key, add it again with the same origin.",
	Route:   "POST /v1/witnessed-logs",
	Status:  201,
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.ValidationFailed, fault.LimitExceeded},
	Example: AddLogInput{VerifierKey: exampleLog.VerifierKey},
	Result:  exampleLog,
	Undo:    op.Final("cosignatures were published; witnessed_log.remove stops further ones"),
	Normalize: func(in *AddLogInput) *fault.Fault {
		in.VerifierKey, in.Origin = trimPasted(in.VerifierKey), trimPasted(in.Origin)
		return nil
	},
	Validate: func(in *AddLogInput) *fault.Fault {
		if _, err := chain.NameOf(in.VerifierKey); err != nil {
			return fault.InvalidField("/verifier_key", "invalid", "must be name+hash+key with an Ed25519 key (type 1), as audit.keys of the other cluster shows it")
		}
		if strings.ContainsFunc(in.Origin, unicode.IsControl) {
			return fault.InvalidField("/origin", "invalid", "must be one line without control characters")
		}
		return nil
	},
}, func(tx *op.Tx, in AddLogInput) (Log, error) {
	name, _, _ := strings.Cut(in.VerifierKey, "+")
	origin := cmp.Or(in.Origin, name)
	l := Log{ID: logID(origin), Origin: origin, VerifierKey: in.VerifierKey}
	switch before, known := findLog(tx, l.ID); {
	case known && before.VerifierKey == l.VerifierKey:
		return *before, nil
	case known:
		l.save(tx, op.Record{Action: "update", Before: before, After: &l})
	case len(allLogs(tx)) >= maxLogs:
		return Log{}, fault.New(fault.LimitExceeded, "the limit of %d witnessed logs is reached; remove one first", maxLogs)
	default:
		l.save(tx, op.Record{Action: "create", After: &l})
	}
	return l, nil
})

// trimPasted removes the byte-order mark and the white space of a line that was copied from a file.
func trimPasted(text string) string { return strings.TrimSpace(strings.TrimPrefix(text, "\uFEFF")) }

// LogInput selects a log.
type LogInput struct {
	ID string `json:"id" op:"path,compared,max=64" doc:"ID of the log"`
}

// RemoveLog removes a log. Its last checkpoint is kept.
var RemoveLog = op.NewCommand(Logs, op.Spec[LogInput, op.Nothing]{
	Name:    "remove",
	Since:   feature.WitnessedLogs,
	Summary: "Stop cosigning the checkpoints of a log.",
	Doc:     "Its last checkpoint is kept. If the log is added again, it must prove its growth from there.",
	Route:   "DELETE /v1/witnessed-logs/{id}",
	Access:  op.Holding("update", op.Administer),
	Faults:  []fault.Code{fault.NotFound},
	Example: LogInput{ID: exampleLog.ID},
	Undo:    op.Final("add the log again with witnessed_log.add"),
	Relief:  true,
}, func(tx *op.Tx, in LogInput) (op.Nothing, error) {
	before, active := findLog(tx, strings.ToLower(in.ID))
	if before == nil {
		return op.Nothing{}, op.NotFound()
	}
	if active {
		l := *before
		l.Removed = true
		l.save(tx, op.Record{Action: "revoke", Before: before})
	}
	return op.Nothing{}, nil
})

// ListLogsInput has no members that a caller sets: all logs are returned.
type ListLogsInput struct {
	WitnessKey string `json:"witness_key,omitempty" op:"prepared" doc:"public key of this cluster as a witness"`
}

// WitnessedLog is a log with the checkpoint that was cosigned last.
type WitnessedLog struct {
	Log
	Size       uint64 `json:"size" doc:"size of the checkpoint that was cosigned last"`
	Checkpoint string `json:"checkpoint,omitempty" doc:"that checkpoint, with the signature of the log"`
}

// LogList lists the logs that this cluster witnesses.
type LogList struct {
	WitnessKey string         `json:"witness_key" doc:"public key that verifies the cosignatures of this cluster; a restore changes it"`
	Logs       []WitnessedLog `json:"logs" doc:"the logs, by ID"`
}

// ListLogs returns the witnessed logs and the key of this witness.
var ListLogs = op.NewQuery(Logs, op.Spec[ListLogsInput, LogList]{
	Name:    "list",
	Summary: "List the logs that this cluster witnesses, and show its key as a witness.",
	Route:   "GET /v1/witnessed-logs",
	Access:  op.Holding("read", op.Administer),
	Result:  LogList{WitnessKey: exampleWitness.VerifierKey, Logs: []WitnessedLog{{Log: exampleLog}}},
	Needs:   []op.Service{op.ServiceOf[Seeds]()},
	Prepare: func(env op.Env, in *ListLogsInput) (string, error) {
		return "", op.Inspect(env, func(v *op.View) error {
			c, err := OwnCosigner(v, op.Use[Seeds](env))
			if err == nil {
				in.WitnessKey = c.VerifierKey()
			}
			return err
		})
	},
}, func(v *op.View, in ListLogsInput) (LogList, error) {
	list := LogList{WitnessKey: in.WitnessKey, Logs: []WitnessedLog{}}
	for _, l := range allLogs(v) {
		shown := WitnessedLog{Log: *l}
		if !v.Past() { // checkpoints have no history
			last := lastCosigned(v.Now, l.ID)
			shown.Size, shown.Checkpoint = last.Size, string(last.Note)
		}
		list.Logs = append(list.Logs, shown)
	}
	return list, nil
})

var _ = op.NewEntity(Logs, op.Entity{
	Name: EntityLog, Since: feature.WitnessedLogs,
	Load: func(v state.View, id urn.ID) (op.EntityState, bool) {
		l, active := findLog(v, string(id))
		if l == nil {
			return op.EntityState{}, false
		}
		return op.EntityState{Type: EntityLog, Ended: !active, State: l, Content: l.VerifierKey}, true
	},
	Rights: op.Holders([]op.Permission{op.Administer}, op.Administer),
	Revert: func(*op.Tx, urn.ID, state.View) error {
		return fault.New(fault.PreconditionFailed, "a witnessed log cannot be rolled back; add or remove it instead")
	},
})

var exampleLog = Log{
	ID: logID("log.example/l1"), Origin: "log.example/l1", VerifierKey: "log.example/l1+2fbb5531+AaL6L0o1W6LpB6UwCenjfK3fesfmagi6B2MfVTBys/JM",
	ChangedAt: sample.Time, ChangedBy: "alice",
}
