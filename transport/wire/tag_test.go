package wire_test

import (
	"math"
	"regexp"
	"testing"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

func TestSuffixOfTags(t *testing.T) {
	released := regexp.MustCompile(`^"v3(?:[-;]+[a-z]+)?"$`) // the parser of the Go client up to 0.12
	for _, tag := range []op.Tag{
		{Version: 3},
		{Version: 3, Restore: 1},
		{Version: 3, View: op.TagView{Draft: 1}},
		{Version: 3, View: op.TagView{Mask: 1}},
		{Version: 3, Restore: math.MaxUint32, View: op.TagView{Draft: 1 << 31, Mask: 0x01234567}},
	} {
		text := wire.FormatTag(tag)
		if !released.MatchString(text) {
			t.Errorf("FormatTag(%v) = %s, want a tag that released clients parse", tag, text)
		}

		open := text[:len(text)-1]
		for _, sent := range []string{text, "W/" + text, open + `-gzip"`, open + `--gzip"`, open + `;br"`} {
			if got, ok := wire.ParseTag(sent); !ok || got != tag {
				t.Errorf("ParseTag(%s) = %v, %t; want %v", sent, got, ok, tag)
			}
		}
	}
}

func TestDamagedSuffixIsNotAnEncoding(t *testing.T) {
	for _, text := range []string{`"v3-view"`, `"v3-viewzkbpd"`, `"v3-viewzaaaaaaaa"`, `"v3-viewzkbpdhcamm"`} {
		if got, ok := wire.ParseTag(text); ok {
			t.Errorf("ParseTag(%s) = %v, want no tag", text, got)
		}
	}
}
