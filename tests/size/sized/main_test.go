package main

import (
	"strings"
	"testing"
)

func TestOnlyTestsThatDependOnSizeAreListed(t *testing.T) {
	var out strings.Builder
	if err := list(&out, []string{"./testdata/sample"}); err != nil {
		t.Fatal(err)
	}

	want := "github.com/weir-store/weir/tests/size/sized/testdata/sample ^(TestDirect|TestThroughAMethod)$\n"
	if out.String() != want {
		t.Errorf("list printed %q, want %q", out.String(), want)
	}
}
