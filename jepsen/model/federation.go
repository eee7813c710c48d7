package model

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/jepsen/history"
)

// ExchangeStep is a kind of call in one direction of a connector.
type ExchangeStep string

// Calls at the sender that concern one object.
const (
	WriteOriginal     ExchangeStep = "write"
	ProjectOriginal   ExchangeStep = "project"
	UnprojectOriginal ExchangeStep = "unproject"
	DeleteOriginal    ExchangeStep = "delete"
	PurgeOriginal     ExchangeStep = "purge"
	PutFile           ExchangeStep = "put-file"
	DeleteFile        ExchangeStep = "delete-file"
)

// ReadCopies is a get, a list, a list of versions or a download at the receiver.
const ReadCopies ExchangeStep = "read"

// Calls of operators, which concern all objects.
const (
	SuspendConnector ExchangeStep = "suspend"
	ResumeConnector  ExchangeStep = "resume"
	BackupCluster    ExchangeStep = "backup"
	RestoreCluster   ExchangeStep = "restore"
)

// ExchangeInput is a call in one direction of a connector.
type ExchangeInput struct {
	Step ExchangeStep `json:"step"`
	// Object is the id of an object at the sender; empty for a write that creates one.
	Object string `json:"object,omitempty"`
	// Key is the key of a file of the object.
	Key string `json:"key,omitempty"`
	// Value is the content of a write, or the digest of an upload. It is unique within a history.
	Value string `json:"value,omitempty"`
	// AtSender reports whether an operator calls the sender, and not the receiver.
	AtSender bool `json:"at_sender,omitempty"`
}

// Copy is an object as the receiver shows it. Object and Version identify its origin.
type Copy struct {
	Object  string `json:"object"`
	Version uint64 `json:"version"`
	Value   string `json:"value"`
}

// FileCopy is a file as the receiver serves it. Object is the origin of its parent, and Digest covers its bytes.
type FileCopy struct {
	Object string `json:"object"`
	Key    string `json:"key"`
	Digest string `json:"digest"`
}

// ExchangeOutput contains the object and version that a write created, or the content that a read returned.
type ExchangeOutput struct {
	Object  string `json:"object,omitempty"`
	Version uint64 `json:"version,omitempty"`
	Copies  []Copy `json:"copies,omitempty"`
	// Versions are the readable versions of one copy.
	Versions []Copy     `json:"versions,omitempty"`
	Files    []FileCopy `json:"files,omitempty"`
}

// objects returns the origins of which a read has returned any content.
func (o ExchangeOutput) objects() (origins []string) {
	for _, c := range slices.Concat(o.Copies, o.Versions) {
		origins = append(origins, c.Object)
	}

	for _, f := range o.Files {
		origins = append(origins, f.Object)
	}

	return slices.Compact(origins)
}

// ExchangeOperation is a recorded call.
type ExchangeOperation = history.Operation[ExchangeInput, ExchangeOutput]

// selection is the state of an object at the sender.
type selection struct{ projected, deleted bool }

func (s selection) shared() bool { return s.projected && !s.deleted }

// original is an object at the sender, now and in the newest backup.
type original struct {
	now, saved selection
	// withdrawn is the latest time at which the object may still have been shared; 0 for never.
	withdrawn int64
}

// Exchange is the model of one direction of a connector: an object and its files are visible at the
// receiver only if it was projected at the sender at most one lease earlier.
func Exchange(lease time.Duration) porcupine.Model {
	return porcupine.Model{
		Partition: byOriginal,
		Init:      func() any { return original{} },
		Step: func(s, in, out any) (bool, any) {
			return s.(original).step(in.(ExchangeInput), out.(result[ExchangeOutput]), lease)
		},
		DescribeOperation: func(in, out any) string {
			i := in.(ExchangeInput)
			return fmt.Sprintf("%s %s: %s", i.Step, i.Object, out.(result[ExchangeOutput]).Outcome)
		},
		DescribeState: func(s any) string { return fmt.Sprintf("%+v", s) },
	}
}

func (s original) step(in ExchangeInput, r result[ExchangeOutput], lease time.Duration) (bool, original) {
	if r.Outcome == history.Refused || r.Outcome == history.Nothing {
		return true, s
	}
	next := s
	switch in.Step {
	case ReadCopies:
		return s.now.shared() || s.withdrawn > 0 && time.Duration(r.Call-s.withdrawn) <= lease, s
	case ProjectOriginal, UnprojectOriginal:
		next.now.projected = in.Step == ProjectOriginal
	case DeleteOriginal:
		next.now.deleted = true
	case BackupCluster:
		next.saved = s.now
	case RestoreCluster:
		next.now = s.saved
	default:
	}
	if s.now.shared() && !next.now.shared() {
		next.withdrawn = r.Return
	}
	return true, next
}

