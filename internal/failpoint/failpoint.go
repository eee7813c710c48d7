// Package failpoint marks the places where a test can make a process crash, fail or wait,
// between steps that must be consistent after a crash. Without the build tag failpoints, all
// calls are empty and are removed by the compiler.
//
// A program with the tag reads its rules from WEIR_FAILPOINTS, or repeatedly from the file in
// WEIR_FAILPOINTS_FILE:
//
//	log.store=crash@3; engine.apply=sleep(200ms); log.store=error(input/output error)@1+; clock=+90s
//
// A rule consists of a point, an action (crash, sleep or error), and the hits to which it
// applies: @3 is only the third one, @3+ the third and all later ones, and without a number it
// applies to all. clock shifts the wall clock of the process.
package failpoint

// Point is the name of a fail point: part.step. Names are unique.
type Point string

// declared contains all points in the order of package initialization.
var declared []Point

// New declares a point. It must only be called for package variables.
func New(name Point) Point {
	declared = append(declared, name)
	return name
}
