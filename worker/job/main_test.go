package job_test

import (
	"testing"

	"github.com/weir-store/weir/tests/heap"
)

func TestMain(m *testing.M) {
	heap.Tune()
	m.Run()
}
