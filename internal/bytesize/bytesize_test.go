package bytesize_test

import (
	"testing"

	"github.com/weir-store/weir/internal/bytesize"
)

func TestForms(t *testing.T) {
	for n, want := range map[int64][2]string{
		0:          {"0 B", "0 KiB"},
		1023:       {"1023 B", "0 KiB"},
		1024:       {"1.0 KiB", "1 KiB"},
		3 << 19:    {"1.5 MiB", "1536 KiB"},
		10<<20 - 1: {"10.0 MiB", "10239 KiB"},
		10 << 20:   {"10.0 MiB", "10 MiB"},
		10 << 30:   {"10.0 GiB", "10 GiB"},
		20 << 40:   {"20.0 TiB", "20480 GiB"},
		1 << 60:    {"1024.0 PiB", "1073741824 GiB"},
	} {
		if got := [2]string{bytesize.Format(n), bytesize.Whole(n)}; got != want {
			t.Errorf("%d bytes are %q, want %q", n, got, want)
		}
	}
}
