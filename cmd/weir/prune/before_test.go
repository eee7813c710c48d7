package prune

import (
	"testing"
	"time"
)

var now = time.Date(2026, 3, 15, 12, 0, 0, 0, time.UTC)

func TestParseBefore(t *testing.T) {
	t.Parallel()
	for want, texts := range map[string][]string{
		"2025-02-08T12:00:00Z": {"400d", "400D", " 400 days ", "400 Days ago", "9600h", "57w1d"},
		"2025-02-15T12:00:00Z": {"13mo", "13 months"},
		"2025-03-15T12:00:00Z": {"1y", "1 year", "2025-03-15T13:00:00+01:00", "2025-03-15 12:00 UTC"},
		"2025-01-31T00:00:00Z": {"2025-01-31"},
		"":                     {"400", "-400d", "1.5y", "01/02/2025", "2025-02-30", "2025-01-31 12:00", "99999y", "yesterday"},
	} {
		for _, text := range texts {
			if at, err := parseBefore(text, now); (err != nil) != (want == "") || err == nil && at.Format(time.RFC3339) != want {
				t.Errorf("%q is %s, %v; want %q", text, at, err, want)
			}
		}
	}
}

func FuzzParseBefore(f *testing.F) {
	for _, text := range []string{"400d", "13 months ago", "2025-01-31", "2025-01-31 12:00 UTC"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		at, err := parseBefore(text, now)
		if err != nil {
			return
		}
		if again, err := parseBefore(at.Format(time.RFC3339Nano), now); err != nil || !again.Equal(at) {
			t.Errorf("%q is %s, and that is %s, %v", text, at, again, err)
		}
	})
}
