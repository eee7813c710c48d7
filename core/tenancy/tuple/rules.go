package tuple

import (
	"maps"
	"slices"
	"strconv"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// RuleOps are the operations on relationship rules.
var RuleOps = &op.Set{Noun: "tuple_rule", Group: "Data model", Short: "Define which relations imply others", Doc: "Tuple rules define, for " +
	"each object type, which relations imply others."}

// EntityRules is the entity name of the rules of a type in the audit trail.
const EntityRules = "tuple_rules"

// Types of nodes.
const (
	nodeThis     = "this"
	nodeComputed = "computed_userset"
	nodeHop      = "tuple_to_userset"
)

// Limits for the relations of a type with rules, and the nodes of each.
const (
	maxRuled = 64
	maxNodes = 16
)

// Node is one rule that implies a relation.
type Node struct {
	Type     string `cbor:"1,keyasint" json:"type" op:"required" doc:"this: a tuple with the relation itself, which always counts; computed_userset: another relation to the same object; tuple_to_userset: a relation to each subject that is related to the object"`
	Relation string `cbor:"2,keyasint,omitempty" json:"relation,omitempty" doc:"for computed_userset: the other relation"`
	Tupleset string `cbor:"3,keyasint,omitempty" json:"tupleset_relation,omitempty" doc:"for tuple_to_userset: the relation between the object and the subjects to follow"`
	Computed string `cbor:"4,keyasint,omitempty" json:"computed_userset_relation,omitempty" doc:"for tuple_to_userset: the relation to those subjects"`
	// SubjectType restricts tuple_to_userset.
	SubjectType string `cbor:"5,keyasint,omitempty" json:"subject_type,omitempty" doc:"for tuple_to_userset: follow only subjects of this type; all if absent"`
}

// check returns the first invalid field of a node and the reason.
func (n *Node) check() (member, why string) {
	members := []struct {
		name, value, form string
		fits, needed      bool
		ok                func(string) bool
	}{
		{"relation", n.Relation, relationForm, n.Type == nodeComputed, true, isRelation},
		{"tupleset_relation", n.Tupleset, relationForm, n.Type == nodeHop, true, isRelation},
		{"computed_userset_relation", n.Computed, relationForm, n.Type == nodeHop, true, isRelation},
		{"subject_type", n.SubjectType, typeForm, n.Type == nodeHop, false, isType},
	}
	if n.Type != nodeThis && n.Type != nodeComputed && n.Type != nodeHop {
		return "type", "must be this, computed_userset or tuple_to_userset"
	}
	for _, m := range members {
		switch {
		case m.value == "" && (!m.fits || !m.needed):
		case !m.fits:
			return m.name, "is not allowed for this type of node"
		case !m.ok(m.value):
			return m.name, m.form
		}
	}
	return "", ""
}

// Ruled contains the rules for one relation.
type Ruled struct {
	Relation string `cbor:"1,keyasint" json:"relation"`
	Nodes    []Node `cbor:"2,keyasint,omitempty" json:"nodes"`
}

// Rules contains the rules of an object type, ordered by relation. It is empty if they were
// removed.
type Rules struct {
	ObjectType string     `cbor:"1,keyasint" json:"object_type"`
	Relations  []Ruled    `cbor:"2,keyasint,omitempty" json:"relations"`
	UpdatedAt  state.Time `cbor:"3,keyasint" json:"updated_at"`
	UpdatedBy  urn.ID     `cbor:"4,keyasint" json:"updated_by"`
	Version    uint64     `cbor:"5,keyasint" json:"version"`
}

var rules = state.TableOn(key.TupleRule, func(r *Rules) []any { return []any{r.ObjectType} })

// FindRules returns the rules of a type.
func FindRules(v state.View, objectType string) (*Rules, bool) {
	return rules.Get(v, state.Key(key.TupleRule, objectType))
}

// of returns the rules for a relation.
func (r *Rules) of(relation string) []Node {
	if r == nil {
		return nil
	}
	i := slices.IndexFunc(r.Relations, func(x Ruled) bool { return x.Relation == relation })
	if i < 0 {
		return nil
	}
	return r.Relations[i].Nodes
}

// RuleSet is the representation of the rules of a type in replies.
type RuleSet struct {
	ObjectType string            `json:"object_type" doc:"object type"`
	Rules      map[string][]Node `json:"rules" doc:"for each relation the rules that imply it; empty if there are none"`
	UpdatedAt  state.Time        `json:"updated_at,omitzero" doc:"when they were last set; absent if never"`
	Version    uint64            `json:"version" doc:"incremented with each change; 0 if they were never set"`
}

// ETagVersion returns the version for the ETag header.
func (r RuleSet) ETagVersion() uint64 { return r.Version }

func (r *Rules) shown() RuleSet {
	out := RuleSet{ObjectType: r.ObjectType, Rules: map[string][]Node{}, UpdatedAt: r.UpdatedAt, Version: r.Version}
	for _, x := range r.Relations {
		out.Rules[x.Relation] = x.Nodes
	}
	return out
}

// checkType returns an error if the text is not a valid object type.
func checkType(objectType string) *fault.Fault {
	if !isType(objectType) {
		return badFormat("/object_type", typeForm)
	}
	return nil
}

// read validates the rules of a request and returns them ordered by relation.
func read(said map[string][]Node) ([]Ruled, *fault.Fault) {
	tooMany := func(at string, most int) *fault.Fault {
		detail := "has more than " + strconv.Itoa(most) + " items"
		return fault.New(fault.LimitExceeded, "%s", detail).At(fault.Item{Pointer: at, Code: string(fault.LimitExceeded), Detail: detail})
	}
	if len(said) > maxRuled {
		return nil, tooMany("/rules", maxRuled)
	}
	var found []Ruled
	for _, relation := range slices.Sorted(maps.Keys(said)) {
		at, nodes := "/rules/"+canon.Pointer(relation), said[relation]
		if !isRelation(relation) {
			return nil, badFormat(at, relationForm)
		}
		if len(nodes) > maxNodes {
			return nil, tooMany(at, maxNodes)
		}
		for i := range nodes {
			if member, why := nodes[i].check(); why != "" {
				return nil, badFormat(at+"/"+strconv.Itoa(i)+"/"+member, why)
			}
		}
		found = append(found, Ruled{relation, nodes})
	}
	return found, nil
}
