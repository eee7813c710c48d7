package exchange

import (
	"bytes"
	"encoding/hex"
	"iter"
	"slices"

	"github.com/weir-store/weir/core/access"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/rules"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/urn"
)

// The reasons why an object in the outgoing scope is not sent. The receiver's reasons are the codes in package wire.
const (
	reasonReserved = "reserved-type"
	// reasonGone is not counted: the object is deleted, is not in the scope, or its owner may not share into the scope any more.
	reasonGone = "gone"
)

// Selection decides which objects leave through a connector, in one view.
type Selection struct {
	view      *op.View
	connector *connector.Row
	terms     connector.Terms
	// namesPeriods caches whether the partner gets the results of periodsOf.
	namesPeriods *bool
}

// Select returns the selection of a connector.
func Select(v *op.View, c *connector.Row) *Selection {
	return &Selection{view: v, connector: c, terms: c.Terms(v)}
}

// judge returns the header of an object, and the reason why it may not leave, or "".
func (s *Selection) judge(id urn.ID) (*objects.Header, string) {
	h, ok := objects.Find(s.view, id)
	if !ok {
		return nil, reasonGone
	}

	if s.awaitsWithdrawal(id) {
		return h, reasonGone
	}

	if h.IsFile() {
		return s.judgeFile(h)
	}

	p, ok := tenancy.Projected(s.view, s.connector.OutgoingScopeID(), id)
	if !ok {
		return nil, reasonGone
	}
	if !p.Live() || h.Lifecycle != objects.Active || access.OwnerCannotShare(s.view, h, p, s.view.Time) {
		return h, reasonGone
	}
	if reason := s.judgeType(h.Type); reason != "" {
		return h, reason
	}
	if !s.view.Authorizer.Decide(s.view.Now, s.request(id)).Allowed {
		return h, wire.CodeDeniedByRule
	}
	return h, ""
}

// Allows reports whether an object may leave.
func (s *Selection) Allows(id urn.ID) bool {
	_, reason := s.judge(id)
	return reason == ""
}

// Left reports whether an object of the outgoing scope, or its file, is deleted, or not shared any more.
func Left(v state.View, outgoing, object urn.ID) bool {
	p, shared := tenancy.Projected(v, outgoing, objects.Granting(v, object))
	h, ok := objects.Find(v, object)
	return !shared || !p.Live() || !ok || h.Lifecycle != objects.Active
}

// Size returns the bytes that an object adds to a batch.
func (s *Selection) Size(id urn.ID) uint64 {
	if !wire.IsObjectID(string(id)) {
		return 0
	}
	h, reason := s.judge(id)
	if reason != "" {
		return 0
	}
	return uint64(s.summarize(s.newest(h)).Size)
}

func (s *Selection) judgeType(name string) string {
	if wire.IsReserved(name) {
		return reasonReserved
	}
	if _, ok := s.terms.Send.Find(name); !ok {
		return wire.CodeTypeNotAllowed
	}
	return ""
}

// Leaks returns the finding that holds back the newest version of an object which could otherwise leave. Commands cannot call it, so
// the leader omits such objects from Commit.
func (s *Selection) Leaks(id urn.ID) (*leak.Occurrence, bool) {
	if !leak.HasOpen(s.view.Now, id) {
		return nil, false
	}
	h, reason := s.judge(id)
	if reason != "" {
		return nil, false
	}
	x, _ := objects.FindVersion(s.view, id, h.Version)
	return s.knownLeak(x)
}

// knownLeak returns an open finding of a secret that the whole content of a version contains.
func (s *Selection) knownLeak(x *objects.Version) (*leak.Occurrence, bool) {
	if !leak.HasOpen(s.view.Now, x.ObjectID) {
		return nil, false
	}
	var data op.JSON // without data, each finding counts
	if x.Tier() != objects.TierCold {
		data, _, _ = x.Unmasked(s.view)
	}
	return leak.Known(s.view, x.ObjectID, data)
}

