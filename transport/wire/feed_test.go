package wire_test

import (
	"bytes"
	"errors"
	"io"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// Wherever a connection breaks, the decoder returns only whole messages and reports the break.
func TestFeedThatIsCut(t *testing.T) {
	sent := []op.Message{{Cursor: "one", Data: op.JSON(`{"a":"b: c"}`)}, {Kind: op.MessageGap, Cursor: "two", Data: op.JSON("{}")}}
	whole := wire.EncodeFeed(sent[0], sent[1], op.Message{Kind: wire.MessageComplete, Data: op.JSON("{}")})
	for n := range len(whole) + 1 {
		d, got := wire.NewFeedDecoder(bytes.NewReader(append(wire.EncodeFeed(), whole[:n]...))), []op.Message{}
		m, err := d.Next()
		for ; err == nil; m, err = d.Next() {
			got = append(got, m...)
		}
		if want := sent[:min(bytes.Count(whole[:n], []byte("\n\n")), 2)]; !cmp.Equal(got, want) || errors.Is(err, io.EOF) != (n == len(whole)) {
			t.Errorf("%d bytes: got %s and %v", n, got, err)
		}
	}
}
