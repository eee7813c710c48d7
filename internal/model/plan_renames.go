package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/similar"
)

// A cluster administrator cannot list the guards of organizations and users. So a diff finds a missing or misspelt
// entry of renamed by comparing the fields of the schemas, whichever guards it can see.

// checkRenames adds a finding for each contract that seems to rename a field without a correct entry.
func (p *Plan) checkRenames() {
	for _, c := range p.changesOf(contractKind, Create, Update) {
		before, depthBefore := declaredPaths(c.from["schema"])
		after, depthAfter := declaredPaths(c.to["schema"])
		p.checkOldPaths(c, before, after)

		isCut := func(path string) bool { return len(namesIn(path)) > min(depthBefore, depthAfter) }
		p.checkLostPaths(c, slices.DeleteFunc(before, isCut), slices.DeleteFunc(after, isCut))
	}
}

// checkOldPaths warns of each new entry of renamed whose old path no schema declares.
func (p *Plan) checkOldPaths(c *Change, before, after []string) {
	known := renamesIn(c.to)
	declared := slices.Concat(before, after)

	for _, old := range sortedNames(known) {
		isNewPath := func(other string) bool { return known[other] == old }
		isNew := renamesIn(c.from)[old] == nil && !slices.ContainsFunc(sortedNames(known), isNewPath)
		if !isNew || slices.Contains(declared, old) {
			continue
		}

		others := slices.DeleteFunc(slices.Clone(declared), func(path string) bool { return known.joins(path, old) })
		meant, isSimilar := similarPath(old, others)
		if !isSimilar && len(before) == 0 {
			continue
		}

		fix := "correct the path, unless earlier versions of objects have it"
		if isSimilar {
			fix = "write " + meant + ", if that is the field"
		}

		p.Findings = append(p.Findings, p.model.file.locate(c.identity, "/renamed/"+canon.Pointer(old)).problem(
			"path-undeclared",
			fmt.Sprintf("%s: renamed has the old path %s, which neither the stored nor the new schema declares, "+
				"so %s may get no guards", c.identity, old, known[old]),
			fix))
	}
}

// similarPath returns a path that differs from another by a typing error in one name. Whole paths would share so many
// letters that data.name resembles data.date.
func similarPath(path string, candidates []string) (string, bool) {
	names := namesIn(path)
	for i, name := range names {
		siblings := map[string]string{}
		for _, candidate := range candidates {
			other := namesIn(candidate)
			if len(other) == len(names) && hasPrefix(other, names[:i]) && slices.Equal(other[i+1:], names[i+1:]) {
				siblings[other[i]] = candidate
			}
		}

		if meant, ok := similar.Closest(name, slices.Sorted(maps.Keys(siblings))); ok {
			return siblings[meant], true
		}
	}

	return "", false
}

// checkLostPaths warns if a schema loses fields and gains others, which no entry joins.
func (p *Plan) checkLostPaths(c *Change, before, after []string) {
	known := renamesIn(c.to)
	lost := known.onlyIn(before, after)
	gained := known.onlyIn(after, before)
	if lost == nil || gained == nil {
		return
	}

	p.Findings = append(p.Findings, p.model.file.locate(c.identity, "/schema").problem("rename-undeclared",
		fmt.Sprintf("%s: the schema loses %s and gains %s; the guards of the old fields, which tenants can have too, "+
			"do not cover the new ones", c.identity, strings.Join(lost, ", "), strings.Join(gained, ", ")),
		fmt.Sprintf("if you have renamed a field, add an entry such as renamed: {%s: %s}", lost[0], gained[0])))
}

// onlyIn returns the outermost fields in a sorted list of paths that another list lacks under each of their names.
func (r renames) onlyIn(paths, others []string) (only []string) {
	present := map[string]bool{}
	for _, path := range others {
		present[spellPath(r.newest(path))] = true
	}

	for _, path := range paths {
		isWithin := len(only) > 0 && r.covers(only[len(only)-1], path)
		if !isWithin && !present[spellPath(r.newest(path))] {
			only = append(only, path)
		}
	}

	return only
}

func spellPath(names []string) string { return datapath.Spell(datapath.Of(names...)) }

// The limits of declaredPaths. Definitions can refer to each other, so the paths of a schema can be without end.
const (
	maxPathNames   = 8
	maxSchemaSteps = 20000
)

// declaredPaths returns the sorted paths of the properties that a schema accepts. Of the paths with more names than
// depth, some can be missing.
func declaredPaths(root any) (paths []string, depth int) {
	type place struct {
		schema object
		names  []string
	}

	// The walk is by depth, so a limit leaves out only the deepest fields.
	queue := []place{{schema: asObject(root)}}
	depth = maxPathNames
	for i := 0; i < len(queue); i++ {
		at := queue[i]
		if len(queue) >= maxSchemaSteps {
			depth = min(depth, len(at.names))
			continue
		}

		for _, schema := range subschemas(asObject(root), at.schema) {
			queue = append(queue, place{schema, at.names})
		}

		properties := asObject(at.schema["properties"])
		for _, name := range sortedNames(properties) {
			if properties[name] == false || len(at.names) == maxPathNames {
				continue
			}

			names := append(slices.Clone(at.names), name)
			paths = append(paths, spellPath(names))
			queue = append(queue, place{asObject(properties[name]), names})
		}
	}

	slices.Sort(paths)

	return slices.Compact(paths), depth
}

// subschemas returns the parts of a schema that describe the same path as the schema itself.
func subschemas(root, schema object) (parts []object) {
	all := []any{schema["items"], schema["then"], schema["else"]}
	for _, keyword := range []string{"allOf", "anyOf", "oneOf"} {
		all = append(all, asList(schema[keyword])...)
	}

	if pointer, isLocal := strings.CutPrefix(asText(schema["$ref"]), "#/"); isLocal {
		target := root
		for name := range strings.SplitSeq(pointer, "/") {
			target = asObject(target[canon.PointerName(name)])
		}

		all = append(all, target)
	}

	for _, part := range all {
		if len(asObject(part)) > 0 {
			parts = append(parts, asObject(part))
		}
	}

	return parts
}
