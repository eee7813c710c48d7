package contract

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The limits of renamed. A path has as many names as in a filter.
const (
	maxRenamed      = 64
	maxRenamedBytes = 256
	maxRenamedNames = 8
)

// RenamedFields returns the renamed fields of a type; nil if it has none. They also count while the contract is
// archived. A view of the past gets the newest ones, since rules apply to earlier versions too.
//
// To read whichever path of a field is present, call RenamedFields(v, typ).Lookup(data, names).
func RenamedFields(v state.View, typ string) rename.Fields {
	v, _ = state.Newest(v)
	if c, ok := contracts.Peek(v, keyOf("", typ)); ok {
		return c.RenamedFields
	}

	return nil
}

// RenamedVersion returns the version of the contract that has the RenamedFields of a type; 0 if there is none.
func RenamedVersion(v state.View, typ string) uint64 {
	return state.OrZero(contracts.Peek(v, keyOf("", typ))).Version
}

// ParseRenamed validates the entries of an input. It returns them as they are stored, and the fields that they
// describe. Both are nil without an entry.
func ParseRenamed(input map[string]string) (map[string]string, rename.Fields, *fault.Fault) {
	if len(input) == 0 {
		return nil, nil, nil
	}

	if len(input) > maxRenamed {
		return nil, nil, fault.Invalid("/renamed", "must have at most "+strconv.Itoa(maxRenamed)+" entries")
	}

	// written has the spelling in the input of each old path.
	stored := map[string]string{}
	written := map[string]string{}
	for _, text := range slices.Sorted(maps.Keys(input)) {
		from, to, why := normalizeEntry(text, input[text])
		if why == "" && stored[from] != "" {
			why = "has the same old path as another entry; name each old path once"
		}

		if why != "" {
			return nil, nil, invalidEntry(text, why)
		}

		stored[from] = to
		written[from] = text
	}

	fields, from, why := groupEntries(stored)
	if why != "" {
		return nil, nil, invalidEntry(written[from], why)
	}

	return stored, fields, nil
}

func invalidEntry(from, why string) *fault.Fault {
	return fault.Invalid("/renamed/"+canon.Pointer(cut(from)), why)
}

// normalizeEntry returns the paths of an entry in their usual spelling, or the reason why it is invalid.
func normalizeEntry(oldText, newText string) (from, to, why string) {
	const advice = "; write a path into the data as in a filter, such as data.phone, with at most 8 names and 256 bytes"

	from, ok := normalizePath(oldText)
	if !ok {
		return "", "", "has an invalid old path" + advice
	}

	to, ok = normalizePath(newText)
	if !ok {
		return "", "", "has an invalid new path" + advice
	}

	if from == to {
		return "", "", "renames a path to itself; write the old path as the name, and the new one as the value"
	}

	return from, to, ""
}

func normalizePath(text string) (string, bool) {
	if !strings.Contains(text, "`") { // redaction rules mark lists in these ways
		text = strings.NewReplacer("[]", "", datapath.Each, "").Replace(text)
	}

	path, ok := datapath.Portable.Parse(strings.TrimSpace(text))
	if !ok || len(text) > maxRenamedBytes || len(path) < 2 || len(path) > maxRenamedNames {
		return "", false
	}

	return datapath.Portable.Format(path), path[0].Name == datapath.Data
}

// namesOf returns the names below data of a stored path.
func namesOf(stored string) rename.Path {
	path, _ := datapath.Portable.Parse(stored)

	return path[1:].Names()
}

// groupEntries returns the fields that normalized entries describe, or the old path of an invalid one and the reason.
func groupEntries(stored map[string]string) (_ rename.Fields, from, why string) {
	var entries []rename.Entry

	order := slices.Sorted(maps.Keys(stored))
	for _, from := range order {
		if isInCycle(stored, from) {
			return nil, from, "is part of a cycle; an entry works in both directions, so keep only the newer one"
		}

		entries = append(entries, rename.Entry{Old: namesOf(from), New: namesOf(stored[from])})
	}

	fields, at, problem := rename.Group(entries)
	switch problem {
	case rename.Nested:
		return nil, order[at], "makes a field a part of itself; choose a new path that neither contains an old one " +
			"nor leads into it"
	case rename.TooManyPaths:
		return nil, order[at], "exceeds the limit of 16 paths for one field, or of 256 for all; remove entries"
	default:
		return fields, "", ""
	}
}

func isInCycle(stored map[string]string, start string) bool {
	path := start
	for range len(stored) {
		if path = stored[path]; path == start {
			return true
		}
	}

	return false
}

// nextRenamed returns the entries of the version that a call of Set appends, and their fields.
func (c *Contract) nextRenamed(in SetInput) (map[string]string, rename.Fields, *fault.Fault) {
	if in.Renamed == nil {
		return c.Renamed, c.RenamedFields, nil
	}

	if c.OrgID != "" && len(in.Renamed) > 0 {
		return nil, nil, fault.Invalid("/renamed", "is only for the contracts of the cluster, whose entries also "+
			"apply to the guards of organizations; ask a cluster administrator")
	}

	return ParseRenamed(in.Renamed)
}

// LostEntries returns the stored entries whose two paths are not one field among some others; nil if there are none.
// Such a change widens access. An entry that the others imply, for example by a chain, is not lost.
func LostEntries(stored map[string]string, others rename.Fields) (lost map[string]string) {
	for _, from := range slices.Sorted(maps.Keys(stored)) {
		if others.Of(namesOf(from)).Has(namesOf(stored[from])) {
			continue
		}

		if lost == nil {
			lost = map[string]string{}
		}

		lost[from] = stored[from]
	}

	return lost
}

var (
	errKeepsEntries = op.NothingToRevert(fault.Reason("contract-keeps-renamed",
		"a rollback keeps the entries of renamed, and nothing else differs; remove them with contract.set"))
	entriesConflict = fault.Reason("contract-renamed-conflict",
		"the earlier entries of renamed do not fit the current ones, which a rollback keeps; use contract.set")
)

// keepRenamed gives the content that a rollback restores the current entries, together with its own.
func (c *Contract) keepRenamed(restored *Content) error {
	entries := LostEntries(restored.Renamed, c.RenamedFields)
	if entries == nil {
		restored.Renamed = c.Renamed
		restored.RenamedFields = c.RenamedFields

		return nil
	}

	count := len(entries) + len(c.Renamed)
	maps.Copy(entries, c.Renamed)

	var f *fault.Fault
	if restored.Renamed, restored.RenamedFields, f = ParseRenamed(entries); f != nil || len(entries) < count {
		return fault.New(fault.PreconditionFailed, "%s", entriesConflict)
	}

	return nil
}

// RenamedSince returns the type of a contract if a version from a time on has changed its entries; otherwise "".
func RenamedSince(v state.View, id urn.ID, since state.Time) string {
	c, ok := Find(v, id)
	for ok && c.UpdatedAt >= since {
		var previous *Contract
		previous, ok = FindVersion(v, id, c.Version-1)
		if !maps.Equal(c.Renamed, state.OrZero(previous, ok).Renamed) {
			return c.Type
		}

		c = previous
	}

	return ""
}
