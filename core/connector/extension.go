package connector

import (
	"slices"

	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/state"
)

// Extensions returns the extensions of the protocol that the feature level supports.
func Extensions(v state.View) wire.Names {
	if !feature.PartnerRecords.Enabled(v) {
		return nil
	}

	return wire.Names{wire.ExtensionFiles, wire.ExtensionPurge, wire.ExtensionRouting}
}

// PartnerExtensions returns the extensions in the partner's newest identity. They are not in the row, because a
// statement can be older than the feature level that reads them.
func (c *Row) PartnerExtensions(v state.View) wire.Names {
	for s := range controls.Before(v, "", c.ID, Remote) {
		state.Charge(v, state.RecordWork)

		var i wire.Identity
		if s.Action == wire.ActionIdentity && wire.Decode(s.Partner.Body, &i) {
			return i.Extensions
		}
	}

	return nil
}

// checkAnnounced refuses terms that use an extension which the partner has not announced.
func checkAnnounced(terms *wire.Terms, announced wire.Names) *fault.Fault {
	for _, name := range terms.Extensions() {
		if !slices.Contains(announced, name) {
			const why = "the partner has not announced support for the term %s; " +
				"omit it, or ask the partner to upgrade and to raise its feature level"

			return fault.New(fault.TermsRefused, why, name)
		}
	}

	return nil
}

// dropUnsupported removes the terms that the feature level does not know.
func dropUnsupported(v state.View, terms *wire.Terms) {
	if !feature.PartnerRecords.Enabled(v) {
		terms.KeepExtensions(nil)
	}
}

// parseAgreement is wire.ParseAgreement followed by dropUnsupported.
func parseAgreement(v state.View, text string) (*wire.Agreement, *fault.Fault) {
	a, f := wire.ParseAgreement(text)
	if f == nil {
		dropUnsupported(v, &a.Terms)
	}

	return a, f
}
