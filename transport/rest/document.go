package rest

import (
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/openapi"
	"github.com/weir-store/weir/transport/wire"
)

// documentKey identifies an OpenAPI document: the whole document or a part, with the path
// prefix that a proxy adds.
type documentKey struct{ part, prefix string }

// maxDocuments limits the cache: all parts for a few prefixes.
const maxDocuments = 64

// documentCache caches documents that are ready to send.
type documentCache struct {
	mu    sync.Mutex
	ready map[documentKey]*middleware.Static
}

// get returns the document for a text, with the prefix of its key.
func (c *documentCache) get(key documentKey, text []byte) (*middleware.Static, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if d, ok := c.ready[key]; ok {
		return d, nil
	}
	behind, err := openapi.WithPrefix(text, key.prefix)
	if err != nil {
		return nil, err
	}
	if c.ready == nil || len(c.ready) == maxDocuments {
		c.ready = map[documentKey]*middleware.Static{}
	}
	d := middleware.NewStatic(wire.JSONType, "public, max-age=300", behind)
	c.ready[key] = d
	return d, nil
}

// answer sends a part of the OpenAPI document.
func (c *documentCache) answer(w http.ResponseWriter, r *http.Request, part string, text []byte) error {
	d, err := c.get(documentKey{part, middleware.ExchangeOf(r.Context()).Prefix}, text)
	if err != nil {
		return err
	}
	return d.Serve(w, r)
}

// wholeDocument serves the OpenAPI document.
func (s *server) wholeDocument(w http.ResponseWriter, r *http.Request) error {
	text, err := s.Document()
	if err != nil {
		return err
	}
	return s.documents.answer(w, r, "", text)
}

// documentParts splits the OpenAPI document.
func documentParts(document func() ([]byte, error)) (map[string][]byte, error) {
	text, err := document()
	if err != nil {
		return nil, err
	}
	return openapi.Parts(text)
}

// part serves /v1/openapi/NAME.json, a part of the OpenAPI document.
func (c *documentCache) part(split func() (map[string][]byte, error)) handler {
	return func(w http.ResponseWriter, r *http.Request) error {
		parts, err := split()
		if err != nil {
			return err
		}
		name, named := strings.CutSuffix(r.PathValue("part"), ".json")
		text, ok := parts[name]
		if !ok || !named {
			return fault.New(fault.NotFound, "part not found; the parts are %s", strings.Join(slices.Sorted(maps.Keys(parts)), ", "))
		}
		return c.answer(w, r, name, text)
	}
}
