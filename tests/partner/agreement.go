package partner

import (
	"encoding/json"
	"slices"
	"strings"
)

// Agreement is one version of the text that both sides approve.
type Agreement struct {
	Acceptor Party  `json:"acceptor"`
	Format   string `json:"format"`
	Inviter  Party  `json:"inviter"`
	Link     string `json:"link"`
	Terms    Terms  `json:"terms"`
	Version  int    `json:"version"`
}

// Party is one side of an agreement.
type Party struct {
	LogKey string `json:"log_key"`
	Name   string `json:"name"`
}

// Terms limit both directions and the lease.
type Terms struct {
	AcceptorSends Direction `json:"acceptor_sends"`
	Files         bool      `json:"files,omitempty"`
	InviterSends  Direction `json:"inviter_sends"`
	LeaseSeconds  int64     `json:"lease_seconds"`
}

// Direction limits what one side sends.
type Direction struct {
	BytesPerMinute   int64  `json:"bytes_per_minute"`
	ObjectsPerMinute int64  `json:"objects_per_minute"`
	Routing          bool   `json:"routing,omitempty"`
	Types            []Type `json:"types"`
}

// Type has the names of an object type at the receiver and at the sender.
type Type struct {
	As       string `json:"as"`
	Contract string `json:"contract,omitempty"`
	Type     string `json:"type"`
}

// Sends returns a direction with generous rates, for types that have the same name at both sides.
func Sends(types ...string) Direction {
	d := Direction{BytesPerMinute: 64 << 20, ObjectsPerMinute: 60000, Types: []Type{}}
	for _, name := range types {
		d.Types = append(d.Types, Type{As: name, Type: name})
	}
	return d
}

func reserved(name string) bool {
	return name == "" || name == "secret" || strings.HasPrefix(name, "weir.") && name != "weir.listing"
}

func (d Direction) valid() bool {
	seen := map[string]bool{}
	for _, t := range d.Types {
		if seen[t.Type] || reserved(t.Type) || reserved(t.As) {
			return false
		}
		seen[t.Type] = true
	}
	return len(d.Types) <= 16 && d.BytesPerMinute >= 1 && d.ObjectsPerMinute >= 1
}

func (t Terms) valid() bool {
	return t.InviterSends.valid() && t.AcceptorSends.valid() && t.LeaseSeconds >= 10 && t.LeaseSeconds <= 3600
}

func (d Direction) intersect(o Direction) Direction {
	types := slices.DeleteFunc(slices.Clone(d.Types), func(t Type) bool {
		return !slices.ContainsFunc(o.Types, func(u Type) bool { return t.Type == u.Type && t.As == u.As })
	})

	return Direction{
		BytesPerMinute:   min(d.BytesPerMinute, o.BytesPerMinute),
		ObjectsPerMinute: min(d.ObjectsPerMinute, o.ObjectsPerMinute),
		Routing:          d.Routing && o.Routing,
		Types:            types,
	}
}

func (t Terms) intersect(o Terms) Terms {
	return Terms{
		AcceptorSends: t.AcceptorSends.intersect(o.AcceptorSends),
		Files:         t.Files && o.Files,
		InviterSends:  t.InviterSends.intersect(o.InviterSends),
		LeaseSeconds:  min(t.LeaseSeconds, o.LeaseSeconds),
	}
}

func (t Terms) within(o Terms) bool { return Canonical(t.intersect(o)) == Canonical(t) }

func parseAgreement(text string) (Agreement, bool) {
	var a Agreement
	err := json.Unmarshal([]byte(text), &a)
	return a, err == nil && Canonical(json.RawMessage(text)) == text && a.Format == "weir-agreement/1" && a.Terms.valid()
}

// The indexes of the sides in arrays with one element for each.
const (
	own = iota
	other
)

// version is an agreement with the approvals and restrictions of both sides.
type version struct {
	Agreement
	digest       string
	approved     [2]bool
	restrictions [2]*Terms
}

// versions are the known agreements of a link; the first comes from the pairing.
type versions []version

// best returns the highest version that passes a test, or else the first.
func (vs versions) best(test func(version) bool) *version {
	best := &vs[0]
	for i, v := range vs {
		if test(v) && (v.Version > best.Version || v.Version == best.Version && v.digest < best.digest) {
			best = &vs[i]
		}
	}
	return best
}

func (vs versions) inForce() *version {
	return vs.best(func(v version) bool { return v.approved[own] && v.approved[other] })
}

func (vs versions) approve(side int, digest string) {
	for i := range vs {
		vs[i].approved[side] = vs[i].approved[side] || vs[i].digest == digest
	}
}

func (vs versions) restrict(side int, t Terms) {
	current := vs.inForce()
	for i, v := range vs {
		if v.digest == current.digest || v.Version > current.Version && v.approved[side] {
			vs[i].restrictions[side] = &t
		}
	}
}

// terms returns the agreement in force together with both restrictions.
func (vs versions) terms() Terms {
	v := vs.inForce()
	terms := v.Terms
	for _, r := range v.restrictions {
		if r != nil {
			terms = terms.intersect(*r)
		}
	}
	return terms
}
