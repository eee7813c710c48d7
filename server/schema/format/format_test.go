package format

import (
	"strings"
	"testing"
)

var label = strings.Repeat("a", 63)

var examples = map[string]struct{ valid, invalid []string }{
	"date":      {[]string{"2024-02-29", "0000-01-01"}, []string{"2023-02-29", "2024-2-09", "+024-01-01", "2024-01-01 ", "20240101"}},
	"date-time": {[]string{"2016-12-31t15:59:60.5-08:00"}, []string{"2024-01-01 10:00:00Z", "2024-01-01T10:00:00", "2024-01-01T", "2024-02-30T10:00:00Z"}},
	"time": {
		[]string{"10:00:00z", "23:59:60Z", "00:29:60+00:30", "00:29:60-23:30", "10:00:00.123456789012-00:00"},
		[]string{"+1:00:00Z", "10:00:00++1:00", "24:00:00Z", "22:59:60Z", "10:00:00.Z", "10:00:00,5Z", "10:00:00+24:00", "10:00:00+0100", "10:00Z"},
	},
	"duration": {[]string{"P1Y2M3DT4H5M6S", "P2W", "PT90M", "P1YT1S"}, []string{"P", "PT", "P1YT", "P1Y2D", "PT1H2S", "PT0.5S", "P1WT1H", "P1D1Y", "P1", "-P1D"}},
	"period":   {[]string{"P1D/2024-01-01T00:00:00Z", "2024-01-01T00:00:00Z/PT1H"}, []string{"P1D/P1D", "2024-01-01T00:00:00Z", "2024-01-01/P1D"}},
	"email": {
		[]string{"o'neil+x@example.org", "a@localhost", `"a\"@ b"@example.org`, `""@example.org`, "a@[010.0.0.1]", "a@[ipv6:::1]", label + "a@example.org"},
		[]string{
			"@example.org", "a@", "a", "a..b@example.org", "a@example.org.", "a@-example.org", "é@example.org", "\"a\nb\"@example.org", `"@example.org`,
			`"a\"@example.org`, "a@[+1.0.0.1]", "a@[256.0.0.1]", "a@[::1]", "Ann <a@example.org>", label + "aa@example.org",
		},
	},
	"idn-email": {[]string{"jürgen@bücher.example", `"é é"@example.org`}, []string{"@bücher.example", "a@☃.example"}},
	"hostname": {
		[]string{"1a.Example.org", "r3--a.example", "XN--bcher-kva.example", label},
		[]string{"", ".", "example.org.", "a_b", "a-", "bücher.example", "xn--x", "xn--abc-", label + "a", strings.Repeat(label+".", 3) + label},
	},
	"idn-hostname": {
		[]string{"bücher.Example", "straße。example", "l·l", "例え・テスト", "xn--bcher-kva"},
		[]string{"", "Bücher", "u\u0308", "\u0308a", "☃", "a·l", "a・b", "ب\u0640ب", "a\u200Db", "אa", "bücher.", "-ü", strings.Repeat("ü", 60)},
	},
	"ipv4": {[]string{"192.0.2.1"}, []string{"+1.0.0.1", "-0.0.0.1", "01.0.0.1", "1.2.3", "::ffff:192.0.2.1"}},
	"ipv6": {[]string{"::", "::ffff:192.0.2.1"}, []string{"fe80::1%eth0", "192.0.2.1", "1::2::3", "12345::"}},
	"uri": {
		[]string{"https://u:p@example.org:8/a%20b?c=/?#d", "urn:a:b", "a:", "file:///a", "http://[::1]:80", "http://[v1.a:b]/", "http://ex%41mple.org:/"},
		[]string{
			"/a", "1a:b", "http://example.org/a b", "http://example.org/é", "http://example.org/{a}", "a:b?%zz", "a:%4", "a:b#c#d", "a:[b]", `a:\b`,
			"http://a@b@c", "http://a:b", "http://::1", "http://[::1", "http://[192.0.2.1]", "http://[fe80::1%25a]",
		},
	},
	"uri-reference": {[]string{"", "//example.org", "./a:b", "?a:b", "#"}, []string{":a", "1:b", "a b", "<a>", "é"}},
	"iri":           {[]string{"https://bücher.example/é?\uE000#😀"}, []string{"é", "é:a", "a:b c", "a:\uE000", "a:\uFFFE", "a:\u202E"}},
	"iri-reference": {[]string{"é", "#é"}, []string{`\é`, "é|"}},
	"uri-template": {
		[]string{"", "https://{host}:{port}/{+path:9999}{?a,b.c*,%41}", "é'"},
		[]string{"{}", "{a", "a}", "?{a", "{{a}}", "{a b}", "{a,}", "{a..b}", "{a:0}", "{a:10000}", "{a:1*}", "{a-b}", "a b", "%"},
	},
}

func TestFormats(t *testing.T) {
	t.Parallel()
	for name, format := range ByName {
		if len(examples[name].valid) == 0 {
			t.Errorf("%s has no examples", name)
		}
		for _, text := range examples[name].valid {
			if !format.Valid(text) {
				t.Errorf("%s refuses %q", name, text)
			}
		}
		for _, text := range examples[name].invalid {
			if format.Valid(text) {
				t.Errorf("%s accepts %q", name, text)
			}
		}
	}
}

// FuzzFormats requires that no check panics, and that a wider format accepts all texts of a narrower one.
func FuzzFormats(f *testing.F) {
	for _, c := range examples {
		f.Add(c.valid[0])
	}
	wider := map[string]string{"uri": "uri-reference", "uri-reference": "iri-reference", "iri": "iri-reference", "iri-reference": "uri-template", "ipv4": "hostname"}
	f.Fuzz(func(t *testing.T, text string) {
		for name, format := range ByName {
			if other := wider[name]; format.Valid(text) && other != "" && !ByName[other].Valid(text) {
				t.Errorf("%s accepts the text, and %s refuses it", name, other)
			}
		}
	})
}
