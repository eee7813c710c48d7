// Package ballast prepares the heap for the initialization of the program. Its packages allocate about 12 MB that mostly stay
// in use, for which the garbage collector would run three times.
//
// The package must import nothing above syscall, so that Go initializes it before most others. runtime/debug is initialized too late.
package ballast

// Memory counts as live, and so raises the size of the heap at which the next collection starts. It is never touched, so the
// system does not provide it. It is never freed either: a node would reuse it in small pages, which slows down its first writes.
var Memory = prepare()

func prepare() []byte {
	ballast := make([]byte, 16<<20)
	useHugePages(12 << 20)
	return ballast
}
