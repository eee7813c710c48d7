package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func TestOutsideACheckout(t *testing.T) {
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	t.Chdir(t.TempDir())
	for _, row := range []struct {
		args []string
		want string
	}{
		{nil, "--binary PATH\nto get one for this run: go install " + program},
		{[]string{"--sealed"}, "go install -tags failpoints " + program},
		{[]string{"federation"}, "--binary PATH"},
		{[]string{"mutants"}, "in a checkout of Weir"},
		{[]string{"--binary", "./missing"}, "--binary: "},
		{[]string{"--binary", self, "--faults", "upgrade", "--previous", "HEAD~1"}, "give --previous the path of a program"},
	} {
		c := command()
		c.SetArgs(append([]string{}, row.args...)) // nil would select the arguments of the test
		if err := c.ExecuteContext(t.Context()); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%q: got %v, want %q", row.args, err, row.want)
		}
	}
}
