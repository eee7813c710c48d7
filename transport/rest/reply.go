package rest

import (
	"bytes"
	"encoding/json"
	"net/http"
	"strconv"

	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// reply writes the response for the output of an operation.
func (e *endpoint) reply(w http.ResponseWriter, r *http.Request, reply *op.Reply) error {
	h := w.Header()
	if reply.Version > 0 {
		middleware.ExchangeOf(r.Context()).SetHeader(h, "Etag", wire.FormatTag(reply.Tag()))
		isRead := r.Method == http.MethodGet || r.Method == http.MethodHead
		if isRead && wire.NoneMatch(r.Header["If-None-Match"], reply.Tag()) {
			w.WriteHeader(http.StatusNotModified)
			return nil
		}
	}

	if e.operation.Tus {
		wire.SetOutputHeaders(h, e.operation, reply.Output)
	}

	if e.nothing || e.status == http.StatusNoContent && (e.operation.Tus || string(reply.Output) == "{}") {
		if e.operation.HasFindings {
			wire.SetFindings(h, reply.Output)
		}

		w.WriteHeader(http.StatusNoContent)
		return nil
	}

	status := e.status
	if status == http.StatusNoContent || op.Existed(e.operation, reply.Output) {
		status = http.StatusOK
	}

	if reply.Created {
		status = http.StatusCreated
	}

	body, mediaType := []byte(reply.Output), wire.JSONType
	if reply.Raw != nil {
		body, mediaType = reply.Raw.Body, reply.Raw.ContentType
		if reply.Raw.Next > 0 {
			h.Set(wire.HeaderNext, strconv.FormatUint(reply.Raw.Next, 10))
		}
		if reply.Raw.Lasting {
			e.writeImmutable(w, r, mediaType, body)
			return nil
		}
	}

	if e.status == http.StatusCreated {
		at, err := e.server.location(e.operation.Noun, body)
		if err != nil {
			return err
		}
		if at != "" {
			h.Set("Location", at)
		}
	}

	if e.paged {
		if cursor := nextCursor(body); cursor != "" {
			h.Add("Link", next(r, cursor))
		}
		var err error
		if body, err = compressPage(h, r, body); err != nil {
			return err
		}
	}

	e.server.write(w, r, status, mediaType, body)
	return nil
}

// run runs a call and sets the headers that describe its result, also if it failed.
func (s *server) run(w http.ResponseWriter, r *http.Request, call *op.Call) (*op.Reply, error) {
	if f := s.incarnation(w, r); f != nil {
		return nil, f
	}

	restore, err := s.restoreID(r.Context(), call)
	if err != nil {
		return nil, err
	}

	if f := s.dropRestoredTags(call, restore); f != nil {
		return nil, f
	}

	reply, err := runMatching(r.Context(), s.Runner, call)
	x := middleware.ExchangeOf(r.Context())
	x.Principal, x.Waited = call.Principal, call.Waited
	setLimitHeaders(w.Header(), call.Budgets)
	setImpersonation(w, call, err)
	if reply != nil {
		reply.Restore = restore
		setReplyHeaders(x, w.Header(), reply)
	}
	return reply, err
}

// setReplyHeaders sets the headers that describe a reply.
func setReplyHeaders(x *middleware.Exchange, h http.Header, reply *op.Reply) {
	if reply.Revision > 0 {
		x.SetHeader(h, wire.HeaderRevision, strconv.FormatUint(reply.Revision, 10))
	}
	if reply.Replayed {
		h.Set(wire.HeaderReplayed, "true")
	}
	if reply.Stale {
		h.Set(wire.HeaderConsistency, wire.Stale)
	}
	if len(reply.Exceeded) > 0 {
		h.Set(wire.HeaderQuotaWarning, wire.Excess(reply.Exceeded))
	}
}

func (s *server) write(w http.ResponseWriter, r *http.Request, status int, mediaType string, body []byte) {
	x, h := middleware.ExchangeOf(r.Context()), w.Header()
	x.SetHeader(h, "Content-Type", mediaType)
	x.SetHeader(h, "Content-Length", strconv.Itoa(len(body)))
	w.WriteHeader(status)
	if _, err := w.Write(body); err != nil {
		s.logUnwritten(r, err)
	}
}

// nextCursor returns the cursor at the end of an op.Page, or "". It searches backwards for the
// name: the items come before the cursor, and quotes within strings are escaped, so the last
// match is the page's own member.
func nextCursor(output []byte) string {
	i := bytes.LastIndex(output, []byte(`"next_cursor":`))
	if i < 0 {
		return ""
	}
	var tail struct {
		NextCursor string `json:"next_cursor"`
	}
	if err := json.Unmarshal(append([]byte{'{'}, output[i:]...), &tail); err != nil {
		return ""
	}
	return tail.NextCursor
}

// next returns the link to the next page (RFC 8288).
func next(r *http.Request, cursor string) string {
	query := r.URL.Query()
	query.Set("cursor", cursor)
	query.Del("offset") // the cursor continues after the skipped items
	return "<" + r.URL.EscapedPath() + "?" + query.Encode() + `>; rel="next"`
}
