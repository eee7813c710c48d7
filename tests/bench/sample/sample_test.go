package sample

import "testing"

func TestPercentilesUseTheNearestRank(t *testing.T) {
	s := Sample{4, 1, 3, 2}
	for percent, want := range map[float64]float64{0: 1, 50: 2, 51: 3, 99: 4, 100: 4} {
		if got := s.At(percent); got != want {
			t.Errorf("percentile %v is %v, want %v", percent, got, want)
		}
	}
	if got := Sample(nil).At(50); got != 0 {
		t.Errorf("the median of an empty sample is %v", got)
	}
}

func TestRatiosOmitRoundsWithoutABase(t *testing.T) {
	if got, want := (Sample{2, 5, 9}).Over(Sample{2, 0, 3}).Range(), "2.00 (1.00 to 3.00)"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
