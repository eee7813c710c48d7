package guards

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/urn"
)

const (
	// comparedSchemaBytes limits the schemas that are read for a guard that covers all types.
	comparedSchemaBytes = 1 << 20
	// A path is compared with at most comparedPaths others, which have at most comparedDepth names.
	comparedPaths = 1000
	comparedDepth = 6
	// tenantSchemaBytes limits the schemas of organizations that are read for a guard of the cluster, with repetitions.
	tenantSchemaBytes = 16 << 20
	// sampledTypes limits the types without a contract that get a sample of their own, for a guard that covers all types.
	sampledTypes = 32
)

// fields are the fields of the objects of a type, as far as the caller can know them.
type fields struct {
	// typ is empty for the objects of all types.
	typ  string
	root *fieldNode
	// declared is set if the fields come from the type's contracts. Otherwise they are only examples, and a path
	// that is not among them is suspicious only if a similar one is.
	declared bool
	// contractTypes are the types whose contracts are among the examples.
	contractTypes []string
	budget        searchBudget
	// size is the memory of the parsed schemas and objects.
	size int
	// renamed are the renamed fields of the type. A guard for any path of a known field is correct.
	renamed rename.Fields
	// paths caches the result of knownPaths.
	paths [][]string
}

// fieldsOf returns the fields of the objects of a type in an organization, which is empty for the cluster and
// op.Personal for the objects outside of all organizations. An empty typ stands for all types.
func fieldsOf(v *op.View, typ string, org urn.ID) *fields {
	if typ == "" {
		return fieldsOfAllTypes(v, org)
	}

	if f := declaredFields(v, typ, readableContracts(v, typ, org)); f.declared {
		return f
	}

	// The contract of an organization does not describe the other objects of its type, so it is only an example.
	f := sampledFields(v, typ)
	f.addExamples(v, contractsOfTenants(v, typ, org))

	return f
}

// declaredFields returns the fields in some contracts. If these declare none, the result has no findings.
func declaredFields(v *op.View, typ string, contracts []*contract.Contract) *fields {
	f := &fields{typ: typ, root: &fieldNode{}, renamed: renamedFields(v, typ)}
	for _, c := range contracts {
		f.root.schemas = append(f.root.schemas, schemaOf(v, c))
		f.size += canon.ParsedSize(c.Schema)
	}

	f.root.expand(&f.budget)
	f.declared = len(f.root.names) > 0 || f.root.closed

	return f
}

// sampledFields returns the fields in a sample of the objects of a type.
func sampledFields(v *op.View, typ string) *fields {
	sample, size := sampleOf(v, typ, sampledBytes)

	return &fields{typ: typ, root: &fieldNode{values: sample}, size: size, renamed: renamedFields(v, typ)}
}

func fieldsOfAllTypes(v *op.View, org urn.ID) *fields {
	var contracts []*contract.Contract

	size := 0
	for _, typ := range typesWithContracts(v, org) {
		for _, c := range readableContracts(v, typ, org) {
			size += len(c.Schema)
			if size > comparedSchemaBytes {
				return &fields{root: &fieldNode{}} // any of the other contracts could have the path
			}

			contracts = append(contracts, c)
		}
	}

	contracts = append(contracts, contractsOfTenants(v, "", org)...)

	f := sampledFields(v, "")
	if len(contracts) > 0 {
		f.addSamplesOfOtherTypes(v, contracts)
	}

	f.addExamples(v, contracts)

	return f
}

// contractsOfTenants returns the tenantContracts of a type, or of all if typ is empty, with each schema of a type once.
// It returns none if they are too large.
func contractsOfTenants(v *op.View, typ string, org urn.ID) (all []*contract.Contract) {
	type schemaOfType struct {
		typ    string
		digest [sha256.Size]byte
	}

	var read, kept int
	seen := map[schemaOfType]bool{}
	for _, name := range tenantContracts(v, org) {
		if typ != "" && name.Type != typ {
			continue
		}

		c, ok := contract.FindActive(v, name.Type, name.OrgID)
		if !ok {
			continue
		}

		read += len(c.Schema)
		if id := (schemaOfType{c.Type, c.Digest}); !seen[id] {
			seen[id] = true
			kept += len(c.Schema)
			all = append(all, c)
		}

		if read > tenantSchemaBytes || kept > comparedSchemaBytes {
			return nil
		}
	}

	return all
}

