package buffer_test

import (
	"bytes"
	"testing"

	"github.com/weir-store/weir/internal/buffer"
)

func TestOnlySlicesOfGetAreReused(t *testing.T) {
	for _, n := range []int{0, 1, 1 << 20, 1<<20 + 20, 2 << 20} {
		foreign := bytes.Clone(make([]byte, n))
		buffer.Release(foreign)
		b := buffer.Get(n)
		for i := range b {
			b[i] = 1
		}
		buffer.Release(b)
		if len(b) != n || bytes.Contains(foreign, []byte{1}) {
			t.Errorf("Get(%d) returns %d bytes, or those of another slice", n, len(b))
		}
	}
}
