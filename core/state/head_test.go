package state

import "testing"

func TestAllowsCompactFrames(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		key   []byte
		level uint64
		want  bool
	}{
		{headKey, FirstFormat, false},
		{headKey, 11, false},
		{headKey, 12, true},
		{headKey, Format, true},
		{[]byte("another row"), 12, false},
	} {
		value, err := Marshal(&Head{Format: c.level})
		if got := AllowsCompactFrames(c.key, value); err != nil || got != c.want {
			t.Errorf("key %q at level %d: %v, error %v", c.key, c.level, got, err)
		}
	}
}
