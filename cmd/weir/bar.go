package main

import (
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/weir-store/weir/cmd/weir/terminal"
)

// bar is a progress bar. It prints nothing unless its output is a terminal.
type bar struct {
	out  *os.File
	next time.Time
}

const (
	barWidth = 30
	barEvery = 100 * time.Millisecond
)

func newBar(out *os.File) *bar {
	if !terminal.Is(out) {
		return &bar{}
	}
	return &bar{out: out}
}

// show redraws the bar, at most every barEvery. A whole of 0 is unknown.
func (b *bar) show(done, whole int64, text string) {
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

// clear removes the bar.
func (b *bar) clear() {
	if b.out != nil && !b.next.IsZero() {
		_, _ = fmt.Fprint(b.out, "\r\x1b[K") // as above
	}
}
