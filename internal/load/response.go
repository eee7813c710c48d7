package load

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"time"
)

// Limits for a response. The buffer of the reader limits the length of a line.
const (
	maxBody    = 64 << 20 // bytes
	maxLines   = 256      // of a head, or of a trailer
	maxInterim = 8        // 1xx responses before the final one
)

var (
	errMalformed = errors.New("the response is not HTTP/1.1")
	errTooLong   = errors.New("the response is too long")
)

// Response is a response.
type Response struct {
	// Status is the HTTP status.
	Status int
	// Body is valid until the next call on the connection.
	Body []byte
	// RetryAfter is the value of the header Retry-After; 0 unless that is a number of seconds.
	RetryAfter time.Duration
}

// readResponse reads a response and stores its body in the memory of body. last is true if the
// server closes the connection. It supports only what servers send in response to plain
// requests; net/http would cost several times as much as the load generator.
func readResponse(in *bufio.Reader, body []byte) (a Response, last bool, err error) {
	var h head
	for range maxInterim {
		if h, err = readHead(in); err != nil {
			return Response{Body: body}, true, err
		}
		if h.status >= 200 {
			break
		}
	}
	switch {
	case h.status < 200:
		err = errMalformed
	case h.status == 204 || h.status == 304:
		body = body[:0]
	case h.chunked:
		body, err = readChunks(in, body[:0])
	case h.length >= 0:
		body, err = readFull(in, body[:0], h.length)
	default:
		h.close = true
		if body, err = readRest(in, body[:0]); len(body) > maxBody {
			err = errTooLong
		}
	}
	return Response{h.status, body, h.retryAfter}, h.close, err
}

// head contains the relevant parts of the status line and header.
type head struct {
	status int
	// length is the length of the body in bytes; -1 if unknown.
	length         int
	chunked, close bool
	retryAfter     time.Duration
}

func readHead(in *bufio.Reader) (head, error) {
	h := head{length: -1}
	line, err := readLine(in)
	if err != nil {
		return h, err
	}
	const version = "HTTP/1."
	if len(line) < len("HTTP/1.1 200") || string(line[:len(version)]) != version || line[8] != ' ' || (len(line) > 12 && line[12] != ' ') {
		return h, errMalformed
	}
	status, ok := decimal(line[9:12])
	if !ok || status < 100 || status == 101 {
		return h, errMalformed
	}
	old := line[7] != '1'
	h.status, h.close = status, old
	for range maxLines {
		line, err := readLine(in)
		if err != nil {
			return h, ended(err)
		}
		if len(line) == 0 {
			if h.chunked && old {
				return h, errMalformed // chunked encoding requires HTTP/1.1
			}
			return h, nil
		}
		name, value, found := bytes.Cut(line, []byte{':'})
		if !found || len(name) == 0 || bytes.ContainsAny(name, " \t") {
			return h, errMalformed
		}
		if err := h.field(name, bytes.Trim(value, " \t")); err != nil {
			return h, err
		}
	}
	return h, errTooLong
}

func (h *head) field(name, value []byte) error {
	switch {
	case is(name, "content-length"):
		n, ok := decimal(value)
		if !ok || (h.length >= 0 && h.length != n) {
			return errMalformed
		}
		if n > maxBody {
			return errTooLong
		}
		h.length = n
	case is(name, "transfer-encoding"):
		if h.chunked || !is(value, "chunked") {
			return errMalformed
		}
		h.chunked = true
	case is(name, "connection"):
		h.close = h.close || is(value, "close")
	case is(name, "retry-after"):
		if seconds, ok := decimal(value); ok {
			h.retryAfter = time.Duration(seconds) * time.Second
		}
	}
	return nil
}

// is compares without regard to case; lower must be in lower case.
func is(text []byte, lower string) bool {
	return len(text) == len(lower) && bytes.EqualFold(text, []byte(lower))
}

// readLine returns a line without its end. It is valid until the next read.
func readLine(in *bufio.Reader) ([]byte, error) {
	line, err := in.ReadSlice('\n')
	switch {
	case errors.Is(err, bufio.ErrBufferFull):
		return nil, errTooLong
	case errors.Is(err, io.EOF) && len(line) > 0:
		return nil, io.ErrUnexpectedEOF
	case err != nil:
		return nil, err
	}
	return bytes.TrimSuffix(line[:len(line)-1], []byte{'\r'}), nil
}

// decimal parses a number that consists only of digits.
func decimal(digits []byte) (n int, ok bool) {
	if len(digits) == 0 || len(digits) > 10 {
		return 0, false
	}
	for _, d := range digits {
		if d < '0' || d > '9' {
			return 0, false
		}
		n = n*10 + int(d-'0')
	}
	return n, true
}

// readFull appends n bytes.
func readFull(in *bufio.Reader, body []byte, n int) ([]byte, error) {
	at := len(body)
	body = slices.Grow(body, n)[:at+n]
	got, err := io.ReadFull(in, body[at:])
	if errors.Is(err, io.EOF) && n > 0 {
		err = io.ErrUnexpectedEOF
	}
	return body[:at+got], err
}

func readChunks(in *bufio.Reader, body []byte) ([]byte, error) {
	for {
		line, err := readLine(in)
		if err != nil {
			return body, ended(err)
		}
		n, ok := hexadecimal(line)
		switch {
		case !ok:
			return body, errMalformed
		case n == 0:
			return body, readTrailer(in)
		case len(body)+n > maxBody:
			return body, errTooLong
		}
		if body, err = readFull(in, body, n); err != nil {
			return body, err
		}
		if line, err = readLine(in); err != nil {
			return body, ended(err)
		}
		if len(line) > 0 {
			return body, errMalformed
		}
	}
}

// ended returns the error for a premature end.
func ended(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return err
}

func readTrailer(in *bufio.Reader) error {
	for range maxLines {
		if line, err := readLine(in); err != nil || len(line) == 0 {
			return ended(err)
		}
	}
	return errTooLong
}

// hexadecimal parses the size of a chunk, which extensions may follow.
func hexadecimal(line []byte) (n int, ok bool) {
	size, _, _ := bytes.Cut(line, []byte{';'})
	size = bytes.TrimRight(size, " \t")
	if len(size) == 0 || len(size) > 8 {
		return 0, false
	}
	for _, d := range size {
		switch {
		case d >= '0' && d <= '9':
			d -= '0'
		case d|0x20 >= 'a' && d|0x20 <= 'f':
			d = d | 0x20 - 'a' + 10
		default:
			return 0, false
		}
		n = n<<4 + int(d)
	}
	return n, true
}

// readRest appends everything until the connection is closed, for responses without a length.
// It reads at most one byte more than allowed.
func readRest(in *bufio.Reader, body []byte) ([]byte, error) {
	for len(body) <= maxBody {
		body = slices.Grow(body, 512)
		n, err := in.Read(body[len(body):min(cap(body), maxBody+1)])
		body = body[:len(body)+n]
		if errors.Is(err, io.EOF) {
			return body, nil
		}
		if err != nil {
			return body, err
		}
	}
	return body, nil
}
