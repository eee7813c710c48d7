package load

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"time"
)

func parse(text string) (Response, bool, int, error) {
	in := bufio.NewReaderSize(iotest.OneByteReader(strings.NewReader(text)), 256)
	a, last, err := readResponse(in, nil)
	rest, _ := io.ReadAll(in) // from memory, which cannot fail
	return a, last, len(rest), err
}

func TestAnswers(t *testing.T) {
	for name, c := range map[string]struct {
		text   string
		status int
		body   string
		last   bool
	}{
		"length":           {"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello", 200, "hello", false},
		"empty":            {"HTTP/1.1 200 OK\r\ncontent-length:0\r\n\r\n", 200, "", false},
		"no reason":        {"HTTP/1.1 404\r\nContent-Length: 1\r\n\r\nx", 404, "x", false},
		"bare line feeds":  {"HTTP/1.1 201 Created\nContent-Length: 2\n\nhi", 201, "hi", false},
		"length twice":     {"HTTP/1.1 200 OK\r\nContent-Length: 2\r\nContent-Length: 2\r\n\r\nhi", 200, "hi", false},
		"chunks":           {"HTTP/1.1 200 OK\r\nTransfer-Encoding: Chunked\r\n\r\n5\r\nhello\r\nA;x=y\r\n0123456789\r\n0\r\nTrailer: t\r\n\r\n", 200, "hello0123456789", false},
		"no chunk":         {"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", 200, "", false},
		"no content":       {"HTTP/1.1 204 No Content\r\n\r\n", 204, "", false},
		"not modified":     {"HTTP/1.1 304 Not Modified\r\nContent-Length: 7\r\n\r\n", 304, "", false},
		"interim":          {"HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 200 OK\r\nContent-Length: 2\r\n\r\nhi", 200, "hi", false},
		"close":            {"HTTP/1.1 503 Service Unavailable\r\nConnection: close\r\nContent-Length: 2\r\n\r\nhi", 503, "hi", true},
		"old":              {"HTTP/1.0 200 OK\r\nContent-Length: 2\r\n\r\nhi", 200, "hi", true},
		"until the end":    {"HTTP/1.1 200 OK\r\n\r\n" + strings.Repeat("x", 3000), 200, strings.Repeat("x", 3000), true},
		"redirect":         {"HTTP/1.1 307 Temporary Redirect\r\nLocation: /\r\nContent-Length: 0\r\n\r\n", 307, "", false},
		"space in a value": {"HTTP/1.1 200 OK\r\nContent-Length: \t 2 \r\n\r\nhi", 200, "hi", false},
	} {
		t.Run(name, func(t *testing.T) {
			a, last, rest, err := parse(c.text)
			if err != nil || a.Status != c.status || string(a.Body) != c.body || last != c.last || rest != 0 {
				t.Errorf("status %d, body %q, last %v, %d bytes left, %v", a.Status, a.Body, last, rest, err)
			}
		})
	}
}

func TestRetryAfter(t *testing.T) {
	for value, want := range map[string]time.Duration{"3": 3 * time.Second, "Wed, 21 Oct 2026 07:28:00 GMT": 0} {
		a, _, _, err := parse("HTTP/1.1 429 Too Many Requests\r\nRetry-After: " + value + "\r\nContent-Length: 0\r\n\r\n")
		if err != nil || a.RetryAfter != want {
			t.Errorf("%s: got %v, %v; want %v", value, a.RetryAfter, err, want)
		}
	}
}

