package middleware

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/internal/memory"
	"github.com/weir-store/weir/transport/wire"
)

// Limits for request bodies.
const (
	// MaxBody is the maximum size of a body in bytes.
	MaxBody = 1 << 20
	// BodyTime is the default time limit for reading a body. Within it, the body must arrive
	// at a minimum rate after an initial grace period.
	BodyTime  = 15 * time.Second
	bodyGrace = 10 * time.Second
	bodyPace  = 4 << 10 // bytes a second
)

// ReadBody reads a JSON body; the result is nil if there is none. It rejects other media
// types, bodies that are too large or too slow, and bodies that are incomplete at the time
// limit.
func ReadBody(w http.ResponseWriter, r *http.Request, limit time.Duration) ([]byte, *fault.Fault) {
	return readJSON(w, r, limit, MaxBody, wire.JSONType)
}

// ReadTemplates is ReadBody for inputs with templates. It reads twice as much, so that a template of the size MaxBody is
// rejected with its field and position.
func ReadTemplates(w http.ResponseWriter, r *http.Request, limit time.Duration) ([]byte, *fault.Fault) {
	return readJSON(w, r, limit, 2*MaxBody, wire.JSONType)
}

// ReadPatch is ReadBody for a merge patch, which may also be sent as ordinary JSON.
func ReadPatch(w http.ResponseWriter, r *http.Request, limit time.Duration) ([]byte, *fault.Fault) {
	return readJSON(w, r, limit, MaxBody, wire.PatchType, wire.JSONType)
}

// ReadMessage reads the body of a webhook: a form, JSON, or JSON of a more specific type such as application/cloudevents+json.
func ReadMessage(w http.ResponseWriter, r *http.Request, limit time.Duration) ([]byte, *fault.Fault) {
	name, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")) // readJSON refuses an invalid one
	if !strings.HasSuffix(name, "+json") || !isJSON(r.Header.Get("Content-Type"), []string{name}) {
		name = wire.FormType // the fault must not repeat the header
	}
	return readJSON(w, r, limit, MaxBody, wire.JSONType, name)
}

func readJSON(w http.ResponseWriter, r *http.Request, limit time.Duration, size int64, types ...string) ([]byte, *fault.Fault) {
	if r.ContentLength == 0 || r.Body == nil || r.Body == http.NoBody {
		return nil, nil
	}
	if !isJSON(r.Header.Get("Content-Type"), types) {
		return nil, fault.New(fault.UnsupportedMediaType, "the body must be %s", strings.Join(types, " or "))
	}
	if coding := r.Header.Get("Content-Encoding"); coding != "" && coding != "identity" {
		return nil, fault.New(fault.UnsupportedMediaType, "the body must be sent without a Content-Encoding")
	}
	return read(w, r, limit, size)
}

// ReadText reads a body of text in UTF-8, whatever its media type.
func ReadText(w http.ResponseWriter, r *http.Request, limit time.Duration) ([]byte, *fault.Fault) {
	b, f := read(w, r, limit, MaxBody)
	if f == nil && !utf8.Valid(b) {
		return nil, fault.New(fault.MalformedRequest, "the body must be text in UTF-8")
	}
	return b, f
}

// IsForm reports whether the body of a request is an HTML form.
func IsForm(r *http.Request) bool {
	name, _, err := mime.ParseMediaType(r.Header.Get("Content-Type"))
	return err == nil && name == wire.FormType
}

// ReadForm converts an HTML form to a JSON object with its fields as strings. It rejects
// repeated fields.
func ReadForm(w http.ResponseWriter, r *http.Request, limit time.Duration) ([]byte, *fault.Fault) {
	b, f := read(w, r, limit, MaxBody)
	if f != nil {
		return nil, f
	}
	form, err := url.ParseQuery(string(b))
	if err != nil {
		return nil, fault.New(fault.MalformedRequest, "the form is malformed")
	}
	fields := make(map[string]string, len(form))
	for name, values := range form {
		if len(values) > 1 || !utf8.ValidString(values[0]) {
			return nil, fault.New(fault.MalformedRequest, "a field of the form is repeated or not UTF-8")
		}
		fields[name] = values[0]
	}
	encoded, err := json.Marshal(fields)
	if err != nil {
		return nil, fault.InternalOf(err)
	}
	return encoded, nil
}