// Concerns reports whether a rule with a binding can decide what a connector sends or accepts.
func Concerns(v state.View, c *connector.Row, b *rules.Binding) bool {
	target := urn.ID(b.TargetID)
	switch b.TargetType {
	case rules.TargetObjectType:
		terms := c.Terms(v)
		_, sent := terms.Send.Find(b.TargetID)
		sent = sent || (terms.Files && b.TargetID == objects.FileType)

		return sent || slices.ContainsFunc(terms.Receive.Types, func(t wire.Type) bool { return t.As == b.TargetID })
	case rules.TargetObject:
		h, ok := objects.Find(v, target)
		if !ok {
			return false
		}
		_, shared := tenancy.Projected(v, c.OutgoingScopeID(), h.Granting(v).ID)
		return shared || h.OwnerID == c.PrincipalID()
	}
	return target == c.ID || target == c.PrincipalID() || target == c.OutgoingScopeID() ||
		target == c.OrgID && rules.TypeOf(v, b.RuleID) == rules.TypeRedaction
}

// Contents returns the contents of a batch. It omits objects that may no longer leave, those whose redaction has changed, and versions
// that are cold, lost, or have a known leak.
func (s *Selection) Contents(b *wire.Batch) []wire.Content {
	contents := make([]wire.Content, 0, len(b.Items))
	for i := range b.Items {
		item := &b.Items[i]
		if item.Kind != wire.KindObject {
			continue
		}
		content := wire.Content{Number: item.Number, Absent: true}
		if _, reason := s.judge(urn.ID(item.ObjectID)); reason == "" {
			if x, ok := objects.FindVersion(s.view, urn.ID(item.ObjectID), item.Version); ok {
				if c, ok := s.sendable(x); ok && c.commitment == item.Commitment {
					content = wire.Content{Number: item.Number, Salt: hex.EncodeToString(c.salt[:]), Data: string(c.data)}
				}
			}
		}
		contents = append(contents, content)
	}
	return contents
}

// sendable returns the content of a version for the partner, unless it cannot be opened or has a known leak.
func (s *Selection) sendable(x *objects.Version) (sent, bool) {
	if _, known := s.knownLeak(x); known {
		return sent{}, false
	}
	return s.open(x, s.mask(x.ObjectID))
}

// escapedSize returns the length of canonical JSON as a JSON string.
func escapedSize(data []byte) int {
	count := func(s string) int { return bytes.Count(data, []byte(s)) }
	return len(data) + count(`"`) + count(`\`) + 3*(count("\u2028")+count("\u2029"))
}

// Part is a part of the objects that may leave, in descending order of their IDs.
type Part struct {
	Objects []wire.Held
	// Dropped counts the other objects of the scope, by reason.
	Dropped connector.Counts
	// Last is the last ID that was read, if there are more.
	Last string
}

// Scan reads up to limit shares and files with IDs below and above the given ones; an empty bound does not limit. files
// has the result of a FileSearch in ascending order.
func (s *Selection) Scan(below, above string, limit int, files ...[16]byte) Part {
	part := Part{Dropped: connector.Counts{}}
	read := 0

	for id := range s.descending(urn.ID(below), files) {
		if string(id) <= above {
			break
		}

		switch h, reason := s.judge(id); reason {
		case "":
			part.Objects = append(part.Objects, wire.Held{ObjectID: string(id), Version: h.Version, Commitment: s.summarize(s.newest(h)).Commitment})
		case reasonGone:
		default:
			part.Dropped[reason]++
		}

		read++
		if read == limit {
			part.Last = string(id)
			break
		}
	}

	return part
}

// descending merges the shares and the ascending files below an ID, which may be empty.
func (s *Selection) descending(below urn.ID, files [][16]byte) iter.Seq[urn.ID] {
	return func(yield func(urn.ID) bool) {
		if bound, ok := below.Bytes(); ok {
			end, _ := slices.BinarySearchFunc(files, bound, CompareIDs)
			files = files[:end]
		}

		yieldFilesAbove := func(id urn.ID) bool {
			for ; len(files) > 0; files = files[:len(files)-1] {
				file := urn.FromBytes(urn.PrefixObject, files[len(files)-1])
				if file < id {
					break
				}

				if !yield(file) {
					return false
				}
			}

			return true
		}

		rows := tenancy.Listed(s.view, s.connector.OutgoingScopeID(), op.ObjectQuery{After: below, Reverse: true})
		defer rows.Close()

		for rows.Next() {
			if id := rows.Row().ObjectID; !yieldFilesAbove(id) || !yield(id) {
				return
			}
		}

		yieldFilesAbove("")
	}
}

// CompareIDs orders the results of a FileSearch.
func CompareIDs(a, b [16]byte) int { return bytes.Compare(a[:], b[:]) }