func TestAnswersThatAreNone(t *testing.T) {
	const ok = "HTTP/1.1 200 OK\r\n"
	for name, c := range map[string]struct {
		text string
		want error
	}{
		"nothing":              {"", io.EOF},
		"half a line":          {"HTTP/1.1 200", io.ErrUnexpectedEOF},
		"another protocol":     {"SSH-2.0-OpenSSH_9.7\r\n\r\n", errMalformed},
		"another version":      {"HTTP/2.0 200 OK\r\n\r\n", errMalformed},
		"letters":              {"HTTP/1.1 2x0 OK\r\n\r\n", errMalformed},
		"four digits":          {"HTTP/1.1 2000 OK\r\n\r\n", errMalformed},
		"upgrade":              {"HTTP/1.1 101 Switching Protocols\r\n\r\n", errMalformed},
		"interim for ever":     {strings.Repeat("HTTP/1.1 102 Processing\r\n\r\n", 50), errMalformed},
		"no colon":             {ok + "Content-Length 5\r\n\r\nhello", errMalformed},
		"space before colon":   {ok + "Content-Length : 5\r\n\r\nhello", errMalformed},
		"sign":                 {ok + "Content-Length: +5\r\n\r\nhello", errMalformed},
		"two lengths":          {ok + "Content-Length: 5\r\nContent-Length: 6\r\n\r\nhello!", errMalformed},
		"too much":             {ok + "Content-Length: 999999999\r\n\r\n", errTooLong},
		"chunks of old":        {"HTTP/1.0 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\n", errMalformed},
		"head cut":             {ok + "Content-Length: 5\r\n", io.ErrUnexpectedEOF},
		"other coding":         {ok + "Transfer-Encoding: gzip, chunked\r\n\r\n", errMalformed},
		"body cut":             {ok + "Content-Length: 5\r\n\r\nhel", io.ErrUnexpectedEOF},
		"body missing":         {ok + "Content-Length: 5\r\n\r\n", io.ErrUnexpectedEOF},
		"chunk cut":            {ok + "Transfer-Encoding: chunked\r\n\r\n5\r\nhel", io.ErrUnexpectedEOF},
		"chunk without end":    {ok + "Transfer-Encoding: chunked\r\n\r\n5\r\nhelloworld", io.ErrUnexpectedEOF},
		"chunk longer than it": {ok + "Transfer-Encoding: chunked\r\n\r\n2\r\nhello\r\n", errMalformed},
		"no last chunk":        {ok + "Transfer-Encoding: chunked\r\n\r\n2\r\nhi\r\n", io.ErrUnexpectedEOF},
		"size of a chunk":      {ok + "Transfer-Encoding: chunked\r\n\r\n0x2\r\nhi\r\n", errMalformed},
		"chunks too large":     {ok + "Transfer-Encoding: chunked\r\n\r\n7fffffff\r\n", errTooLong},
		"long line":            {ok + "X: " + strings.Repeat("x", 300) + "\r\n\r\n", errTooLong},
		"many lines":           {ok + strings.Repeat("X: y\r\n", 300) + "\r\n", errTooLong},
	} {
		t.Run(name, func(t *testing.T) {
			if a, _, _, err := parse(c.text); !errors.Is(err, c.want) {
				t.Errorf("status %d, body %q, %v; want %v", a.Status, a.Body, err, c.want)
			}
		})
	}
}

// FuzzAnswer compares the response parser with net/http.
func FuzzAnswer(f *testing.F) {
	f.Add([]byte("HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello"))
	f.Add([]byte("HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\nA: b\r\n\r\n"))
	f.Add([]byte("HTTP/1.1 100 Continue\r\n\r\nHTTP/1.1 204 No Content\r\n\r\n"))
	f.Add([]byte("HTTP/1.0 500 Oh\r\n\r\nrest"))
	f.Fuzz(func(t *testing.T, text []byte) {
		a, _, err := readResponse(bufio.NewReaderSize(bytes.NewReader(text), buffer), nil)
		if err != nil {
			return
		}
		in := bufio.NewReader(bytes.NewReader(text))
		for range maxInterim {
			r, err := http.ReadResponse(in, nil)
			if err != nil {
				return // stricter than we are
			}
			body, err := io.ReadAll(r.Body)
			if errors.Join(err, r.Body.Close()) != nil {
				return
			}
			if r.StatusCode < 200 {
				continue
			}
			if a.Status != r.StatusCode || !bytes.Equal(a.Body, body) {
				t.Fatalf("%d %q, net/http says %d %q", a.Status, a.Body, r.StatusCode, body)
			}
			return
		}
	})
}
