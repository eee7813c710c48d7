package badgerdb

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/weir-store/weir/storage"
)

// drawValue draws a value that consists of bytes, words, hexadecimal digits and parts of its key.
func drawValue(t *rapid.T, key []byte) []byte {
	keyPart := rapid.Map(rapid.IntRange(0, len(key)), func(from int) []byte { return key[from:] })
	return []byte(strings.Join(rapid.SliceOf(rapid.OneOf(
		rapid.Map(rapid.OneOf(rapid.SliceOf(rapid.Byte()), keyPart), func(b []byte) string { return string(b) }),
		rapid.Map(keyPart, hex.EncodeToString),
		rapid.SampledFrom(dictionary[:]),
		rapid.StringMatching(`[0-9a-f]{0,150}`),
	)).Draw(t, "value"), ""))
}

func TestFrame(t *testing.T) {
	t.Parallel()
	for name, appendTo := range map[string]func([]byte, byte, []byte, []byte, uint64) []byte{"plain": appendFrame, "compact": appendCompactFrame} {
		t.Run(name, rapid.MakeCheck(func(rt *rapid.T) {
			key := rapid.SliceOfN(rapid.Byte(), rapid.SampledFrom([]int{0, 17, 250}).Draw(rt, "least"), 300).Draw(rt, "key")
			value := drawValue(rt, key)
			revision := rapid.Uint64().Draw(rt, "revision")
			kind := rapid.SampledFrom([]byte{kindLive, kindTombstone, kindVolatile}).Draw(rt, "kind")
			frame := appendTo([]byte("before"), kind, key, value, revision)[len("before"):]
			if len(frame) > len(value)+frameOverhead {
				rt.Fatalf("the frame has %d bytes, which the limits of a batch do not expect", len(frame))
			}
			unpacked := []byte("earlier value")
			gotKind, got, err := openFrame(frame, key, revision, &unpacked)
			if err != nil || gotKind != kind || !bytes.Equal(got, value) {
				rt.Fatalf("kind %d, value %x, error %v", gotKind, got, err)
			}
			if _, _, err := openFrame(frame, append(key, 0), revision, &unpacked); err == nil {
				rt.Fatal("another key is not noticed")
			}
			if _, _, err := openFrame(frame, key, revision^1, &unpacked); err == nil {
				rt.Fatal("another revision is not noticed")
			}
			bit := rapid.IntRange(0, 8*len(frame)-1).Draw(rt, "bit")
			frame[bit/8] ^= 1 << (bit % 8)
			unpacked = nil
			_, _, err = openFrame(frame, key, revision, &unpacked)
			if c, ok := errors.AsType[*storage.Corruption](err); !ok || c.What != "checksum does not match" || unpacked != nil {
				rt.Fatalf("flipped bit %d: error %v, %d bytes unpacked", bit, err, len(unpacked))
			}
		}))
	}
}

func TestFrameGolden(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ key, value, frame string }{
		{"key", "value", "0176616c75654eca3815"},
		{objectKey, objectKey + objectID + `","previous":"0123456789abcdef!` + "usr_" + strings.Repeat("x", 32), "8178000011d80101106e270123456789abcdef0321e00220" + strings.Repeat("78", 32) + "14be2e9a"},
	} {
		key := []byte(c.key)
		frame, err := hex.DecodeString(c.frame)
		must(t, err)
		if _, got, err := openFrame(frame, key, 258, new([]byte)); err != nil || string(got) != c.value {
			t.Errorf("stored data can no longer be read: %q, error %v", got, err)
		}
		if got := appendCompactFrame(nil, kindLive, key, []byte(c.value), 258); !bytes.Equal(got, frame) {
			t.Errorf("frame %x, want %x", got, frame)
		}
	}
}

func TestInvalidFrameWithRightChecksum(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		kind byte
		want string
	}{
		{kindLive | flagCompact, "invalid compact value"},
		{flagCompact, "unknown kind"},
		{0x41, "unknown kind"},
	} {
		_, _, err := openFrame(appendFrame(nil, c.kind, nil, []byte("value"), 1), nil, 1, new([]byte))
		if got, ok := errors.AsType[*storage.Corruption](err); !ok || got.What != c.want {
			t.Errorf("kind %x: %v, want %q", c.kind, err, c.want)
		}
	}
}

// countFrames counts the frames of the rows that writesOf makes packable.
func countFrames(t *testing.T, d *DB) (compact, plain int) {
	t.Helper()
	c := newCursor(d, d.current, d.Published(), nil, nil)
	c.every = true
	defer c.close()
	for c.next() {
		switch {
		case c.kind != kindLive || !bytes.HasPrefix(c.key[1:], []byte("row")):
		case c.frame[0]&flagCompact != 0:
			compact++
		default:
			plain++
		}
	}
	must(t, c.err)
	return compact, plain
}

// An engine writes no compact frame until a row allows it. Then both ways to copy it convert all frames, and change no version.
func TestConversionToCompactFrames(t *testing.T) {
	t.Parallel()
	for name, convert := range map[string]func(*DB) error{
		"Replace": replaceByItself,
		"Rewrite": func(d *DB) error { return d.Rewrite(t.Context(), nil) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d := openDB(t, t.TempDir(), small)
			defer closeDB(t, d)
			fill(t, d, firstCompact-perBatch)
			must(t, convert(d))
			compact, early := countFrames(t, d)
			if compact != 0 || early == 0 {
				t.Fatalf("%d compact and %d plain frames before a row has allowed them", compact, early)
			}
			fill(t, d, 60)
			if compact, plain := countFrames(t, d); compact == 0 || plain < early {
				t.Fatalf("%d compact and %d plain frames after it", compact, plain)
			}
			before := versionsAt(t, d, d.Published())
			must(t, convert(d))
			if _, plain := countFrames(t, d); plain != 0 {
				t.Errorf("%d frames are still plain", plain)
			}
			if !slices.Equal(versionsAt(t, d, d.Published()), before) {
				t.Error("the conversion has changed the dump")
			}
			must(t, checkContent(t, d))
		})
	}
}

// Earlier programs read this row to find out that they must refuse the state.
func TestRowThatAllowsCompactFramesStaysPlain(t *testing.T) {
	t.Parallel()
	f, value := framer{allows: func(key, _ []byte) bool { return string(key) == levelKey }}, []byte(zeros16)
	for i, c := range []struct {
		key     string
		compact bool
	}{{"row", false}, {levelKey, false}, {"row", true}, {levelKey, false}, {"row", true}} {
		if got := f.append(nil, kindLive, []byte(c.key), value, 1)[0]&flagCompact != 0; got != c.compact {
			t.Errorf("frame %d, of %s: compact is %v", i, c.key, got)
		}
	}
}

func TestFootprintIsTheSizeOfACopy(t *testing.T) {
	t.Parallel()
	d := openDB(t, t.TempDir(), small)
	defer closeDB(t, d)
	applyNext(t, []storage.Engine{d}, storage.Write{Key: []byte(levelKey), Value: []byte("compact")})
	for _, rows := range []int{1000, 5000} { // first all of them are in a memtable
		for n := d.Published(); n < uint64(rows); n++ {
			applyNext(t, []storage.Engine{d}, storage.Write{Key: fmt.Appendf(nil, "row%05d", n), Value: []byte(auditEntry)})
		}
		footprint := d.Footprint()
		must(t, replaceByItself(d))
		if copied, dump := d.Size().Bytes, int64(rows*len(auditEntry)); footprint < copied || footprint > dump {
			t.Errorf("%d rows: the footprint is %d bytes, the copy has %d and the dump %d", rows, footprint, copied, dump)
		}
	}
}
