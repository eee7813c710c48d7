package blobfs

import (
	"context"
	"strconv"
	"strings"
	"time"
)

// Lister is a backend whose unreferenced chunks can be found and deleted.
type Lister interface {
	// List calls fn for each chunk, in any order, with the time at which it was written. It stops at the first error.
	List(ctx context.Context, fn func(id ChunkID, written time.Time) error) error
	// Delete removes the chunks of a part that exist.
	Delete(ctx context.Context, part Part) error
}

// ParseChunkID is the inverse of ChunkID.String. It reports false for any other name.
func ParseChunkID(name string) (id ChunkID, ok bool) {
	part, number, _ := strings.Cut(name, ".")
	id.Number, _ = strconv.Atoi(number) // the comparison below rejects what is not a number
	ok = id.Part.UnmarshalText([]byte(part)) == nil && id.Number >= 0 && id.Number < MaxPartSize/ChunkSize && id.String() == name
	return id, ok
}