// addSamplesOfOtherTypes adds a small sample of each type in use that has none of some contracts. The newest objects
// can all have one type, and the field of another must not pass for a mistake.
func (f *fields) addSamplesOfOtherTypes(v *op.View, contracts []*contract.Contract) {
	others := ownedTypes(v)
	if mayListTypes(v) {
		others = append(others, objects.TypeNames(v, comparedTypes)...)
	}

	for _, order := range []string{oldestFirst, newestFirst} {
		for h := range visibleObjects(v, "", order, typedObjects) {
			others = append(others, h.Type)
		}
	}

	others = slices.DeleteFunc(slicesx.SortUnique(others), func(typ string) bool {
		return slices.ContainsFunc(contracts, func(c *contract.Contract) bool { return c.Type == typ })
	})

	for _, typ := range others[:min(len(others), sampledTypes)] {
		sample, size := sampleOf(v, typ, sampledBytes/sampledTypes)
		f.root.values = append(f.root.values, sample...)
		f.size += size
	}
}

// addExamples adds the fields of some contracts. It expands the root, so it comes after all samples.
func (f *fields) addExamples(v *op.View, contracts []*contract.Contract) {
	for _, c := range contracts {
		f.root.schemas = append(f.root.schemas, schemaOf(v, c))
		f.contractTypes = append(f.contractTypes, c.Type)
		f.size += canon.ParsedSize(c.Schema)
		if f.typ == "" {
			f.renamed = append(f.renamed, c.RenamedFields...)
		}
	}

	for _, c := range contracts {
		for _, r := range c.References {
			if nodes := f.follow(r.Names); len(nodes) > len(r.Names) {
				nodes[len(r.Names)].isReference = true
			}
		}
	}
}

// check returns a finding unless one of the readings of a path can lead to a field.
func (f *fields) check(readings []datapath.Path, pointer string) []finding {
	if len(readings) == 0 {
		return nil
	}

	freeForm := false
	for _, path := range readings {
		nodes := f.follow(path.Names())
		if len(nodes) > len(path) || f.hasRenamed(path) {
			return nil
		}

		last := nodes[len(nodes)-1]
		freeForm = freeForm || (len(last.schemas) > 0 && last.isFreeForm()) || (f.declared && len(last.schemas) == 0)
	}

	// The last reading is the spelling of filters.
	path := readings[len(readings)-1]
	meant, ok := f.correct(path.Names())
	if !ok && !freeForm {
		meant, ok = f.resembling(path.Names())
	}

	if !ok && !f.declared {
		meant, ok = f.nearlyDeclared(readings)
	}

	switch {
	case f.budget.isSpent():
		return nil
	case ok:
		return f.undeclared(path, pointer, "write "+spellNames(meant))
	case f.declared && !freeForm:
		return f.undeclared(path, pointer, "correct the path, or add the field to the schema with contract.set")
	}

	return nil
}

func (f *fields) undeclared(path datapath.Path, pointer, fix string) []finding {
	spelt := spellNames(path.Names())

	detail := fmt.Sprintf("the contract of the type %q does not declare %s", f.typ, spelt)
	switch {
	case f.typ == "":
		detail = "no contract and none of the newest objects that you can read has " + spelt
	case len(f.contractTypes) > 0:
		const format = "no contract of the type %q and none of its newest objects that you can read has %s"
		detail = fmt.Sprintf(format, f.typ, spelt)
	case !f.declared:
		detail = fmt.Sprintf("none of the newest objects of the type %q that you can read has %s", f.typ, spelt)
	}

	return []finding{{Code: "path-undeclared", Pointer: pointer, Detail: detail, Fix: fix}}
}

// spellNames returns a path in the spelling of filters, at a length that suits a message.
func spellNames(names []string) string {
	return fmt.Sprintf("%.300s", datapath.Spell(datapath.Of(names...)))
}

// follow returns the expanded root, and the node of each name as far as there is one.
func (f *fields) follow(names []string) []*fieldNode {
	nodes := []*fieldNode{f.root.expand(&f.budget)}
	for i, name := range names {
		next := nodes[i].members[name]
		if next == nil {
			break
		}

		nodes = append(nodes, next.expand(&f.budget))
	}

	return nodes
}

// correct replaces each unknown name in a path by a similar one at the same place. It returns false if there is none.
func (f *fields) correct(names []string) (meant []string, ok bool) {
	n := f.root
	for i, name := range names {
		n.expand(&f.budget)
		if n.members[name] == nil {
			similar, found := f.budget.closest(name, n.names)
			if !found {
				return append(meant, names[i:]...), ok && n.isFreeForm()
			}

			name = similar
			ok = true
		}

		meant = append(meant, name)
		n = n.members[name]
	}

	return meant, ok
}

