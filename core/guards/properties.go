package guards

import (
	"fmt"
	"slices"
	"strings"

	"github.com/weir-store/weir/core/datapath"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
)

// ofMisspeltProperties returns findings for the properties of a schema that seem to miss the fields of the data. The
// schema then checks nothing in their place.
func ofMisspeltProperties(v *op.View, c *contract.Contract) []finding {
	var search propertySearch
	declared := (&fieldNode{schemas: []subschema{schemaOf(v, c)}}).expand(&search.budget)
	if len(declared.names) == 0 {
		return nil
	}

	sampled := sampledFields(v, c.Type).root.expand(&search.budget)
	search.checkPrefix(declared, sampled)
	search.compare(declared, sampled)

	return search.found
}

// propertySearch compares the fields of a schema with a sample.
type propertySearch struct {
	budget searchBudget
	found  []finding
}

func (p *propertySearch) report(property *fieldNode, detail, fix string) {
	if len(p.found) < maxSchemaFindings && !p.budget.isSpent() {
		pointer := property.schemas[0].pointer()
		p.found = append(p.found, finding{Code: "property-unmatched", Pointer: pointer, Detail: detail, Fix: fix})
	}
}

// checkPrefix reports the properties at the top that begin with data, as the paths of filters do.
func (p *propertySearch) checkPrefix(declared, sampled *fieldNode) {
	for _, name := range declared.names {
		property := declared.members[name]
		if len(property.schemas) == 0 || sampled.members[name] != nil {
			continue
		}

		if rest, ok := strings.CutPrefix(name, datapath.Data+"."); ok {
			p.report(property,
				fmt.Sprintf("the property %.80q describes a field whose name contains the dot", name),
				fmt.Sprintf("write %.80q, since a schema describes the data themselves", rest))
		}

		// If the schema requires the field, the first write shows the mistake.
		isWrapper := name == datapath.Data && len(declared.names) == 1 && !property.required && !declared.closed
		if isWrapper && len(property.expand(&p.budget).names) > 0 {
			p.report(property,
				"the schema describes only data.data, since it applies to the data and not to the whole object",
				"use the schema of this property as the whole schema")
		}
	}
}

// compare reports the properties that no sampled object has, while it has a similar field that is not declared.
func (p *propertySearch) compare(declared, sampled *fieldNode) {
	undeclared := slices.DeleteFunc(slices.Clone(sampled.names), func(name string) bool {
		return declared.members[name] != nil && len(declared.members[name].schemas) > 0
	})

	for _, name := range declared.names {
		property := declared.members[name]
		if len(property.schemas) == 0 || !p.budget.spend(1) {
			continue
		}

		if field := sampled.members[name]; field != nil {
			p.compare(property.expand(&p.budget), field.expand(&p.budget))
			continue
		}

		if meant, ok := p.budget.closest(name, undeclared); ok {
			const format = "none of the newest objects that you can read has the field %.80q, but one has %.80q"
			p.report(property, fmt.Sprintf(format, name, meant), fmt.Sprintf("name the property %.80q", meant))
			continue
		}

		if outer, _, ok := strings.Cut(name, "."); ok && (declared.members[outer] != nil || sampled.members[outer] != nil) {
			p.report(property,
				fmt.Sprintf("the property %.80q describes a field whose name contains the dot", name),
				fmt.Sprintf("describe the inner field in the properties of %.80q", outer))
		}
	}
}
