package compliance

import (
	"crypto/sha256"
	"reflect"

	"github.com/weir-store/weir/core/registry/contract"
)

// checkContract checks a row of either table: each is a stored version that follows another one, up to the current row.
func checkContract(c *checkRun, row any) {
	x, ok := row.(*contract.Contract)
	if !ok {
		return
	}
	if stored, ok := contract.FindVersion(c.v, x.ID, x.Version); !ok || !sameContract(c, *stored, *x) {
		c.violation(x.ID, "its version %d does not exist, or differs from the contract", x.Version)
	}
	if _, ok := contract.FindVersion(c.v, x.ID, x.Version-1); !ok && x.Version != 1 {
		c.violation(x.ID, "it has version %d, but not the one before", x.Version)
	}
	if current, ok := contract.Find(c.v, x.ID); ok && (current.ID != x.ID || current.Version < x.Version) {
		c.violation(x.ID, "it has a version higher than its current one, %d", current.Version)
	}
	if sha256.Sum256(x.Schema) != x.Digest {
		c.violation(x.ID, "the schema of version %d does not match its digest", x.Version)
	}
}

func sameContract(c *checkRun, version, current contract.Contract) bool {
	if current.Description == "" && c.isBeingErased(current.ID) {
		version.Description = ""
	}
	return reflect.DeepEqual(version, current)
}
