package mirror

import (
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// maxNameBytes is the length at which PostgreSQL silently cuts a name off.
const maxNameBytes = 63

// systemColumns are the names that PostgreSQL keeps for itself in each table.
var systemColumns = []string{"tableoid", "xmin", "cmin", "xmax", "cmax", "ctid"}

// quote returns a name, or the parts of a qualified one, as SQL. Other text from Weir is only sent in parameters.
func quote(parts ...string) string { return pgx.Identifier(parts).Sanitize() }

// tableName returns the name of the table of a type.
func tableName(objectType string) string {
	if isName(objectType) && objectType != stateTable && objectType != stateMarker {
		return objectType
	}

	return withDigest(objectType)
}

// columnName returns a name for the column of a field that differs from those that are taken.
func columnName(field string, taken []string) string {
	isFree := func(name string) bool { return !slices.Contains(taken, name) && !slices.Contains(systemColumns, name) }

	for _, name := range []string{field, "data_" + field} {
		if isName(name) && isFree(name) {
			return name
		}
	}

	name := withDigest(field)
	for !isFree(name) {
		name = withDigest(name)
	}

	return name
}

// isName reports whether PostgreSQL accepts a text as a name, and leaves it as it is.
func isName(text string) bool {
	return text != "" && len(text) <= maxNameBytes && !strings.ContainsRune(text, 0)
}

// withDigest returns a name with the start of a text, and eight digits that depend on all of it.
func withDigest(text string) string {
	digest := sha256.Sum256([]byte(text))
	suffix := "_" + hex.EncodeToString(digest[:4])

	start := strings.ReplaceAll(text, "\x00", "")
	start = start[:min(len(start), maxNameBytes-len(suffix))]

	return strings.ToValidUTF8(start, "") + suffix
}
