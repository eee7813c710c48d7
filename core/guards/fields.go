package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/urn"
)

const (
	// comparedSchemaBytes limits the schemas that are read for a guard that covers all types.
	comparedSchemaBytes = 1 << 20
	// A path is compared with at most comparedPaths others, which have at most comparedDepth names.
	comparedPaths = 1000
	comparedDepth = 6
)

// fields are the fields of the objects of a type, as far as the caller can know them.
type fields struct {
	// typ is empty for the objects of all types.
	typ  string
	root *fieldNode
	// declared is set if the fields come from the type's contracts. Otherwise they are only examples, and a path
	// that is not among them is suspicious only if a similar one is.
	declared bool
	budget   searchBudget
	// size is the memory of the parsed schemas and objects.
	size int
	// paths caches the result of knownPaths.
	paths [][]string
}

// fieldsOf returns the fields of the objects of a type in an organization, which is empty for the cluster. An empty typ
// stands for all types.
func fieldsOf(v *op.View, typ string, org urn.ID) *fields {
	if typ == "" {
		return fieldsOfAllTypes(v, org)
	}

	if f := declaredFields(v, typ, readableContracts(v, typ, org)); f.declared {
		return f
	}

	return sampledFields(v, typ)
}

// declaredFields returns the fields in some contracts. If these declare none, the result has no findings.
func declaredFields(v *op.View, typ string, contracts []*contract.Contract) *fields {
	f := &fields{typ: typ, root: &fieldNode{}}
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
	sample, size := sampleOf(v, typ)

	return &fields{typ: typ, root: &fieldNode{values: sample}, size: size}
}

func fieldsOfAllTypes(v *op.View, org urn.ID) *fields {
	f := sampledFields(v, "")

	size := 0
	for _, typ := range typesWithContracts(v, org) {
		for _, c := range readableContracts(v, typ, org) {
			size += len(c.Schema)
			if size > comparedSchemaBytes {
				return &fields{root: &fieldNode{}} // any of the other contracts could have the path
			}

			f.root.schemas = append(f.root.schemas, schemaOf(v, c))
			f.size += canon.ParsedSize(c.Schema)
		}
	}

	return f
}

// check returns a finding unless one of the readings of a path can lead to a field.
func (f *fields) check(readings []datapath.Path, pointer string) []finding {
	if len(readings) == 0 {
		return nil
	}

	freeForm := false
	for _, path := range readings {
		nodes := f.follow(path.Names())
		if len(nodes) > len(path) {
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
	if f.typ == "" {
		detail = "no contract and none of the newest objects that you can read has " + spelt
	} else if !f.declared {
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
