package state

import (
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/storage"
	"github.com/weir-store/weir/storage/key"
)

// Broken is EngineError.
//
// Deprecated: use EngineError.
type Broken = EngineError //nolint:errname // the released name

// Flaw is Inconsistency.
//
// Deprecated: use Inconsistency.
type Flaw = Inconsistency

// Step is ScanPosition.
//
// Deprecated: use ScanPosition.
type Step = ScanPosition

// Stored is AnyTable.
//
// Deprecated: use AnyTable.
type Stored = AnyTable

// Remember is Memoize.
//
// Deprecated: use Memoize.
func Remember[Q comparable, A any](v View, question Q, answer func(v View) A) A {
	return Memoize(v, question, answer)
}

// Over is NewView.
//
// Deprecated: use NewView.
func Over(r storage.Reader) View { return NewView(r, nil) }

// Behind is After.
//
// Deprecated: use After.
func Behind(after urn.ID, space key.Space, parts ...any) Range { return After(after, space, parts...) }

// Lasts is AlwaysCacheable.
//
// Deprecated: use AlwaysCacheable.
func Lasts[R any](row *R) bool { return AlwaysCacheable(row) }

// Members is ScanMembers.
//
// Deprecated: use ScanMembers.
func Members(b []byte, fn func(number, value uint64, part []byte) bool) bool {
	return ScanMembers(b, fn)
}
