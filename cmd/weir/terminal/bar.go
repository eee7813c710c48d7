package terminal

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/weir-store/weir/internal/bytesize"
)

// Bar is a progress bar. It prints nothing unless its output is a terminal.
type Bar struct {
	out  io.Writer
	mu   sync.Mutex // guards next
	next time.Time
}

const (
	barWidth = 30
	barEvery = 100 * time.Millisecond
)

// NewBar returns a progress bar that writes to out.
func NewBar(out io.Writer) *Bar {
	if !Is(out) {
		return &Bar{}
	}
	return &Bar{out: out}
}

// Show redraws the bar, at most every barEvery. A whole of 0 is unknown.
func (b *Bar) Show(done, whole int64, text string) {
	b.mu.Lock()
	defer b.mu.Unlock()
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

// ShowBytes is Show for a transfer. Small ones end too soon for a bar.
func (b *Bar) ShowBytes(done, whole int64) {
	if b.out != nil && whole > 64<<10 {
		b.Show(done, whole, bytesize.Format(done)+" of "+bytesize.Format(whole))
	}
}

// Clear removes the bar.
func (b *Bar) Clear() {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.out != nil && !b.next.IsZero() {
		_, _ = fmt.Fprint(b.out, "\r\x1b[K") // as above
	}
}
