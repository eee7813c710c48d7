package transport_test

import (
	"io"
	"mime"
	"mime/multipart"
	"net/url"
	"strings"
	"testing"

	"github.com/weir-store/weir/tests/testkit"
)

func TestConditionsAndRanges(t *testing.T) {
	const (
		whole  = "0123456789"
		tag    = `"v1"`
		past   = "Mon, 01 Jan 2001 00:00:00 GMT"
		future = "Fri, 01 Jan 2100 00:00:00 GMT"
		huge   = "99999999999999999999999"
	)
	cases := []struct {
		status             int
		contentRange, body string
		headers            []string
	}{
		{200, "", whole, []string{"If-Match", "*"}},
		{200, "", whole, []string{"If-Match", `"a", , ` + tag}},
		{200, "", whole, []string{"If-Match", `"a"`, "If-Match", tag}},
		{412, "", "", []string{"If-Match", "W/" + tag}},
		{412, "", "", []string{"If-Match", `"v2"`, "If-None-Match", tag}},
		{412, "", "", []string{"If-Match", `"v2"`, "Range", "bytes=99-"}},
		{304, "", "", []string{"If-Match", tag, "If-None-Match", tag}},
		{304, "", "", []string{"If-None-Match", "*"}},
		{304, "", "", []string{"If-None-Match", `"a", , W/` + tag}},
		{304, "", "", []string{"If-None-Match", tag, "Range", "bytes=99-"}},
		{200, "", whole, []string{"If-None-Match", `"v2"`, "If-Modified-Since", future}},
		{200, "", whole, []string{"If-Modified-Since", future}},
		{200, "", whole, []string{"If-Unmodified-Since", past}},
		{206, "bytes 2-3/10", "23", []string{"Range", "bytes=2-3", "If-Range", tag}},
		{200, "", whole, []string{"Range", "bytes=2-3", "If-Range", "W/" + tag}},
		{200, "", whole, []string{"Range", "bytes=2-3", "If-Range", future}},
		{200, "", whole, []string{"Range", "bytes=99-", "If-Range", `"v2"`}},
		{206, "bytes 2-3/10", "23", []string{"Range", "Bytes=2-3"}},
		{206, "bytes 8-9/10", "89", []string{"Range", "bytes=8-" + huge}},
		{206, "bytes 7-9/10", "789", []string{"Range", "bytes=-3"}},
		{206, "bytes 0-9/10", whole, []string{"Range", "bytes=-" + huge}},
		{206, "bytes 0-0/10", "0", []string{"Range", "bytes=10-, -0,, 0-0"}},
		{416, "bytes */10", "", []string{"Range", "bytes=-0"}},
		{416, "bytes */10", "", []string{"Range", "bytes=10-"}},
		{416, "bytes */10", "", []string{"Range", "bytes=" + huge + "-"}},
		{416, "bytes */10", "", []string{"Range", "bytes=3-2"}},
		{416, "bytes */10", "", []string{"Range", "bytes=+1-2"}},
		{200, "", whole, []string{"Range", "items=0-1"}},
		{200, "", whole, []string{"Range", "bytes=0-9,0-9"}},
		{200, "", whole, []string{"Range", "bytes=0-0" + strings.Repeat(",99-", 16)}},
	}
	withFiles(t, func(t *testing.T, s *fileStore) {
		s.do(s.alice, "PUT", s.files+"a", whole).want(201)
		for token, target := range map[string]string{s.alice: s.files + "a", "": s.link(s.alice, `{"key":"a"}`)} {
			for _, c := range cases {
				got := s.do(token, "GET", target, "", c.headers...)
				if got.StatusCode != c.status || got.Header.Get("Content-Range") != c.contentRange || c.status < 400 && got.body != c.body {
					t.Errorf("%q: got %d %q with the range %q", c.headers, got.StatusCode, got.body, got.Header.Get("Content-Range"))
				}
			}
			head := s.do(token, "HEAD", target, "", "Range", "bytes=2-3").want(200, "Content-Length", "10", "Accept-Ranges", "bytes")
			s.do(token, "HEAD", target, "", "If-Match", `"v2"`).want(412)
			unchanged := s.do(token, "GET", target, "", "If-None-Match", tag)
			for _, name := range []string{"ETag", "Cache-Control", "Content-Security-Policy", "Cross-Origin-Resource-Policy"} {
				unchanged.want(304, name, head.Header.Get(name))
			}
		}
		s.do(s.alice, "PUT", s.files+"empty", "").want(201)
		for _, ranges := range []string{"bytes=0-", "bytes=-1", "bytes=0-0"} {
			s.do(s.alice, "GET", s.files+"empty", "", "Range", ranges).want(200, "Content-Length", "0", "Content-Range", "")
		}
	})
}

