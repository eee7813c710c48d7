package audit

import (
	"bytes"
	"cmp"
	"strconv"
	"strings"

	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/storage/key"
)

// ExportInput selects a range of entries and an export format.
type ExportInput struct {
	Format string `json:"format,omitempty" op:"query,enum=ndjson|csv" doc:"ndjson (default) can be verified; csv is for spreadsheets"`
	From   uint64 `json:"from,omitempty" op:"query,min=1" doc:"the first entry; 1 if absent"`
	To     uint64 `json:"to,omitempty" op:"query,min=1" doc:"the last entry; the newest if absent or larger"`
	Filter
}

// The limits of one response. Its Weir-Next header names the entry to continue with.
const (
	maxExport      = chain.PartEntries
	maxExportBytes = chain.PartBytes
)

// Export returns a part of the trail with everything that chain.Export needs to verify it
// without access to the cluster.
var Export = op.NewQuery(Ops, op.Spec[ExportInput, op.Raw]{
	Name:    "export",
	Summary: "Export entries in a format that can be verified without access to the cluster.",
	Schema:  4,
	Doc: "One response has at most 20,000 entries and about 8 MiB. The Weir-Next header and the last ndjson line name the next entry, if " +
		"there is one. You can append several responses to one file. With a filter, each entry has its own inclusion proof; without one, the " +
		"entries form a part of the hash chain.",
	Route:   "GET /v1/audit/export",
	Aliases: []string{"GET /v1/admin/audit/export"},
	Access:  op.Holding("export", op.ReadAudit),
	Faults:  []fault.Code{fault.MalformedRequest},
	Example: ExportInput{From: 1, To: 2},
	Result:  op.Raw{ContentType: ndjsonType},
	Validate: func(in *ExportInput) *fault.Fault {
		if in.To != 0 && in.From > in.To {
			return invertedRange("to", "must not be before from")
		}
		return in.validate()
	},
}, func(v *op.View, in ExportInput) (op.Raw, error) {
	t := open(v)
	from := max(in.From, t.base+1)
	if from > t.size+1 {
		return op.Raw{}, outOfRange("from", "must not be larger than the number of entries")
	}
	part, to := t.part(&in, from)
	table := in.Format == "csv"
	facts := append([]fault.Member{{Name: factFrom, Value: from}, {Name: factTo, Value: to}}, in.facts()...)
	if table || t.selects(&in) {
		facts = append(facts, fault.Member{Name: factPartial, Value: true})
	}
	v.AuditRead(op.Record{
		Action: "export", Operation: exportName, Entity: EntityAudit, TargetType: EntityAudit, TargetID: EntityAudit, Metadata: facts,
	})
	out := op.Raw{ContentType: ndjsonType}
	if to < t.size && (in.To == 0 || to < in.To) {
		out.Next = to + 1
	}
	var err error
	if table {
		out.ContentType, out.Body = "text/csv; charset=utf-8", encodeCSV(part)
	} else {
		out.Body, err = t.segment(&in, part, from, to)
	}
	return out, err
})

const ndjsonType = "application/x-ndjson"

// The operation and facts of the audit entry for an export. Pruning depends on them: it
// requires an export of all entries of a range.
const (
	exportName  = "audit.export"
	factFrom    = "from"
	factTo      = "to"
	factPartial = "partial"
)

// selects reports whether an export can omit entries.
func (t *trail) selects(in *ExportInput) bool { return in.Filter != (Filter{}) || t.v.OrgID() != "" }

// part returns the entries that match the filter, from a sequence up to the limits of one
// response; last is the last entry that was read.
func (t *trail) part(in *ExportInput, from uint64) (part []*row, last uint64) {
	to := cmp.Or(in.To, t.size)
	to = min(to, t.size, from+maxExport-1)
	m := t.match(&in.Filter)
	size := 0
	last = from - 1
	rows := entries.Open(t.v.Now, state.Range{Prefix: state.Key(key.Audit), After: state.Key(key.Audit, from-1)})
	defer rows.Close()
	for last < to && size < maxExportBytes && rows.Next() {
		r := rows.Row()
		last = r.Sequence
		if passes, _ := m.matches(r, false); passes && (t.v.OrgID() == "" || t.inOrg(parse(r))) {
			part = append(part, r)
			size += len(r.Entry)
		}
	}
	return part, last
}

