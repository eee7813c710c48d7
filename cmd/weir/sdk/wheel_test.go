package sdk

import "testing"

func TestPythonVersion(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]string{
		"v1.2.3":                         "1.2.3",
		"v1.2.3-RC.1":                    "1.2.3.dev0+rc.1",
		"v0.0.0-20261228-aa3edaf5+dirty": "0.0.0.dev0+20261228.aa3edaf5.dirty",
		"(devel)":                        "0.0.0.dev0+devel",
	} {
		if got := pythonVersion(version); got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}