// byOriginal returns a history for each object that was visible. A read belongs to the histories of all its
// copies, and a backup or restore of the sender to all.
func byOriginal(ops []porcupine.Operation) (parts [][]porcupine.Operation) {
	var reads, common []porcupine.Operation
	changes := map[string][]porcupine.Operation{}
	for _, o := range ops {
		switch in := o.Input.(ExchangeInput); in.Step {
		case ReadCopies:
			for _, id := range o.Output.(result[ExchangeOutput]).Out.objects() {
				o.Input = ExchangeInput{Step: ReadCopies, Object: id}
				reads = append(reads, o)
			}
		case BackupCluster, RestoreCluster:
			if in.AtSender {
				common = append(common, o)
			}
		default:
			changes[in.Object] = append(changes[in.Object], o)
		}
	}

	for _, part := range partition(func(in ExchangeInput) string { return in.Object })(reads) {
		parts = append(parts, slices.Concat(part, changes[part[0].Input.(ExchangeInput).Object], common))
	}
	return parts
}

// writes returns the writes that may have taken effect, by value.
func writes(ops []ExchangeOperation) map[string]ExchangeOperation {
	found := map[string]ExchangeOperation{}
	for _, o := range ops {
		if o.Input.Step == WriteOriginal && (o.Outcome == history.OK || o.Outcome == history.Unknown) {
			found[o.Input.Value] = o
		}
	}
	return found
}

// OnlyWritten returns copies whose content was not written as that version of that object, and
// responses that contain an object twice.
func OnlyWritten(ops []ExchangeOperation) (wrong []string) {
	written := writes(ops)
	for _, o := range ops {
		for _, c := range slices.Concat(o.Output.Copies, o.Output.Versions) {
			w, ok := written[c.Value]
			if !ok || cmp.Or(w.Input.Object, w.Output.Object) != c.Object || w.Call > o.Return || w.Outcome == history.OK && w.Output.Version != c.Version {
				wrong = append(wrong, fmt.Sprintf("at %s, version %d of %s was %q, which was not written", since(o.Call), c.Version, c.Object, c.Value))
			}
		}

		listed := map[string]bool{}
		for _, c := range o.Output.Copies {
			if listed[c.Object] {
				wrong = append(wrong, fmt.Sprintf("at %s, %s had two copies", since(o.Call), c.Object))
			}
			listed[c.Object] = true
		}
	}
	return wrong
}

// VersionsGrow returns reads of an older version than an earlier read returned. Only the new epoch
// after a restore may take back a version, and only one that was written before.
func VersionsGrow(ops []ExchangeOperation) (wrong []string) {
	type sighting struct {
		Copy
		call, end int64
	}
	var restores []ExchangeOperation
	sightings := map[string][]sighting{}
	for _, o := range ops {
		if o.Input.Step == RestoreCluster {
			restores = append(restores, o)
		}
		for _, c := range o.Output.Copies {
			sightings[c.Object] = append(sightings[c.Object], sighting{c, o.Call, o.Return})
		}
	}
	written := writes(ops)
	for _, all := range sightings {
		slices.SortFunc(all, func(a, b sighting) int { return cmp.Compare(a.end, b.end) })
		first := map[string]sighting{} // by value
		for _, s := range all {
			for _, newer := range first {
				takenBack := func(r ExchangeOperation) bool { return written[newer.Value].Call < r.Return && r.Call < s.end }
				if newer.end < s.call && newer.Version > s.Version && !slices.ContainsFunc(restores, takenBack) {
					wrong = append(wrong, fmt.Sprintf("%s had version %d at %s, and %d at %s", s.Object, newer.Version, since(newer.end), s.Version, since(s.call)))
				}
			}
			if _, ok := first[s.Value]; !ok {
				first[s.Value] = s
			}
		}
	}
	slices.Sort(wrong)
	return wrong
}

// HiddenWhileSuspended returns a rule that reports copies that were visible while the connector was
// suspended: at once if the receiver suspended or restored it, and after the lease if the sender did.
func HiddenWhileSuspended(lease time.Duration) func([]ExchangeOperation) []string {
	return func(ops []ExchangeOperation) (wrong []string) {
		for _, s := range ops {
			if s.Outcome != history.OK || s.Input.Step != SuspendConnector && s.Input.Step != RestoreCluster {
				continue
			}
			from, until := s.Return, history.Never
			if s.Input.AtSender {
				from += lease.Nanoseconds()
			}
			for _, o := range ops {
				if o.Input.Step == ResumeConnector && o.Input.AtSender == s.Input.AtSender && o.Return > s.Call {
					until = min(until, o.Call)
				}
			}

			visible := func(o ExchangeOperation) bool {
				return o.Call > from && o.Return < until && len(o.Output.objects()) > 0
			}
			if i := slices.IndexFunc(ops, visible); i >= 0 {
				wrong = append(wrong, fmt.Sprintf("copies were visible at %s, after the %s at %s", since(ops[i].Call), s.Input.Step, since(s.Return)))
			}
		}
		return wrong
	}
}

// since formats a time of a history.
func since(t int64) time.Duration { return time.Duration(t).Round(time.Millisecond) }
