package state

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
