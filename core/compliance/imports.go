package compliance

import (
	"encoding/hex"
	"strconv"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/pseudonym"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/portable"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage/key"
)

// checkImports compares the audit entries of object.import with the versions that they record. An import has no row of its own,
// and other entries do not count as checked.
func checkImports(c *checkRun) bool {
	return c.walkSpace(c.v, key.Audit, func(_ key.Key, _ []byte, row any) {
		entry, _ := audit.RowBytes(row)
		if chain.Text(entry, "operation") != portable.Import.Name || chain.Text(entry, "entity") != op.EntityObject {
			return
		}
		number, err := strconv.ParseUint(string(canon.Peek(entry, "metadata.after_version")), 10, 64)
		if err != nil {
			return // a denied item has no version
		}
		c.result.Checked++
		checkImportedVersion(c, entry, number)
	})
}

// checkImportedVersion compares a version with its audit entry. Sealing, tiers and purges keep all that it compares.
func checkImportedVersion(c *checkRun, entry []byte, number uint64) {
	id := urn.ID(chain.Text(entry, "target_id"))
	h, ok := objects.Find(c.v.Now, id)
	if !ok {
		c.violation(id, "an import wrote it, but it does not exist")
		return
	}
	if !pseudonym.Matches(c.v.Now, chain.Text(entry, "target_type"), h.Type) {
		c.violation(id, "it was imported with another type")
	}
	x, ok := objects.FindVersion(c.v.Now, id, number)
	if !ok {
		c.violation(id, "an import wrote its version %d, which does not exist", number)
		return
	}
	if hex.EncodeToString(x.Commitment[:]) != chain.Text(entry, "metadata.commitment") {
		c.violation(id, "its version %d has other data than the import wrote", number)
	}
	if string(x.CreatedBy) != chain.Text(entry, "actor_id") {
		c.violation(id, "its version %d has another author than the import", number)
	}
}
