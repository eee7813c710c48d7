package middleware

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"sync"
	"time"

	"github.com/weir-store/weir/transport/wire"
)

// Static is a response that never changes and contains no secrets, so any cache may store it.
type Static struct {
	contentType, cacheControl, tag string
	plain                          []byte
	compressed                     func() ([]byte, error)
}

// NewStatic returns a response. Its body is compressed once, when the first client asks for that.
func NewStatic(contentType, cacheControl string, body []byte) *Static {
	sum := sha256.Sum256(body)
	return &Static{contentType, cacheControl, hex.EncodeToString(sum[:16]), body, sync.OnceValues(func() ([]byte, error) {
		var b bytes.Buffer
		w := gzip.NewWriter(&b)
		if _, err := w.Write(body); err != nil {
			return nil, err
		}
		err := w.Close()
		return b.Bytes(), err
	})}
}

// Serve sends the response, compressed if the client accepts gzip, or status 304.
func (s *Static) Serve(w http.ResponseWriter, r *http.Request) error {
	h, body, tag := w.Header(), s.plain, s.tag
	if wire.AcceptsGzip(r.Header["Accept-Encoding"]) {
		var err error
		if body, err = s.compressed(); err != nil {
			return err
		}
		tag += "-gzip"
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("ETag", `"`+tag+`"`)
	h.Set("Content-Type", s.contentType)
	h.Set("Cache-Control", s.cacheControl)
	h.Add("Vary", "Accept-Encoding")
	h.Add("Vary", HeaderPrefix)
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
	return nil
}