func TestSeveralRanges(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		s.do(s.alice, "PUT", s.files+"a", "0123456789", "Content-Type", "a/b").want(201)
		got := s.do(s.alice, "GET", s.files+"a", "", "Range", "bytes=-2,20-,0-1").want(206, "Content-Range", "")
		_, parameters, err := mime.ParseMediaType(got.Header.Get("Content-Type"))
		if err != nil {
			t.Fatal(err)
		}
		parts := multipart.NewReader(strings.NewReader(got.body), parameters["boundary"])
		for _, want := range []string{"[a/b bytes 8-9/10 89]", "[a/b bytes 0-1/10 01]"} {
			part, err := parts.NextPart()
			if err != nil {
				t.Fatal(err)
			}
			body, err := io.ReadAll(part)
			if err != nil {
				t.Fatal(err)
			}
			testkit.EqualText(t, []string{part.Header.Get("Content-Type"), part.Header.Get("Content-Range"), string(body)}, want)
		}
	})
}

func TestNamesOfDownloads(t *testing.T) {
	withFiles(t, func(t *testing.T, s *fileStore) {
		for name, parameters := range map[string]string{
			"a-1.txt":       `filename=a-1.txt`,
			"it's {a}; b=c": `filename="it's {a}; b=c"`,
			"Größe {1}.txt": `filename="Gr__e {1}.txt"; filename*=UTF-8''Gr%C3%B6%C3%9Fe%20%7B1%7D.txt`,
			`"a".txt`:       `filename="_a_.txt"; filename*=UTF-8''%22a%22.txt`,
			"100%41":        `filename="100_41"; filename*=UTF-8''100%2541`,
			"=?utf-8?q?a?=": `filename="=_utf-8_q_a_="; filename*=UTF-8''%3D%3Futf-8%3Fq%3Fa%3F%3D`,
		} {
			file := s.files + "folder/" + url.PathEscape(name)
			s.do(s.alice, "PUT", file, "x").want(201)
			got := s.do(s.alice, "GET", file, "").want(200, "Content-Disposition", "attachment; "+parameters)
			if _, parsed, err := mime.ParseMediaType(got.Header.Get("Content-Disposition")); err != nil || parsed["filename"] != name {
				t.Errorf("%q is read as %q: %v", name, parsed["filename"], err)
			}
		}
	})
}

func TestOnlyInlineMediaMayLoadItself(t *testing.T) {
	withFiles(t, func(_ *testing.T, s *fileStore) {
		const (
			strict = "sandbox; default-src 'none'"
			media  = "sandbox allow-same-origin; default-src 'none'; media-src 'self'"
		)
		for contentType, policy := range map[string]string{
			"audio/mpeg": media, "Video/MP4": media, "application/ogg": media, "video/webm;codecs=vp8,opus": media,
			"image/png": strict, "text/html": strict, "audio/x+xml": strict, "video/mp4;a=b,text/html": strict, "video/mp4,text/html": strict,
		} {
			s.do(s.alice, "PUT", s.files+"a", "x", "Content-Type", contentType)
			s.do(s.alice, "GET", s.files+"a?inline=true", "").want(200, "Content-Security-Policy", policy, "Content-Type", contentType)
			s.do(s.alice, "GET", s.files+"a", "").want(200, "Content-Security-Policy", strict)
		}
	})
}
