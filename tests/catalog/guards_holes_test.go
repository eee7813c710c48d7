package catalog_test

import (
	"bytes"
	"context"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/server/gateway"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

// paidIsFinal is a runtime whose before-hooks refuse the change of an object that is paid.
type paidIsFinal struct{ integrations.Runtime }

func (paidIsFinal) RunBefore(_ context.Context, _ *integrations.Row, _ urn.ID, input []byte) ([]byte, error) {
	if bytes.Contains(input, []byte(`"previous":{"status":"paid"`)) {
		return []byte(`{"refuse":[{"index":0,"reason":"a paid invoice cannot change"}]}`), nil
	}
	return []byte("{}"), nil
}

// Each story of testdata/guards/holes.txt gets past a guard at level 11, whose logs must replay unchanged, and does not at level 12.
func TestKnownHolesAreClosed(t *testing.T) {
	t.Parallel()
	for title, lines := range sections(t, "testdata/guards/holes.txt") {
		t.Run(title, func(t *testing.T) {
			t.Parallel()
			problem := playHole(t, feature.Effects.Level()-1, lines)
			if closed := problem == ""; closed != strings.HasSuffix(title, "by a query") {
				t.Errorf("closed at level 11: %t; %s", closed, problem)
			}
			if problem := playHole(t, feature.Effects.Level(), lines); problem != "" {
				t.Error(problem)
			}
		})
	}
}

// playHole plays a story at a feature level, and returns the expectation of its last line that is not met. A line that begins
// with "? " is played only at the newest level.
func playHole(t *testing.T, level uint64, lines []string) (problem string) {
	t.Helper()
	solo := testkit.At(t, level)
	solo.Configure(func(c *gateway.Config) {
		op.Provide[integrations.Runtime](c.Services, paidIsFinal{op.Provided[integrations.Runtime](c.Services)})
	})
	s := story.New(t, solo)
	last := len(lines) - 1
	for _, line := range lines[:last] {
		if line, isNew := strings.CutPrefix(line, "? "); !isNew || level >= feature.Effects.Level() {
			s.Play(line)
		}
	}
	return s.Problem(lines[last])
}