// segment encodes a part in the format that chain.Export reads.
func (t *trail) segment(in *ExportInput, part []*row, from, to uint64) ([]byte, error) {
	v := t.v.Now
	start := anchor(v, from-1)
	picked := t.selects(in)
	g := chain.Segment{Format: chain.ExportFormat, From: from, To: to, Previous: chain.Hex(start.Hash)}
	g.SetPeaks(start.Peaks)
	if settings, ok := system.Load(v); ok {
		g.Origin = origin(settings)
	}
	if c, ok := t.checkpointFor(to); ok {
		if claim := openStored(v, c); claim != nil && claim.Origin == g.Origin {
			g.Checkpoint = string(c.cosigned(v))
			g.VerifierKey = state.OrZero(currentKey(v)).VerifierKey
			if c.Size > to && to > 0 && !picked {
				g.Consistency = proveTree(v, to, c.Size)
			}
		}
	}
	end := chain.End{Head: chain.Hex(start.Hash)}
	if to < t.size {
		end.Next = to + 1
	}
	if picked {
		g.Picked = t.tree(to, g.Checkpoint)
		end.Count = uint64(len(part))
	}
	first, err := op.Marshal(g)
	if err != nil {
		return nil, err
	}
	lines := [][]byte{first}
	hashes := &reader{v: v}
	for _, r := range part {
		lines = append(lines, r.Entry)
		end.Head = chain.Hex(chain.Hash(r.Entry))
		if !picked {
			continue
		}
		path, err := tlog.ProveRecord(int64(g.Picked.Size), int64(r.Sequence)-1, hashes)
		if err != nil {
			panic(state.Damaged(err))
		}
		line, err := op.Marshal(chain.Proof{Path: path})
		if err != nil {
			return nil, err
		}
		lines = append(lines, line)
	}
	last, err := op.Marshal(end)
	if err != nil {
		return nil, err
	}
	return append(bytes.Join(append(lines, last), []byte{'\n'}), '\n'), nil
}

// tree returns the tree for the inclusion proofs of selected entries: the signed one if it
// contains all of them, otherwise the current one.
func (t *trail) tree(to uint64, signed string) *chain.Picked {
	size := t.size
	if c, ok := t.checkpointFor(to); ok && signed != "" && c.Size >= to {
		size = c.Size
	}
	return &chain.Picked{Size: size, Root: tlog.Hash(Root(t.v.Now, size))}
}

// checkpointFor returns the smallest checkpoint that covers the entries up to a sequence,
// or the newest one if there is none.
func (t *trail) checkpointFor(to uint64) (*checkpoint, bool) {
	next, ok := state.First(checkpoints.Scan(t.v.Now, state.Range{
		Prefix: state.Key(key.AuditCheckpoint), After: state.Key(key.AuditCheckpoint, max(to, 1)-1),
	}))
	if ok && next.Size <= t.size {
		return next, true
	}
	return newest(t.v.Now, to)
}

// columns are the columns of the csv format.
var columns = []struct {
	name string
	of   func(e *Entry) string
}{
	{"sequence", func(e *Entry) string { return strconv.FormatUint(e.Sequence, 10) }},
	{"id", func(e *Entry) string { return string(e.ID) }},
	{"revision", func(e *Entry) string { return strconv.FormatUint(e.Revision, 10) }},
	{"timestamp", func(e *Entry) string { return e.Timestamp }},
	{"action", func(e *Entry) string { return e.Action }},
	{"operation", func(e *Entry) string { return e.Operation }},
	{"outcome", func(e *Entry) string { return e.Outcome }},
	{"actor_id", func(e *Entry) string { return string(e.ActorID) }},
	{"impersonator_id", func(e *Entry) string { return string(e.ImpersonatorID) }},
	{"credential_id", func(e *Entry) string { return string(e.CredentialID) }},
	{"request_id", func(e *Entry) string { return e.RequestID }},
	{"client", func(e *Entry) string { return e.Client }},
	{"entity", func(e *Entry) string { return e.Entity }},
	{"target_type", func(e *Entry) string { return e.TargetType }},
	{"target_id", func(e *Entry) string { return string(e.TargetID) }},
	{"scope_id", func(e *Entry) string { return string(e.ScopeID) }},
	{"environment_id", func(e *Entry) string { return string(e.EnvironmentID) }},
	{"trace_scope_id", func(e *Entry) string { return string(e.TraceScopeID) }},
	{"parent_trace_id", func(e *Entry) string { return string(e.ParentTraceID) }},
	{"before_digest", func(e *Entry) string { return e.BeforeDigest }},
	{"after_digest", func(e *Entry) string { return e.AfterDigest }},
	{"metadata", func(e *Entry) string { return string(e.Metadata) }},
	{"salt", func(e *Entry) string { return e.Salt }},
	{"previous", func(e *Entry) string { return e.Previous }},
	{"hash", func(e *Entry) string { return e.Hash }},
}

// encodeCSV encodes entries as RFC 4180 defines, with a header line.
func encodeCSV(part []*row) []byte {
	var b []byte
	line := func(cell func(i int) string) {
		for i := range columns {
			if i > 0 {
				b = append(b, ',')
			}
			b = append(b, quoteCell(cell(i))...)
		}
		b = append(b, "\r\n"...)
	}
	line(func(i int) string { return columns[i].name })
	for _, r := range part {
		e := shown(r, parse(r))
		line(func(i int) string { return columns[i].of(&e) })
	}
	return b
}

// quoteCell quotes a cell if necessary. An apostrophe is put before text that a spreadsheet
// would interpret as a formula.
func quoteCell(cell string) string {
	if cell != "" && strings.ContainsRune("=+-@\t\r", rune(cell[0])) {
		cell = "'" + cell
	}
	if !strings.ContainsAny(cell, ",\"\r\n") {
		return cell
	}
	return `"` + strings.ReplaceAll(cell, `"`, `""`) + `"`
}
