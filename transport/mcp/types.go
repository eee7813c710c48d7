package mcp

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/urn"
)

// Limits of list_types: the types that it counts, the items that it asks for at once, and the pages of contracts that it reads.
const (
	maxTypes         = 10_000
	fullPage         = 200
	maxContractPages = 12
)

// objectType is an item of list_types.
type objectType struct {
	Type      string   `json:"type"`
	Count     uint64   `json:"count"`
	Contracts []object `json:"contracts,omitempty"`
}

// listTypes returns the types that have objects that the caller sees, or a contract. The most frequent types come first.
func listTypes(r *request, in invocation) (object, error) {
	counted, err := r.run(in.tool.op, in.input.With("group_by", text("type")).With("groups", number(maxTypes)), "")
	if err != nil {
		return nil, err
	}
	out := counted.only("count", "complete", "more_groups", "offers_omitted", environmentArgument, "note")
	only := canon.NormalizeText(textOf(in.input, "type"))
	contracts := contractReader{request: r, only: only, byType: map[string][]object{}}
	if err := contracts.readAll(); err != nil {
		return nil, err
	}
	if contracts.omitted != "" {
		out["contracts_omitted"] = encode(contracts.omitted)
	}
	var types []objectType
	for _, group := range decoded[[]object](counted["groups"]) {
		name := decoded[string](group["value"])
		types = append(types, objectType{name, decoded[uint64](group["count"]), contracts.byType[name]})
		delete(contracts.byType, name)
	}
	for name, unused := range contracts.byType {
		types = append(types, objectType{Type: name, Contracts: unused})
	}
	slices.SortFunc(types, func(a, b objectType) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Type, b.Type))
	})
	offset := min(offsetOf(in), len(types))
	shown := fitTypes(types[offset:])
	if end := offset + len(shown); end < len(types) {
		out["next_offset"] = encode(end)
	}
	out["types"] = encode(shown)
	if len(types) == 0 {
		hintAtNullTexts(out, in.input)
	}
	return out, nil
}

// contractReader collects the active contracts that the caller can read.
type contractReader struct {
	*request
	// only selects a type, unless it is empty.
	only   string
	byType map[string][]object
	pages  int
	// omitted is the reason why contracts may be missing.
	omitted string
}

// readAll reads the contracts of the cluster and of the organization of the call. A call without one sees the objects of all
// organizations of the caller, so it gets their contracts too.
func (c *contractReader) readAll() error {
	if err := c.read(""); err != nil || c.omitted != "" || cmp.Or(c.caller.OrgID, c.base.Trace.OrgID) != "" {
		return err
	}
	memberships, err := c.query("scope.of_principal", emptyObject.With("id", text(string(c.caller.ID))).With("limit", number(fullPage)))
	if err != nil {
		return c.omit(err)
	}
	if decoded[bool](memberships["has_more"]) {
		c.omitted = "you have too many memberships to find all of your organizations"
	}
	orgs := map[urn.ID]bool{}
	for _, m := range decoded[[]object](memberships["items"]) {
		if id := decoded[urn.ID](m["scope_id"]); urn.IsValid(id, urn.PrefixOrg) && string(m["accepted"]) != "false" {
			orgs[id] = true
		}
	}
	for _, org := range slices.Sorted(maps.Keys(orgs)) {
		if err := c.read(org); err != nil {
			return err
		}
	}
	return nil
}

// read adds the contracts of an organization, or those that contract.list returns for the call if org is empty.
func (c *contractReader) read(org urn.ID) error {
	o, err := c.lookup("contract.list")
	if err != nil {
		return err
	}

	input := emptyObject.With("limit", number(fullPage))
	if c.only != "" {
		input = input.With("type", text(c.only))
	}

	for c.pages < maxContractPages {
		c.pages++
		call := c.newCall(o, input)
		call.Trace.OrgID = cmp.Or(org, call.Trace.OrgID)
		page, err := c.runCall(call)
		if err != nil {
			return c.omit(err)
		}
		for _, contract := range decoded[[]object](page["items"]) {
			name := decoded[string](contract["type"])
			if org == "" || contract["org_id"] != nil {
				shown := contract.only("org_id", "mode", "description", "schema", "references", "grants")
				c.byType[name] = append(c.byType[name], shown)
			}
		}
		cursor := decoded[string](page["next_cursor"])
		if cursor == "" {
			return nil
		}
		input = input.With("cursor", text(cursor))
	}
	c.omitted = "there are too many contracts or organizations to read at once"
	return nil
}

// omit notes a denial, which leaves the counts useful, and returns other errors.
func (c *contractReader) omit(err error) error {
	if !isDenial(err) {
		return err
	}
	f, _ := fault.Of(err)
	c.omitted = f.Detail
	return nil
}

// fitTypes returns the first types that fit into a result. Their contracts are complete while there is room, and outlines otherwise.
func fitTypes(types []objectType) []objectType {
	shown, room := []objectType{}, maxResult-reserve
	outlineRoom := max(room/2/max(len(types), 1), reserve/10)
	for _, t := range types {
		short := objectType{Type: t.Type, Count: t.Count}
		for _, contract := range t.Contracts {
			short.Contracts = append(short.Contracts, outlineContract(contract, outlineRoom/len(t.Contracts)))
		}
		size := len(encode(short)) + 1
		if size > room {
			break
		}
		shown, room = append(shown, short), room-size
	}
	for i, short := range shown {
		if growth := len(encode(types[i])) - len(encode(short)); growth <= room {
			shown[i], room = types[i], room-growth
		}
	}
	return shown
}

// outlineContract returns a contract with as many names of its properties as fit into room bytes, in place of its schema.
func outlineContract(contract object, room int) object {
	short := contract.only("org_id", "mode")
	short["truncated"] = encode(true)
	short["properties"] = encode(firstNames(decoded[object](decoded[object](contract["schema"])["properties"]), room))
	return short
}
