package schema

import (
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/registry/contract"
)

// edition has all that differs between the editions of contracts. Stored contracts rely on the verdicts and on the steps of
// their edition, so a released one never changes.
type edition struct {
	maxBytes, maxSubschemas int
	// parse limits the names in a schema.
	parse func(text []byte) (canon.Value, *fault.Fault)
	// maxSteps limits a compilation.
	maxSteps int
	// dialects has the dialects by the metaName of the values of $schema. expectedDialect describes them.
	dialects        map[string]*dialect
	expectedDialect string
	// ecma is set if patterns follow ECMA-262, and rfcFormats if formats follow their RFCs.
	ecma, rfcFormats bool
	// hint ends the errors for schemas that a later edition may accept.
	hint string
}

var (
	firstEdition = &edition{
		maxBytes:        64 << 10,
		maxSubschemas:   2000,
		parse:           canon.Parse,
		maxSteps:        contract.Steps,
		dialects:        map[string]*dialect{draft2020.name: draft2020, draft7.name: draft7},
		expectedDialect: "https://" + draft2020.name + " or http://" + draft7.name + "#",
		hint:            "; contracts of edition 2, which needs feature level 12, accept more",
	}
	secondEdition = &edition{
		maxBytes:      256 << 10,
		maxSubschemas: 16_000,
		parse:         canon.ParseLarge,
		maxSteps:      2 * contract.Steps,
		dialects: map[string]*dialect{
			draft2020.name: draft2020, draft7.name: draft7, draft6.name: draft6, draft4.name: draft4,
			"json-schema.org/schema": draft7, // generators that write this name use the keywords of draft-07 or earlier
		},
		expectedDialect: "https://" + draft2020.name + ", or http://" + draft7.name + "# or the same with 06 or 04",
		ecma:            true,
		rfcFormats:      true,
	}
)

func editionOf(s contract.Schema) *edition {
	if s.Edition == contract.SecondEdition {
		return secondEdition
	}
	return firstEdition
}
