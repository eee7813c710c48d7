package audit

import (
	"bytes"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/audit/reads"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// visibleReads returns the reads in the body of an entry that the caller may see, and whether
// that is all of them. Owners see that a list returned their objects, but not the others.
func (t *trail) visibleReads(sequence uint64) (seen reads.Body, all bool) {
	b, ok := reads.Find(t.v.Now, sequence)
	if !ok {
		return seen, false
	}
	all = true
	content := b.Content()
	for i, r := range content.Reads {
		ids := content.Listed(i)
		var targets []reads.Target
		for _, target := range r.Targets {
			if t.visible(readEntry(&r, target.ID)) {
				targets = append(targets, target)
			}
		}
		if len(targets) < len(r.Targets) {
			all = false
			ids = slices.DeleteFunc(slices.Clone(ids), func(id urn.ID) bool { return !t.visible(readEntry(&r, id)) })
		}
		if len(targets) == 0 && len(ids) > 0 {
			targets = []reads.Target{{Count: 1}}
		}
		if len(targets) == 0 {
			continue
		}
		if len(ids) > 0 {
			seen.Lists = append(seen.Lists, reads.List{Of: uint64(len(seen.Reads)), IDs: ids})
		}
		r.Targets = targets
		seen.Reads = append(seen.Reads, r)
	}
	return seen, all
}

// readEntry returns the entry that a read would have if it were recorded on its own.
func readEntry(r *reads.Reads, target urn.ID) *chain.Entry {
	return &chain.Entry{ActorID: r.ActorID, Action: r.Action, Entity: r.Entity, TargetType: r.TargetType, TargetID: target}
}

// ReadsInput selects reads. Empty fields are ignored.
type ReadsInput struct {
	ActorID  urn.ID     `json:"actor_id,omitempty" op:"query,max=128" doc:"only reads by this principal"`
	TargetID urn.ID     `json:"target_id,omitempty" op:"query,max=512" doc:"only reads of this target"`
	Type     string     `json:"type,omitempty" op:"query,compared=object_type,max=128" doc:"only reads of targets of this type"`
	Since    state.Time `json:"since,omitzero" op:"query" doc:"only reads recorded from this time on"`
	Until    state.Time `json:"until,omitzero" op:"query" doc:"only reads recorded up to this time"`
	op.Paging
}

// Read is a read that was recorded on its own or in a batch.
type Read struct {
	Sequence       uint64     `json:"sequence" doc:"the audit entry that records it"`
	Timestamp      string     `json:"timestamp" doc:"time at which it was recorded"`
	Minute         state.Time `json:"minute" doc:"the minute of the read"`
	ActorID        urn.ID     `json:"actor_id" doc:"the principal that read"`
	ImpersonatorID urn.ID     `json:"impersonator_id,omitempty" doc:"the host that acted on behalf of the actor, with its own key"`
	CredentialID   urn.ID     `json:"credential_id,omitempty" doc:"the API key or session that was used"`
	Operation      string     `json:"operation" doc:"the operation that was called"`
	Entity         string     `json:"entity" doc:"kind of the record"`
	TargetType     string     `json:"target_type,omitempty" doc:"type of the target"`
	TargetID       urn.ID     `json:"target_id,omitempty" doc:"the target; absent for a list"`
	Count          uint64     `json:"count" doc:"number of reads; 1 for an object in lists, which is recorded once a minute"`
	Items          uint64     `json:"items,omitempty" doc:"total number of items that the lists returned"`
}

// Columns implements op.Tabular.
func (Read) Columns() []string {
	return []string{"timestamp", "actor_id", "operation", "target_id", "count"}
}

// maxLines is the approximate number of recorded reads that one page searches.
const maxLines = 20_000

// ReadsQuery lists reads, including reads of objects in lists.
var ReadsQuery = op.NewQuery(Ops, op.Spec[ReadsInput, op.Page[Read]]{
	Name:    "reads",
	Summary: "List the recorded reads that you may see, oldest first.",
	Doc: "You see your own reads and reads of objects that you own, or that belong to an organization whose auditor you are. With the permission audit.read you see all reads. With target_id, the list " +
		"also contains the lists that returned the target. It omits reads of the audit trail itself; they are entries with the entity audit.",
	Route:   "GET /v1/audit/reads",
	Access:  op.Anyone("read"),
	Faults:  []fault.Code{fault.InvalidCursor, fault.MalformedRequest},
	Example: ReadsInput{TargetID: sample.Object},
	Result:  op.NewPage([]Read{exampleRead}, ""),
	Validate: func(in *ReadsInput) *fault.Fault {
		if in.Since != 0 && in.Until != 0 && in.Until < in.Since {
			return invertedRange("until", "must not be before since")
		}
		_, _, f := in.position()
		return f
	},
}, func(v *op.View, in ReadsInput) (op.Page[Read], error) {
	t := open(v)
	t.recordRead("audit.reads", (&Filter{TargetID: in.TargetID, ActorID: in.ActorID}).facts()...)
	sequence, skip, f := in.position()
	if f != nil {
		return op.Page[Read]{}, f
	}
	filter := &Filter{Action: actionRead, Outcome: chain.OK, Since: in.Since, Until: in.Until}
	m := newMatch(v.Now, filter)
	if !t.hidden(in.TargetID) { // otherwise the end of the page would depend on the reads of others
		m.read = in.TargetID
	}
	w := t.walk(m, filter, max(sequence, 1)-1, false)
	defer w.close()
	var items []Read
	for searched, scanned := 0, 0; searched < maxLines && scanned < maxScan; scanned++ {
		r, more := w.next()
		if !more {
			return op.NewPage(items, ""), nil
		}
		if r == nil {
			break
		}
		passes, outside := m.matches(r, false)
		if outside {
			return op.NewPage(items, ""), nil
		}
		if !passes || !recordsRead(r.Entry) {
			continue
		}
		next := op.Cursor("")
		searched += t.lines(r, in.TargetID, m.read, func(line int, read *Read) bool {
			switch {
			case r.Sequence == sequence && uint64(line) < skip || !in.matches(v.Now, read):
			case len(items) == in.Size():
				next = cursorAt(r.Sequence, line)
			default:
				items = append(items, *read)
			}
			return next == ""
		})
		if next != "" {
			return op.NewPage(items, next), nil
		}
	}
	return op.NewPage(items, cursorAt(w.done()+1, 0)), nil
})

// lines calls each for the reads of an entry that the caller may see, with their positions, until it
// returns false. It returns the number of reads that it compared. An object in a list is a read of
// its own if it is the target, or if the caller owns it but may not see the list. It skips batches
// that do not contain required.
func (t *trail) lines(r *row, target, required urn.ID, each func(line int, r *Read) bool) (compared int) {
	b, ok := reads.Find(t.v.Now, r.Sequence)
	if !ok {
		if e := parse(r); e.Entity != reads.EntityBatch && t.visible(e) { // the body of a batch can be compacted
			each(0, readOf(e))
		}
		return 1
	}
	if _, replaced := pseudonym.Find(t.v.Now, string(required)); !replaced && chain.IsWord(string(required)) && !bytes.Contains(b.Body, []byte(required)) {
		return 1 // saves decoding the batches that are not indexed yet
	}
	at, line := chain.Text(r.Entry, "timestamp"), 0
	content := b.Content()
	for i, group := range content.Reads {
		show := func(x reads.Target) bool {
			line++
			return !t.visible(readEntry(&group, x.ID)) || each(line-1, &Read{
				Sequence: r.Sequence, Timestamp: at, Minute: group.Minute, ActorID: group.ActorID, ImpersonatorID: group.ImpersonatorID,
				CredentialID: group.CredentialID, Operation: group.Operation, Entity: group.Entity, TargetType: group.TargetType,
				TargetID: x.ID, Count: x.Count, Items: x.Items,
			})
		}
		for _, x := range group.Targets {
			if !show(x) {
				return line
			}
		}
		ids := content.Listed(i)
		known := target == "" && len(ids) > 0 && t.visible(readEntry(&group, ""))
		for _, id := range ids {
			if known || target != "" && target != id {
				line++
			} else if !show(reads.Target{ID: id, Count: 1}) {
				return line
			}
		}
	}
	return line
}

// readOf returns the read that an entry without a body records.
func readOf(e *chain.Entry) *Read {
	r := &Read{
		Sequence: e.Sequence, Timestamp: e.Timestamp, ActorID: e.ActorID, ImpersonatorID: e.ImpersonatorID, CredentialID: e.CredentialID,
		Operation: e.Operation, Entity: e.Entity, TargetType: e.TargetType, TargetID: e.TargetID, Count: 1,
	}
	if at, f := state.ParseTime(e.Timestamp); f == nil {
		r.Minute = reads.MinuteOf(at)
	}
	r.Items, _ = strconv.ParseUint(string(canon.Peek(e.Metadata, "items")), 10, 64)
	if n, err := strconv.ParseUint(string(canon.Peek(e.Metadata, "count")), 10, 64); err == nil {
		r.Count = n
	}
	return r
}

func (in *ReadsInput) matches(v state.View, r *Read) bool {
	return (in.ActorID == "" || in.ActorID == r.ActorID) &&
		(in.TargetID == "" || pseudonym.Matches(v, string(r.TargetID), string(in.TargetID))) &&
		(in.Type == "" || pseudonym.Matches(v, r.TargetType, in.Type))
}

// position parses a cursor: a batch, and the number of its lines on earlier pages.
func (in *ReadsInput) position() (sequence, skip uint64, f *fault.Fault) {
	if in.Cursor == "" {
		return 0, 0, nil
	}
	first, second, _ := strings.Cut(in.Cursor, ".")
	sequence, err := strconv.ParseUint(first, 10, 53)
	if err == nil {
		skip, err = strconv.ParseUint(second, 10, 32)
	}
	if err != nil || sequence == 0 {
		return 0, 0, op.ForeignCursor()
	}
	return sequence, skip, nil
}

func cursorAt(sequence uint64, line int) op.Cursor {
	return op.Cursor(strconv.FormatUint(sequence, 10) + "." + strconv.Itoa(line))
}
