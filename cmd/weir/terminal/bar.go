package terminal

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// Bar is a progress bar. It prints nothing unless its output is a terminal.
type Bar struct {
	out  *os.File
	next time.Time
}

const (
	barWidth = 30
	barEvery = 100 * time.Millisecond
)

// NewBar returns a progress bar that writes to a file.
func NewBar(out *os.File) *Bar {
	if !Is(out) {
		return &Bar{}
	}
	return &Bar{out: out}
}

// Show redraws the bar, at most every barEvery. A whole of 0 is unknown.
func (b *Bar) Show(done, whole int64, text string) {
	now := time.Now()
	if b.out == nil || now.Before(b.next) {
		return
	}
	b.next = now.Add(barEvery)
	line := text
	if whole > 0 {
		full := int(min(done, whole) * barWidth / whole)
		line = "[" + strings.Repeat("█", full) + strings.Repeat(" ", barWidth-full) + "] " + text
	}
	_, _ = fmt.Fprint(b.out, "\r\x1b[K"+line) // progress is optional
}

// Clear removes the bar.
func (b *Bar) Clear() {
	if b.out != nil && !b.next.IsZero() {
		_, _ = fmt.Fprint(b.out, "\r\x1b[K") // as above
	}
}
