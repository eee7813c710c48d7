package secretscan

import (
	"bytes"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"testing"
	"unicode/utf16"
)

func indexOf(values ...string) *index {
	x := newIndex(newHasher([]byte("0123456789abcdefghijklmnopqrstuv")))
	for i, value := range values {
		x.add(uint64(i+1), x.fingerprint(value))
	}
	return x
}

func quote(text string) string {
	b, _ := json.Marshal(text) // a string always encodes
	return string(b)
}

func escapeEach(format string) func(string) string {
	return func(text string) string {
		var out []byte
		for _, b := range []byte(text) {
			out = fmt.Appendf(out, format, b)
		}
		return string(out)
	}
}

func escapeUnits(text string) string {
	var out []byte
	for _, unit := range utf16.Encode([]rune(text)) {
		out = fmt.Appendf(out, `\u%04X`, unit)
	}
	return string(out)
}

func base(e *base64.Encoding) func(string) string {
	return func(text string) string { return e.EncodeToString([]byte(text)) }
}

func wrap(text string) string {
	return string(bytes.Join(slices.Collect(slices.Chunk([]byte(text), 20)), []byte("\r\n")))
}

var encodings = map[string]func(string) string{
	"raw":                 func(text string) string { return text },
	"base64":              base(base64.StdEncoding),
	"base64 unpadded":     base(base64.RawStdEncoding),
	"base64url":           base(base64.URLEncoding),
	"base64url unpadded":  base(base64.RawURLEncoding),
	"base64 in lines":     func(text string) string { return wrap(base(base64.StdEncoding)(text)) },
	"base64 in a query":   func(text string) string { return url.QueryEscape(base(base64.StdEncoding)(text)) },
	"hexadecimal":         func(text string) string { return hex.EncodeToString([]byte(text)) },
	"upper hexadecimal":   escapeEach("%02X"),
	"query":               url.QueryEscape,
	"path":                url.PathEscape,
	"path twice":          func(text string) string { return url.PathEscape(url.PathEscape(text)) },
	"each byte, lower":    escapeEach("%%%02x"),
	"JSON":                quote,
	"JSON twice":          func(text string) string { return quote(quote(text)) },
	"JSON with slashes":   func(text string) string { return strings.ReplaceAll(quote(text), "/", `\/`) },
	"JSON, each unit":     escapeUnits,
	"JSON in a path":      func(text string) string { return url.PathEscape(quote(text)) },
	"query in JSON":       func(text string) string { return quote("\"" + url.QueryEscape(text)) },
	"JSON after percents": func(text string) string { return "100%25 " + quote(text) },
}

func randomText(r *rand.Rand, alphabet string, n int) string {
	letters, out := []rune(alphabet), make([]rune, n)
	for i := range out {
		out[i] = letters[r.IntN(len(letters))]
	}
	return string(out)
}

func TestValuesAreFoundInEachEncoding(t *testing.T) {
	t.Parallel()
	const awkward = "abcnu0123456789 +/%\\\"<>&=?~\n\tä€😀"
	r := rand.New(rand.NewPCG(1, 2))
	var values []string
	for len(values) < 300 {
		if value := "p" + randomText(r, awkward, 11+r.IntN(1<<r.IntN(8))) + "q"; distinctive(value) {
			values = append(values, value)
		}
	}
	x := indexOf(values...)
	for i, value := range values {
		left, right := randomText(r, "xyz:", r.IntN(7)), randomText(r, "xyz@", r.IntN(7))
		middle := []rune(value)
		middle[len(middle)/2] = '#'
		for name, encode := range encodings {
			if got := x.search(encode(left + value + right)); !slices.Contains(got, uint64(i+1)) {
				t.Fatalf("%s: %q was not found in %q", name, value, encode(left+value+right))
			}
			if got := x.search(encode(left + string(middle) + right)); len(got) > 0 {
				t.Fatalf("%s: %q matches %v", name, string(middle), got)
			}
		}
	}
}

func TestWhichValuesHaveFingerprints(t *testing.T) {
	t.Parallel()
	for value, want := range map[string]bool{
		"banana": false, "abcdefghijk": false, "abcdefghijk\n": false, "äöüßéèêëïîô": false, strings.Repeat("a", 100): false,
		"abcdefghijjj": false, "abcdefghijkk": true, strings.Repeat("ab", 19) + "a": false, strings.Repeat("ab", 20): true,
	} {
		if got := indexOf().fingerprint(value) != nil; got != want {
			t.Errorf("%q has a fingerprint: %v, want %v", value, got, want)
		}
	}
}

