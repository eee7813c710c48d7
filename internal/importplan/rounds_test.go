package importplan_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/internal/importplan"
)

func TestRounds(t *testing.T) {
	t.Parallel()

	for _, row := range []struct {
		needs [][]int
		want  string
	}{
		{[][]int{nil, nil}, "[[0 1]]"},
		{[][]int{{1, 2}, {2}, nil}, "[[2] [1] [0]]"},
		{[][]int{{0}}, "[[0]]"},
		{[][]int{{1}, {0}, {3}, {2}}, "[[1 3] [0 2]]"},
		{[][]int{{1}, {0, 2}, nil}, "[[2] [1] [0]]"},
	} {
		if got := fmt.Sprint(importplan.Rounds(row.needs)); got != row.want {
			t.Errorf("Rounds(%v) = %s, want %s", row.needs, got, row.want)
		}
	}
}
