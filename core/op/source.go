package op

import (
	"runtime"
	"strconv"
	"sync"
)

// declarationSource returns a function that returns FILE:LINE of the call to NewCommand or a similar function. It looks them up
// on demand, because doing so for all operations would delay each start of the program.
func declarationSource() func() string {
	const skipped = 4 // Callers, declarationSource, declare or declareVariant, and the exported function
	pcs := make([]uintptr, 1)
	runtime.Callers(skipped, pcs)
	return sync.OnceValue(func() string {
		frame, _ := runtime.CallersFrames(pcs).Next()
		return frame.File + ":" + strconv.Itoa(frame.Line)
	})
}
