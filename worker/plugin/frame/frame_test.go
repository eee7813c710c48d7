package frame_test

import (
	"bytes"
	"testing"

	"github.com/weir-store/weir/worker/plugin/frame"
)

func FuzzRead(f *testing.F) {
	f.Add([]byte("\x14\x00\x00\x00\x02{}"))
	f.Add([]byte("\x14\x00\x00\x00\x02{"))
	f.Add([]byte("\x14\x00\x00\x00\x09123456789"))
	f.Add([]byte("\x14\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		got, err := frame.Read(bytes.NewReader(data), 8)
		if len(got.Data) > 8 {
			t.Fatalf("%d bytes exceed the limit", len(got.Data))
		}
		if err != nil {
			return
		}
		var again bytes.Buffer
		if err := frame.Write(&again, got); err != nil || !bytes.HasPrefix(data, again.Bytes()) {
			t.Errorf("%x is written as %x, %v", data, again.Bytes(), err)
		}
	})
}
