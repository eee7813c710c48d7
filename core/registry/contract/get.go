package contract

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
)

// GetInput names a version of a contract.
type GetInput struct {
	Type    string `json:"type" op:"path,compared=object_type,min=1,max=128" doc:"the object type"`
	Version uint64 `json:"version,omitempty" op:"query,min=1" doc:"the version; by default the newest"`

	Findings bool `json:"findings,omitempty" op:"query,schema=2" doc:"add the reasons why the contract has less effect than it appears to have"`
}

// ContractVersion is a version of a contract, with its differences from the one before.
type ContractVersion struct { //nolint:revive // the name appears in the OpenAPI document
	Contract
	Changes PropertyChanges `json:"changes" doc:"the top-level properties that differ from the previous version"`
}

// PropertyChanges lists names of the keywords properties and required at the top of a schema.
type PropertyChanges struct {
	Added   []string `json:"added" doc:"properties that the previous version did not name"`
	Removed []string `json:"removed" doc:"properties that this version does not name"`
	Changed []string `json:"changed" doc:"properties that have another schema, or became required or optional"`
}

// Get returns a version of a contract.
var Get = op.NewQuery(Ops, op.Spec[GetInput, ContractVersion]{
	Name:    "get",
	Schema:  2,
	Needs:   Needs,
	Summary: "Show the contract of a type, or one of its earlier versions.",
	Route:   "GET /v1/contracts/{type}",
	Access:  Readable("read"),
	Faults:  []fault.Code{fault.NotFound},
	Example: GetInput{Type: example.Type},
	Result:  ContractVersion{example, changes(nil, example.Schema)},
}, func(v *op.View, in GetInput) (ContractVersion, error) {
	c, ok := contracts.Get(v, keyOf(OrgOfCall(v), in.Type))
	if !ok {
		return ContractVersion{}, missing()
	}
	if in.Version != 0 {
		newest := c.Version
		if c, ok = versions.Find(v, c.ID, in.Version); !ok {
			return ContractVersion{}, fault.New(fault.NotFound, "the contract has no such version; choose one from 1 to %d", newest)
		}
	}
	before := state.OrZero(versions.Find(v, c.ID, c.Version-1)).Schema
	op.TurnOf(v).Use(canon.ParsedSize(before) + canon.ParsedSize(c.Schema))
	return ContractVersion{c.shown(v, in.Findings), changes(before, c.Schema)}, nil
})

func changes(before, after op.Value) PropertyChanges {
	was, is := propertiesOf(before), propertiesOf(after)
	out := PropertyChanges{Added: []string{}, Removed: []string{}, Changed: []string{}}
	for _, name := range is.names {
		if old, ok := was.byName[name]; !ok {
			out.Added = append(out.Added, name)
		} else if now := is.byName[name]; old.required != now.required || !old.schema.Equal(now.schema) {
			out.Changed = append(out.Changed, name)
		}
	}
	for _, name := range was.names {
		if _, ok := is.byName[name]; !ok {
			out.Removed = append(out.Removed, name)
		}
	}
	return out
}

// properties are the members that a schema describes or requires at its top.
type properties struct {
	names  []string
	byName map[string]property
}

type property struct {
	schema   canon.Value
	required bool
}

func propertiesOf(schema op.Value) properties {
	parsed, _ := canon.ParseLarge(schema) // an absent schema has no properties
	described, _ := parsed.Get("properties")
	required, _ := parsed.Get("required")
	all := properties{byName: map[string]property{}}
	for _, m := range described.Members {
		all.names, all.byName[m.Name] = append(all.names, m.Name), property{schema: m.Value}
	}
	for _, name := range required.Elems {
		p, known := all.byName[name.Text]
		if !known {
			all.names = append(all.names, name.Text)
		}
		all.byName[name.Text] = property{p.schema, true}
	}
	return all
}
