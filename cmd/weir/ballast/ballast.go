// Package ballast keeps the garbage collector from running while the packages of the program are initialized. They allocate
// about 12 MB that mostly stay in use, for which it would run three times.
//
// The package must have no imports, so that Go initializes it before the others. runtime/debug is initialized too late.
package ballast

// memory counts as live, and so raises the size of the heap at which the next collection starts. It is never touched, so the
// system does not provide it.
var memory = make([]byte, 16<<20) //nolint:unused // only its size matters

// Release frees the ballast at the next collection.
func Release() { memory = nil }
