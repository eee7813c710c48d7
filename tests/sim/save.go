package sim

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/weir-store/weir/jepsen/history"
)

// Save writes the schedule, the events, and the histories with their visualizations to a
// folder.
func (r *Report) Save(dir string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return fmt.Errorf("sim: %w", err)
	}
	var schedule strings.Builder
	if _, err := r.Schedule.WriteTo(&schedule); err != nil {
		return err
	}
	write := func(name, text string) error {
		return os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600)
	}
	return errors.Join(
		write("schedule.txt", schedule.String()),
		write("events.txt", r.Text()+"\n"),
		history.Save(filepath.Join(dir, "registers.jsonl"), r.registers),
		history.Save(filepath.Join(dir, "access.jsonl"), r.accesses),
		r.registerVerdict.Picture(filepath.Join(dir, "registers.html")),
		r.accessVerdict.Picture(filepath.Join(dir, "access.html")),
	)
}
