package ballast

import (
	"strings"
	"testing"
)

func TestMayServe(t *testing.T) {
	for line, want := range map[string]bool{
		"weir":                              false,
		"weir ":                             false,
		"weir version":                      false,
		"weir object get --context dev":     false,
		"weir cluster join-token":           false,
		"weir serve --huge-pages off":       true,
		"weir --data /var/lib/weir serve":   true,
		"weir cluster --node-id node4 join": true,
	} {
		if got := MayServe(strings.Split(line, " ")); got != want {
			t.Errorf("MayServe(%q) = %t, want %t", line, got, want)
		}
	}
}
