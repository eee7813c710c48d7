package audit

import (
	"strings"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/objects"
)

// RowsPrefix begins the ID of a request in whose batches each change of an object counts alone, such as a rewrite.
const RowsPrefix = "rows-"

// IsRow reports whether an entry belongs to a row of an import or of a rewrite.
func IsRow(e *chain.Entry) bool {
	isRewritten := strings.HasPrefix(e.RequestID, RowsPrefix) && e.Operation == objects.Patch.Name

	return isRewritten || e.Operation == "object.import"
}
