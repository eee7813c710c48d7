package load

import (
	"os"
	"testing"
)

func TestParseStat(t *testing.T) {
	const rest = " S 1 2 3 4 -1 4194560 100 0 0 0 150 25 7 8 20 0 9 0 100 1000 10"
	for _, name := range []string{"weir", "a b) (c", ") R 1 2"} {
		if ticks, err := parseStat([]byte("4711 (" + name + ")" + rest)); err != nil || ticks != 175 {
			t.Errorf("%q: %d ticks, %v", name, ticks, err)
		}
	}
	for _, text := range []string{"", "4711 (weir) S 1 2", "4711 (weir) S 1 2 3 4 5 6 7 8 9 10 x y z a b"} {
		if _, err := parseStat([]byte(text)); err == nil {
			t.Errorf("%q is taken", text)
		}
	}
}

// TestTimeOf compares the two ways to measure this process.
func TestTimeOf(t *testing.T) {
	before := ownTime()
	got, err := CPUTime(os.Getpid())
	if err != nil {
		t.Skip(err)
	}
	if after := ownTime(); got < before-2*tick || got > after+2*tick {
		t.Errorf("%v, the other way says %v to %v", got, before, after)
	}
	if _, err := CPUTime(-1); err == nil {
		t.Error("a process that is none has a time")
	}
}
