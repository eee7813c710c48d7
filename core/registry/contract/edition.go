package contract

import (
	"bytes"
	"cmp"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
)

// An edition is the set of rules by which nodes read a schema: its dialects, patterns, formats and limits. Each version of a
// contract has one, so that an upgrade changes no verdict.
const (
	FirstEdition  = 1
	SecondEdition = 2
)

// edition returns the edition of a version. The first one is stored as 0, as it was before there were editions.
func (c Content) edition() uint64 { return cmp.Or(c.Edition, FirstEdition) }

// IsWide implements op.Wide. A schema of 256 KiB often has more than 10,000 names.
func (c Content) IsWide() bool { return c.edition() > FirstEdition }

// withEdition returns the content with an edition in its stored form.
func (c Content) withEdition(edition uint64) Content {
	if edition != FirstEdition {
		c.Edition = edition
	}
	return c
}

// defaultEdition returns the edition of a schema for which the caller names none. The schema of one of the stored contracts
// keeps its edition, and any other one gets the newest that the feature level allows.
func defaultEdition(v state.View, schema []byte, stored ...*Contract) uint64 {
	for _, c := range stored {
		if bytes.Equal(c.Schema, schema) {
			return c.edition()
		}
	}
	if !feature.ContractEditions.Enabled(v) {
		return FirstEdition
	}
	return SecondEdition
}