// resembling returns the known path that another notation stands for, such as /contacts/0/email or $.Data.ssn. Within
// one type, it also finds a field of the same name at another depth.
func (f *fields) resembling(names []string) (meant []string, ok bool) {
	words := strings.FieldsFunc(strings.Join(names, "."), func(r rune) bool { return strings.ContainsRune("./$*", r) })
	words = slices.DeleteFunc(words, func(word string) bool { return strings.Trim(word, "0123456789") == "" })
	if len(words) > 1 && (strings.EqualFold(words[0], datapath.Data) || strings.EqualFold(words[0], f.typ)) {
		words = words[1:]
	}

	if len(words) == 0 {
		return nil, false
	}

	known := f.knownPaths()
	joined := make([]string, len(known))
	for i, path := range known {
		joined[i] = strings.Join(path, ".")
	}

	// The dot makes an equal text count as a similar one.
	if text, found := f.budget.closest(strings.Join(words, ".")+".", joined); found {
		path := known[slices.Index(joined, text)]
		if len(path) > 1 || len(names) > 1 || words[0] != names[0] { // else correct has compared the two
			return path, true
		}
	}

	for _, path := range known {
		if f.typ != "" && strings.EqualFold(path[len(path)-1], words[len(words)-1]) {
			return path, true
		}
	}

	return nil, false
}

// nearlyDeclared returns the field of a contract that an unknown path seems to be meant for, although their names are
// not similar: patient.ssn, data.ssn_number and data.ssn.value for data.ssn. Any other unknown path may belong to a
// type without a contract.
func (f *fields) nearlyDeclared(readings []datapath.Path) (meant []string, ok bool) {
	var names []string
	var last *fieldNode
	var depth int
	for _, path := range readings {
		names = path.Names()
		nodes := f.follow(names)
		depth = len(nodes) - 1
		last = nodes[depth]
		if depth > 0 && last.isFreeForm() && !last.isReference {
			return nil, false
		}
	}

	// With data in front, the first name is more likely an embedded object than a type.
	isScalar := depth > 0 && last.isDeclaredScalar(&f.budget)
	isAfterType := len(readings) == 1 && len(names) > 1 && (depth == 0 || (depth == 1 && isScalar))
	if isAfterType && f.isContractType(names[0]) && f.declares(names[1:]) {
		return names[1:], true
	}

	if isScalar {
		return names[:depth], true
	}

	if depth < len(names)-1 || !f.budget.spend(len(last.names)) {
		return nil, false
	}

	for _, name := range last.names {
		if differsByGenericWord(name, names[depth]) && last.members[name].isDeclared() {
			return append(slices.Clone(names[:depth]), name), true
		}
	}

	return nil, false
}

func (f *fields) isContractType(name string) bool {
	return slices.ContainsFunc(f.contractTypes, func(typ string) bool {
		return strings.EqualFold(name, typ) || strings.EqualFold(name, typ+"s")
	})
}

// declares reports whether a contract names the field at a path.
func (f *fields) declares(names []string) bool {
	nodes := f.follow(names)

	return len(nodes) > len(names) && nodes[len(names)].isDeclared()
}

// genericWords can follow the name of a field without making it another one.
var genericWords = []string{"address", "no", "nr", "num", "number", "value"}

// differsByGenericWord reports whether one name is the other with one of genericWords, as in ssn_number or ssnNumber.
func differsByGenericWord(a, b string) bool {
	if len(a) > len(b) {
		a, b = b, a
	}

	if a == "" || len(a) == len(b) || !strings.EqualFold(a, b[:len(a)]) {
		return false
	}

	rest := b[len(a):]
	word := strings.ToLower(strings.TrimLeft(rest, "_- "))

	return word != rest && slices.Contains(genericWords, word)
}

// knownPaths returns the paths of some fields, the shortest first.
func (f *fields) knownPaths() [][]string {
	if f.paths != nil {
		return f.paths
	}

	// Paths that are only suggested must not use up the budget of the checks, so they come from another tree.
	var budget searchBudget
	nodes := []*fieldNode{{schemas: f.root.schemas, values: f.root.values}}
	paths := [][]string{nil}
	for i := 0; i < len(nodes) && len(nodes) <= comparedPaths && len(paths[i]) < comparedDepth; i++ {
		n := nodes[i].expand(&budget)
		for _, name := range n.names[:min(len(n.names), comparedPaths+1-len(nodes))] {
			nodes = append(nodes, n.members[name])
			paths = append(paths, append(slices.Clone(paths[i]), fmt.Sprintf("%.256s", name)))
		}
	}

	f.paths = paths[1:]

	return f.paths
}
