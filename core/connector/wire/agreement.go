package wire

import (
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
)

// AgreementFormat names the format of agreements.
const AgreementFormat = "weir-agreement/1"

// Limits of an agreement.
const (
	MaxTypes = 16
	MaxName  = 128
	MinLease = 10
	MaxLease = 3600

	maxAgreement = 48 << 10
)

// Agreement is the text that both sides approve.
type Agreement struct {
	Acceptor Party  `json:"acceptor"`
	Format   string `json:"format"`
	Inviter  Party  `json:"inviter"`
	Link     string `json:"link"`
	Terms    Terms  `json:"terms"`
	Version  uint64 `json:"version"`
}

// Party is one side of an agreement. The acceptor of a draft is empty.
type Party struct {
	LogKey string `json:"log_key"`
	Name   string `json:"name"`
}

// Terms define what each side may send.
type Terms struct {
	AcceptorSends Direction `cbor:"1,keyasint" json:"acceptor_sends"`
	InviterSends  Direction `cbor:"2,keyasint" json:"inviter_sends"`
	LeaseSeconds  uint64    `cbor:"3,keyasint" json:"lease_seconds"`
	// Files lets the files of objects travel with them, in both directions.
	Files Flag `cbor:"4,keyasint,omitempty" json:"files,omitempty"`
}

// Direction defines what one side may send.
type Direction struct {
	BytesPerMinute   uint64 `cbor:"1,keyasint" json:"bytes_per_minute"`
	ObjectsPerMinute uint64 `cbor:"2,keyasint" json:"objects_per_minute"`
	Types            []Type `cbor:"3,keyasint" json:"types"`
	// Routing lets the receiver share the copies within its organization.
	Routing Flag `cbor:"4,keyasint,omitempty" json:"routing,omitempty"`
}

// Type is an object type of the sender with its name at the receiver.
type Type struct {
	As       string `cbor:"1,keyasint" json:"as"`
	Contract string `cbor:"2,keyasint,omitempty" json:"contract,omitempty"`
	Type     string `cbor:"3,keyasint" json:"type"`
}

// ParseType parses a type as people write it: invoice, or invoice:supplier_invoice.
func ParseType(text string) Type {
	if colon := strings.LastIndexByte(text, ':'); colon >= 0 {
		return Type{Type: strings.TrimSpace(text[:colon]), As: strings.TrimSpace(text[colon+1:])}
	}
	return Type{Type: text, As: text}
}

func (t Type) String() string {
	if t.As == t.Type {
		return t.Type
	}
	return t.Type + ":" + t.As
}

// IsReserved reports whether objects of a type never leave their cluster.
func IsReserved(name string) bool {
	return name == "secret" || strings.HasPrefix(name, "weir.") && name != "weir.listing"
}

// Problem returns the reason why the types cannot be part of terms, or "".
func (d *Direction) Problem() string {
	if len(d.Types) > MaxTypes {
		return "has more than 16 types"
	}
	for i, t := range d.Types {
		for _, name := range []string{t.Type, t.As} {
			switch {
			case !isText(name, MaxName) || name == "." || name == "..":
				return "has a name that is not an object type; use 1 to 128 characters, as in invoice or invoice:supplier_invoice"
			case IsReserved(name):
				return "has a reserved type; secret and weir.* are never sent"
			}
		}
		if t.Contract != "" && !isHex(t.Contract, 64) {
			return "has a contract that is not a digest"
		}
		if slices.ContainsFunc(d.Types[:i], func(earlier Type) bool { return earlier.Type == t.Type }) {
			return "has a type twice"
		}
	}
	return ""
}

// Find returns the terms for a type of the sender.
func (d *Direction) Find(name string) (Type, bool) {
	return slicesx.Find(d.Types, func(t Type) bool { return t.Type == name })
}

func (d *Direction) has(t Type) bool {
	own, ok := d.Find(t.Type)
	return ok && own.As == t.As
}

func (d *Direction) intersect(other *Direction) Direction {
	return Direction{
		BytesPerMinute: min(d.BytesPerMinute, other.BytesPerMinute), ObjectsPerMinute: min(d.ObjectsPerMinute, other.ObjectsPerMinute),
		Types:   slices.DeleteFunc(append([]Type{}, d.Types...), func(t Type) bool { return !other.has(t) }),
		Routing: d.Routing && other.Routing,
	}
}

func (d *Direction) valid() bool {
	return d.Problem() == "" && isCount(d.BytesPerMinute) && isCount(d.ObjectsPerMinute)
}

// isCount reports whether n is positive and can be stored in an audit entry.
func isCount(n uint64) bool { return n > 0 && n <= canon.MaxInt }

func (t *Terms) valid() bool {
	return t.AcceptorSends.valid() && t.InviterSends.valid() && t.LeaseSeconds >= MinLease && t.LeaseSeconds <= MaxLease
}

// Intersect returns what both terms allow.
func (t *Terms) Intersect(other *Terms) Terms {
	return Terms{
		AcceptorSends: t.AcceptorSends.intersect(&other.AcceptorSends), InviterSends: t.InviterSends.intersect(&other.InviterSends),
		LeaseSeconds: min(t.LeaseSeconds, other.LeaseSeconds), Files: t.Files && other.Files,
	}
}

// Equal reports whether both terms allow the same.
func (t *Terms) Equal(other *Terms) bool { return t.Within(other) && other.Within(t) }

// Within reports whether other allows everything that t allows.
func (t *Terms) Within(other *Terms) bool {
	if t.Files && !other.Files {
		return false
	}

	return t.AcceptorSends.within(&other.AcceptorSends) && t.InviterSends.within(&other.InviterSends) && t.LeaseSeconds <= other.LeaseSeconds
}

func (d *Direction) within(other *Direction) bool {
	if d.Routing && !other.Routing {
		return false
	}

	return d.BytesPerMinute <= other.BytesPerMinute && d.ObjectsPerMinute <= other.ObjectsPerMinute &&
		!slices.ContainsFunc(d.Types, func(t Type) bool { return !other.has(t) })
}

// ParseAgreement parses the text of an agreement or a draft.
func ParseAgreement(text string) (*Agreement, *fault.Fault) {
	var a Agreement
	if len(text) > maxAgreement || !Decode(text, &a) || a.Format != AgreementFormat {
		return nil, fault.New(fault.TermsRefused, "the agreement does not have the format %s", AgreementFormat)
	}
	if canonical, _ := canon.Canonical([]byte(text)); string(canonical) != text {
		return nil, fault.New(fault.TermsRefused, "the agreement must have sorted keys and no white space")
	}
	if !IsLink(a.Link) || !isCount(a.Version) || !a.Terms.valid() || !isText(a.Inviter.Name, MaxName) || a.Acceptor != (Party{}) && !isText(a.Acceptor.Name, MaxName) {
		return nil, fault.New(fault.TermsRefused, "the agreement has a name, a type, a rate or a lease that the protocol does not allow")
	}
	return &a, nil
}

// Completes reports whether a is the draft with an acceptor and the same or narrower terms.
func (a *Agreement) Completes(draft *Agreement, acceptorKey string) bool {
	return a.Link == draft.Link && a.Version == draft.Version && a.Inviter == draft.Inviter && a.Acceptor.LogKey == acceptorKey && a.Terms.Within(&draft.Terms)
}
