package references

import (
	"encoding/hex"
	"slices"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/registry/contract"
	"github.com/weir-store/weir/core/rename"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// The entries of renamed in the cluster's contract also change the paths that the references of organizations read. Any
// number of organizations can have builds for the type, so the leader restarts them in steps.

// searchedBuilds is the number of builds that one step of a renaming looks at.
const searchedBuilds = 100

// renaming is a version of the cluster's contract that has changed its entries. It exists until it has restarted the
// builds of the organizations.
type renaming struct {
	Type       string `cbor:"1,keyasint"`
	Version    uint64 `cbor:"2,keyasint"`
	ContractID urn.ID `cbor:"3,keyasint"`
	// MayCascade reports whether the author of the version had the permission data.write.
	MayCascade bool `cbor:"4,keyasint,omitempty"`
	// Position is the key in ofOrgs at which the last step ended, in hexadecimal.
	Position string `cbor:"5,keyasint,omitempty"`
}

var renamings = state.TableOn(space(0xE3C9, "reference_renaming"), func(r *renaming) []any {
	return []any{r.Type, r.Version}
})

// ofOrgs lists the builds of organizations by their type.
var ofOrgs = state.IndexOn(space(0xE3C8, "reference_build_of_org"), func(b *Build) []any {
	return state.If(b.OrgID != "", b.Type, b.ContractID, b.Path)
})

// followRenames stores a renaming if a new version needs one.
func followRenames(tx *op.Tx, before, after *contract.Contract) {
	if rename.Changed(before.RenamedFields, after.RenamedFields) == nil {
		return
	}

	state.Charge(tx, state.RecordWork)
	if _, ok := state.First(ofOrgs.Under(tx, after.Type)); ok {
		renamings.Put(tx.Tx, &renaming{
			Type: after.Type, Version: after.Version, ContractID: after.ID, MayCascade: tx.Caller.Holds(op.WriteData),
		})
	}
}

// Tenant implements Work.
func (*renaming) Tenant() urn.ID { return "" }

// Plan implements Work. The command finds the builds itself.
func (r *renaming) Plan(*op.View) (BuildInput, error) {
	return BuildInput{ContractID: r.ContractID, Version: r.Version}, nil
}

// fields returns the renamed fields before the version, and in it.
func (r *renaming) fields(v state.View) (before, after rename.Fields) {
	state.Charge(v, 2*state.RecordWork)
	before = state.OrZero(contract.FindVersion(v, r.ContractID, r.Version-1)).RenamedFields
	after = state.OrZero(contract.FindVersion(v, r.ContractID, r.Version)).RenamedFields

	return before, after
}

// outdates reports whether a build has to be restarted for the renaming, whose fields are before and after.
func (r *renaming) outdates(v state.View, b *Build, before, after rename.Fields) bool {
	if b.Renamed >= r.Version || b.Archived || b.Cause == contract.CauseRenamed {
		return false
	}

	state.Charge(v, state.RecordWork+(before.Size()+after.Size())*state.StepWork)

	return before.Of(b.Names).Key() != after.Of(b.Names).Key()
}

// awaitsRestart reports whether a renaming has yet to reach a build that it outdates.
func (b *Build) awaitsRestart(v state.View) bool {
	if b.OrgID == "" {
		return false
	}

	for r := range renamings.Under(v, b.Type) {
		if before, after := r.fields(v); r.outdates(v, b, before, after) {
			return true
		}
	}

	return false
}

// continueRenaming applies the oldest renaming of a contract to some builds.
func continueRenaming(tx *op.Tx, contractID urn.ID) {
	c, ok := contract.Find(tx, contractID)
	if !ok {
		return
	}

	r, ok := state.First(renamings.Under(tx, c.Type))
	if !ok {
		return
	}

	position, _ := hex.AppendDecode(nil, []byte(r.Position)) // an earlier step has encoded it
	later := state.Range{Prefix: state.Key(ofOrgs.Space, r.Type), After: position}
	found := state.Take(ofOrgs.Scan(tx, later), searchedBuilds)

	before, after := r.fields(tx)
	for _, b := range found {
		if r.outdates(tx, b, before, after) {
			isNew := func(path rename.Path) bool { return !before.Of(b.Names).Has(path) }
			r.restart(tx, b, slices.ContainsFunc(after.Of(b.Names), isNew))
		}
	}

	if len(found) < searchedBuilds {
		renamings.Delete(tx.Tx, renamings.Key(r.Type, r.Version))
		return
	}

	last := found[len(found)-1]
	r.Position = hex.EncodeToString(state.Key(ofOrgs.Space, last.Type, last.ContractID, last.Path))
	renamings.Put(tx.Tx, r)
}

// restart begins a build again. It fails instead if it would apply a cascade to a further path without the permission.
func (r *renaming) restart(tx *op.Tx, b *Build, gainsPath bool) {
	b.Renamed = r.Version
	if b.Cascades && gainsPath && !r.MayCascade {
		b.end(tx, contract.CauseRenamed)
		return
	}

	b.begin(tx)
	builds.Put(tx.Tx, b)
}
