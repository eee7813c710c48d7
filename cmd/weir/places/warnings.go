package places

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/terminal"
)

// warnings is a slog.Handler that prints the warnings of a bucket like the other warnings of a command.
type warnings struct {
	command *cobra.Command
	mu      sync.Mutex // serializes the output
}

func (*warnings) Enabled(_ context.Context, level slog.Level) bool { return level >= slog.LevelWarn }

func (w *warnings) Handle(_ context.Context, r slog.Record) error {
	var details []string
	for a := range r.Attrs {
		details = append(details, a.Key+": "+a.Value.String())
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	out, erase := w.command.ErrOrStderr(), ""
	if terminal.Is(out) {
		erase = "\r\x1b[K" // the progress bar, which is drawn again below
	}
	_, err := fmt.Fprintf(out, "%swarning: %s (%s)\n", erase, r.Message, strings.Join(details, ", "))
	return err
}

// WithAttrs and WithGroup are not used by a bucket.
func (w *warnings) WithAttrs([]slog.Attr) slog.Handler { return w }
func (w *warnings) WithGroup(string) slog.Handler      { return w }
