package contract

import (
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// FindActive returns the active contract that an organization has for a type, or the cluster if org is empty. Callers
// must not change it.
func FindActive(v state.View, typ string, org urn.ID) (*Contract, bool) {
	c, ok := contracts.Get(v, keyOf(org, typ))

	return c, ok && c.Status == Active
}

// ActiveTypes returns the first types for which FindActive finds a contract. It does not read their schemas.
func ActiveTypes(v state.View, org urn.ID, limit int) (types []string) {
	prefix := state.Key(key.ContractActive, string(org))
	rows := active.Open(v, state.Range{Prefix: prefix})
	defer rows.Close()

	for len(types) < limit && rows.Next() {
		types = append(types, key.DecodeParts(rows.Key()[len(prefix):]).String())
	}

	return types
}

// Name identifies a contract by its organization and its type.
type Name struct {
	OrgID urn.ID
	Type  string
}

// ActiveInOrgs returns the names of the first active contracts of all organizations. It does not read their schemas.
func ActiveInOrgs(v state.View, limit int) (names []Name) {
	prefix := state.Key(key.ContractActive)
	rows := active.Open(v, state.Range{Prefix: prefix})
	defer rows.Close()

	for len(names) < limit && rows.Next() {
		parts := key.DecodeParts(rows.Key()[len(prefix):])
		if org := urn.ID(parts.String()); org != "" {
			names = append(names, Name{org, parts.String()})
		}
	}

	return names
}