// read reads a body after its media type was checked.
func read(w http.ResponseWriter, r *http.Request, limit time.Duration, size int64) ([]byte, *fault.Fault) {
	if r.ContentLength > size { // before a client that waits for 100 Continue sends it
		return nil, bodyFault(w, &http.MaxBytesError{Limit: MaxBody})
	}
	p := &pacedBody{
		source: http.MaxBytesReader(w, r.Body, size), start: time.Now(), limit: limit,
		deadline: http.NewResponseController(w).SetReadDeadline,
	}

	body, err := receive(r, p, size)
	if f, ok := fault.Of(err); ok {
		return nil, f
	}

	if err != nil {
		return nil, bodyFault(w, err)
	}

	return body, nil
}

// copiesOfBody is the number of copies that a call makes of its body besides the parsed value, such as the log entry.
const copiesOfBody = 3

// receive reads a body of at most size bytes. It waits for room in the memory of the node: before the body for its
// bytes, and after it for the rest of the call.
func receive(r *http.Request, p *pacedBody, size int64) ([]byte, error) {
	ctx := r.Context()
	lease := &ExchangeOf(ctx).Lease

	var b bytes.Buffer
	if r.ContentLength >= 0 {
		size = r.ContentLength
	} else if _, err := io.CopyN(&b, p, memory.Uncounted); errors.Is(err, io.EOF) {
		size = int64(b.Len())
	} else if err != nil {
		return nil, err
	}

	waitingSince := time.Now()
	if err := lease.TakeBody(ctx, size); err != nil {
		return nil, err
	}

	p.start = p.start.Add(time.Since(waitingSince))
	if r.ContentLength >= 0 || b.Len() == memory.Uncounted {
		b.Grow(int(size) - b.Len() + bytes.MinRead)
		if _, err := b.ReadFrom(p); err != nil {
			return nil, err
		}
	}

	return b.Bytes(), lease.Take(ctx, int64(copiesOfBody*b.Len()+canon.ParsedSize(b.Bytes())))
}

// isJSON reports whether a content type is one of the given JSON types, in UTF-8.
func isJSON(contentType string, types []string) bool {
	if contentType == wire.JSONType {
		return true
	}
	name, parameters, err := mime.ParseMediaType(contentType)
	if err != nil || !slices.Contains(types, name) {
		return false
	}
	charset, given := parameters["charset"]
	return !given || strings.EqualFold(charset, "utf-8")
}

// bodyFault returns the fault for a body that could not be read. It closes the connection,
// since unread bytes may follow.
func bodyFault(w http.ResponseWriter, err error) *fault.Fault {
	w.Header().Set("Connection", "close")
	var size *http.MaxBytesError
	switch {
	case errors.As(err, &size):
		return fault.New(fault.PayloadTooLarge, "the body can have at most %d bytes", MaxBody)
	case errors.Is(err, os.ErrDeadlineExceeded):
		return fault.New(fault.RequestTimeout, "the body was not received in time")
	}
	return fault.New(fault.MalformedRequest, "the body is incomplete").Wrap(err)
}

// pacedBody is a body that must arrive at a minimum rate. Each read has a deadline at the time
// when the bytes received so far are too few. net/http removes the deadline from the
// connection after the body.
type pacedBody struct {
	source   io.Reader
	start    time.Time
	limit    time.Duration
	got      int64
	deadline func(time.Time) error
}

func (p *pacedBody) Read(b []byte) (int, error) {
	allowed := min(p.limit, max(bodyGrace, time.Duration(p.got)*time.Second/bodyPace))
	// Only connections in tests do not support deadlines.
	if err := p.deadline(p.start.Add(allowed)); err != nil && !errors.Is(err, http.ErrNotSupported) {
		return 0, err
	}
	n, err := p.source.Read(b)
	p.got += int64(n)
	return n, err
}
