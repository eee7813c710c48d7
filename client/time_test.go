package client_test

import (
	"testing"
	"time"

	"github.com/weir-store/weir/client"
)

func TestTime(t *testing.T) {
	for _, want := range []time.Time{{}, time.Date(2026, 3, 1, 12, 0, 0, 1000, time.FixedZone("", 3600))} {
		if got := client.GoTime(client.Time(want)); !got.Equal(want) {
			t.Errorf("%v became %v", want, got)
		}
	}
	if client.Time(time.Unix(0, 0)) == 0 {
		t.Error("the start of 1970 became an absent time, which never expires")
	}
}
