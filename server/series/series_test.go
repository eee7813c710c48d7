package series

import (
	"encoding/json"
	"reflect"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
)

func TestPercentile(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		observed map[time.Duration]uint64
		want     time.Duration
	}{
		"empty":             {nil, 0},
		"zero":              {map[time.Duration]uint64{0: 1}, time.Microsecond},
		"one":               {map[time.Duration]uint64{ms: 1}, 1024 * time.Microsecond},
		"one slow in 100":   {map[time.Duration]uint64{ms: 99, 8 * ms: 1}, 1024 * time.Microsecond},
		"one slow in 99":    {map[time.Duration]uint64{ms: 98, 8 * ms: 1}, 8192 * time.Microsecond},
		"beyond the bounds": {map[time.Duration]uint64{24 * time.Hour: 1}, 1 << 32 * time.Microsecond},
	} {
		var h histogram
		var total uint64
		for took, n := range c.observed {
			total += n
			for range n {
				h.observe(took)
			}
		}
		if count, p99 := h.drain(); count != total || p99 != c.want {
			t.Errorf("%s: got %d and %v, want %d and %v", name, count, p99, total, c.want)
		}
		if count, _ := h.drain(); count != 0 {
			t.Errorf("%s: %d durations remain", name, count)
		}
	}
}

func TestPercentileError(t *testing.T) {
	var h histogram
	for took := time.Microsecond; took < time.Hour; took += took / 50 {
		h.observe(took)
		if _, p99 := h.drain(); p99 < took || p99 > took+took/16+time.Microsecond {
			t.Fatalf("%v is reported as %v", took, p99)
		}
	}
}

// at returns the time some seconds after the start of virtual time.
func at(seconds int) state.Time {
	return state.Time(time.Date(2000, 1, 1, 0, 0, seconds, 0, time.UTC).UnixMicro())
}

// advance moves the virtual time, and waits for the recorder.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// start runs a recorder whose index is the number of samples taken, and whose clock has an offset.
func start(t *testing.T) (r *Recorder, offset *atomic.Int64) {
	t.Helper()
	offset = new(atomic.Int64)
	var index atomic.Uint64
	r = NewRecorder(func() time.Time { return time.Now().UTC().Add(time.Duration(offset.Load())) }, func() uint64 { return index.Add(1) })
	go r.Run(t.Context())
	synctest.Wait()
	return r, offset
}

func expectSamples(t *testing.T, r *Recorder, since state.Time, want ...Sample) {
	t.Helper()
	if got := r.Samples(NewWindow(since, r.now())); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSamplesAreAligned(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		advance(2 * time.Second)
		r, _ := start(t)
		r.ObserveRead(time.Millisecond)
		r.ObserveRead(time.Millisecond)
		r.ObserveWrite(8 * time.Millisecond)
		expectSamples(t, r, 0)
		advance(9 * time.Second)
		idle := Sample{Time: at(10), Index: 2}
		expectSamples(t, r, 0, Sample{at(5), 1, Load{0.4, 1024 * time.Microsecond}, Load{0.2, 8192 * time.Microsecond}}, idle)
		expectSamples(t, r, at(5), idle)
		expectSamples(t, r, at(60))
	})
}

func TestRingKeepsAnHour(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := start(t)
		advance(90 * time.Minute)
		var want []Sample
		for n := 361; n <= 1080; n++ {
			want = append(want, Sample{Time: at(5 * n), Index: uint64(n)})
		}
		expectSamples(t, r, 0, want...)
	})
}

// To the recorder, a pause of the process is a jump of the clock.
func TestPauseLeavesAGap(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, offset := start(t)
		advance(step)
		for range 10 {
			r.ObserveRead(0)
		}
		offset.Store(int64(12 * time.Second)) // the timer for second 10 fires at second 22
		advance(8 * time.Second)
		expectSamples(t, r, 0, Sample{Time: at(5), Index: 1}, Sample{Time: at(25), Index: 2, Reads: Load{0.5, time.Microsecond}})

		offset.Add(int64(time.Hour)) // the slots in the gap still contain the earlier samples
		advance(step)
		expectSamples(t, r, 0, Sample{Time: at(3630), Index: 3})
	})
}

func TestClockIsSetBack(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, offset := start(t)
		advance(4 * step)
		offset.Store(int64(-3 * step))
		advance(step)
		expectSamples(t, r, 0, Sample{Time: at(5), Index: 1}, Sample{Time: at(10), Index: 5})
	})
}

func TestWindow(t *testing.T) {
	for since, want := range map[state.Time]state.Time{0: at(3600), at(1): at(3600), at(7000): at(7000), at(9000): at(7200)} {
		if got := NewWindow(since, time.UnixMicro(int64(at(7200)))); got != (Window{want, at(7200)}) {
			t.Errorf("since %v: got %v, want the start %v", since, got, want)
		}
	}
}

func TestMergeComputesTheLag(t *testing.T) {
	got, err := json.Marshal(Merge(Window{at(0), at(11)}, map[string]*Report{
		"n3": nil,
		"n2": {Samples: []Sample{{Time: at(5), Index: 7}, {Time: at(10), Index: 7}}},
		"n1": {Samples: []Sample{{Time: at(10), Index: 30, Reads: Load{12.4, 1200 * time.Microsecond}}}},
	}))
	const want = `{"step_seconds":5,"since":"2000-01-01T00:00:00.000000Z","until":"2000-01-01T00:00:11.000000Z","nodes":[` +
		`{"id":"n1","answered":true,"points":[` +
		`{"timestamp":"2000-01-01T00:00:10.000000Z","lag":0,"reads_per_second":12.4,"writes_per_second":0,"read_p99_ms":1.2}]},` +
		`{"id":"n2","answered":true,"points":[` +
		`{"timestamp":"2000-01-01T00:00:05.000000Z","lag":0,"reads_per_second":0,"writes_per_second":0},` +
		`{"timestamp":"2000-01-01T00:00:10.000000Z","lag":23,"reads_per_second":0,"writes_per_second":0}]},` +
		`{"id":"n3","answered":false,"points":[]}],"elections":[]}`
	if err != nil || string(got) != want {
		t.Errorf("got %s, %v\nwant %s", got, err, want)
	}
}

func TestMergeKeepsTheFirstObservationOfATerm(t *testing.T) {
	elected := func(seconds int, leader string, term uint64) system.Election {
		return system.Election{Timestamp: at(seconds), LeaderID: leader, Term: term}
	}
	got := Merge(Window{at(10), at(60)}, map[string]*Report{
		"n1": {Elections: []system.Election{elected(1, "n1", 2), elected(31, "n2", 3), elected(61, "n1", 5)}},
		"n2": {Elections: []system.Election{elected(20, "n1", 2), elected(30, "n2", 3), elected(40, "n3", 4)}}, // started at second 20
	}).Elections
	if want := []system.Election{elected(30, "n2", 3), elected(40, "n3", 4)}; !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
