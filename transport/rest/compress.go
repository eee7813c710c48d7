package rest

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"sync"

	"github.com/weir-store/weir/transport/wire"
)

// A page is compressed if its size is within these limits. The upper one bounds the work of a call.
const (
	minCompressed = 1 << 10
	maxCompressed = 1 << 20
)

var compressors = sync.Pool{New: func() any {
	w, _ := gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	return w
}}

// headerCompress asks for compressed pages. CORS does not allow it, since another site that could cause such requests might learn content
// from their sizes (BREACH). Accept-Encoding is not enough, because browsers send it for every site.
const headerCompress = "Weir-Compress"

// compressPage returns the body for a page of a list, and sets its headers.
func compressPage(h http.Header, r *http.Request, page []byte) ([]byte, error) {
	if r.Header.Get(headerCompress) != "true" || !wire.AcceptsGzip(r.Header["Accept-Encoding"]) {
		return page, nil
	}
	if len(page) < minCompressed || len(page) > maxCompressed {
		return page, nil
	}
	var body bytes.Buffer
	w := compressors.Get().(*gzip.Writer)
	defer compressors.Put(w)
	w.Reset(&body)
	if _, err := w.Write(page); err != nil {
		return nil, err
	}
	if err := w.Close(); err != nil {
		return nil, err
	}
	h.Set("Content-Encoding", "gzip")
	h.Add("Vary", "Accept-Encoding")
	return body.Bytes(), nil
}