func TestValuesAsFilesContainThem(t *testing.T) {
	t.Parallel()
	x := indexOf("\uFEFFk7Qw-first-line\r\nk7Qw-second-line\r\n")
	for _, text := range []string{"k7Qw-first-line\nk7Qw-second-line", "k7Qw-first-linek7Qw-second-line", "x k7Qw-first-line\r\nk7Qw-second-line x"} {
		if len(x.search(text)) == 0 {
			t.Errorf("not found in %q", text)
		}
	}
}

func TestEqualValuesAreBounded(t *testing.T) {
	t.Parallel()
	const value = "k7Qw-shared-value"
	got := indexOf(slices.Repeat([]string{value}, 100)...).search(strings.Repeat(value, 100))
	if len(got) != maxEqual || got[0] != 100 {
		t.Fatalf("got %v, want the newest %d", got, maxEqual)
	}
}

func TestSimilarSecretsKeepTextsCheap(t *testing.T) {
	t.Parallel()
	const size = 64 << 10
	r := rand.New(rand.NewPCG(3, 4))
	random := func(n int) string { return randomText(r, "abcdefghijklmnopqrstuvwxyz0123456789", n) }
	pem := "-----BEGIN PRIVATE KEY-----\n" + random(40)
	for name, c := range map[string]struct {
		value   func(i int) string
		text    string
		perByte int
	}{
		"one scheme": {func(i int) string { return "postgres://app:" + random(10+i%200) + "@db" }, "postgres://app:password@db ", 1},
		"one header": {func(i int) string { return pem + random(100+i) }, pem + random(30), 1},
		"periodic":   {func(i int) string { return strings.Repeat("ab", 20+i) + "c" }, "ab", freeSteps + stepsPerByte + 1},
	} {
		values := make([]string, 500)
		for i := range values {
			values[i] = c.value(i)
		}
		const other = "k7Qw-unrelated-value"
		text := strings.Repeat(c.text, size/len(c.text)) + other
		m := matcher{index: indexOf(append(values, other)...), text: text}
		m.run()
		if m.steps > c.perByte*size || !slices.Equal(m.numbers, []uint64{501}) {
			t.Errorf("%s: %d steps for %d bytes found %v", name, m.steps, size, m.numbers)
		}
	}
}

func TestLargestValue(t *testing.T) {
	t.Parallel()
	value := randomText(rand.New(rand.NewPCG(5, 6)), "abcdef+/0123 ", 64<<10-2)
	value = "x" + value + "x"
	x := indexOf(value)
	if size := len(x.fingerprint(value)); size > 1536 {
		t.Errorf("the fingerprint has %d bytes", size)
	}
	for _, name := range []string{"raw", "base64", "hexadecimal", "query"} {
		if len(x.search(encodings[name]("a"+value))) == 0 {
			t.Errorf("not found in %s", name)
		}
	}
}

func FuzzSearch(f *testing.F) {
	f.Add("k7Qw-secret/value", `a%2`, `\ud83d\u`)
	f.Add("päss wörd %41 \\n 😀", "\\", "\n")
	f.Fuzz(func(t *testing.T, value, left, right string) {
		x := indexOf(value)
		x.add(2, []byte(left)) // a damaged fingerprint
		x.search(left + right)
		if x.fingerprint(value) == nil || len(left+value+right) > 256 {
			return
		}
		for _, name := range []string{"raw", "base64", "base64url unpadded", "hexadecimal", "query", "each byte, lower"} {
			if text := encodings[name](left + value + right); !slices.Contains(x.search(text), 1) {
				t.Errorf("%s: not found in %q", name, text)
			}
		}
	})
}

func BenchmarkSearch(b *testing.B) {
	r := rand.New(rand.NewPCG(7, 8))
	values := make([]string, 10_000)
	for i := range values {
		values[i] = "postgres://app:" + randomText(r, "abcdefghijklmnopqrstuvwxyz0123456789", 24) + "@db.internal/app"
	}
	x, text := indexOf(values...), randomText(r, "abcdefghijklmnopqrstuvwxyz   .", 1024)
	b.SetBytes(int64(len(text)))
	for b.Loop() {
		x.search(text)
	}
}

// Each false positive of the filter costs a lookup that misses the processor's cache.
func TestFilterHasFewFalsePositives(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	x := newIndex(hasher{})
	for range 1 << 15 { // the most for a filter of its size
		x.addStart(random.Uint64())
	}
	hits := 0
	for range 1_000_000 {
		if word, mask := slot(random.Uint64(), len(x.filter)); x.filter[word]&mask == mask {
			hits++
		}
	}
	if hits > 1000 {
		t.Errorf("%d false positives in a million", hits)
	}
}
