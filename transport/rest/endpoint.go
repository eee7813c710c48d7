package rest

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/download"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// endpoint is one route of one operation.
type endpoint struct {
	server    *server
	route     *wire.Route
	operation *op.Operation
	status    int
	nothing   bool
	paged     bool
	// counted lists accept the parameter count, unless the operation has a parameter of that
	// name.
	counted bool
	// issuesSession is true if the response may contain session tokens.
	issuesSession bool
	// located is true if the output has a URL of this cluster.
	located bool
}

func newEndpoint(s *server, route *wire.Route) *endpoint {
	o := route.Operation
	e := &endpoint{server: s, route: route, operation: o, status: o.Status, paged: o.Paged}
	_, own := o.Input.Field(wire.ParamCount)
	e.counted = e.paged && !own
	e.issuesSession = wire.IssuesSession(o)
	_, e.located = o.Result.(op.Located)
	_, e.nothing = o.Result.(op.Nothing)
	e.nothing = e.nothing || route.Silent
	switch {
	case e.nothing:
		e.status = http.StatusNoContent
	case e.status == 0:
		e.status = http.StatusOK
	}
	return e
}

func (e *endpoint) answer(w http.ResponseWriter, r *http.Request) error {
	setDeprecationHeaders(w.Header(), e.operation.Deprecated)
	oneClick := e.operation.OneClick && isOneClick(r)
	// The media type of a raw response may depend on the input, so Accept is not checked.
	if !e.operation.IsRaw && !oneClick && !wire.Accepts(r.Header["Accept"], wire.JSONType) {
		return fault.New(fault.NotAcceptable, "the response is %s; accept this media type", wire.JSONType)
	}
	call := &op.Call{Op: e.operation.Name, Operation: e.operation, Address: e.server.client(r), Agent: r.UserAgent()}
	middleware.ExchangeOf(r.Context()).Lease.Attach(call)
	if wire.IsTusPath(e.route.Path) {
		if f := checkTusVersion(w, r); f != nil {
			return f
		}
		call.UploadMetadata = strings.Join(r.Header[wire.HeaderUploadMetadata], ",")
	}
	if e.located {
		call.BaseURL = baseURL(e.server.APIURL, r)
	}
	if e.operation.Signed {
		return e.answerSigned(w, r, call)
	}
	if e.operation.OAuth {
		return e.answerOAuth(w, r, call)
	}
	if oneClick {
		return e.answerOneClick(w, r, call)
	}
	err := e.answerCall(w, r, call)
	if f, ok := fault.Of(err); ok && e.operation.Feed != nil && isEventSource(r) && isTemporary(f) {
		e.postpone(w, r, f)
		return nil
	}
	return err
}

// answerCall completes a call from its request, and runs it.
func (e *endpoint) answerCall(w http.ResponseWriter, r *http.Request, call *op.Call) error {
	query, malformed := parameters(r)
	if (e.operation.Download || e.operation.Intake != nil) && query.Has(wire.ParamLink) {
		call.Link = cmp.Or(query.Get(wire.ParamLink), "empty")
		query.Del(wire.ParamLink)
	}
	if f := cmp.Or(e.headers(r, call), malformed); f != nil {
		return e.refuse(w, r, call, f)
	}
	if f := e.readParameters(query, call); f != nil {
		return e.refuse(w, r, call, f)
	}
	if e.operation.Feed != nil {
		query = withLastEventID(r, query)
	}
	inCookies, f := e.wantsCookies(r, query)
	if f != nil {
		return e.refuse(w, r, call, f)
	}
	call.Free = r.Method == http.MethodHead && !call.Count && e.operation.Feed == nil
	body, f := e.readBody(w, r)
	if f != nil {
		return e.refuse(w, r, call, f)
	}
	var input *wire.Input
	f = e.server.parsers.Run(r.Context(), body, func() (f *fault.Fault) {
		input, f = e.route.Decode(wire.Parts{Path: r.PathValue, Query: query, Header: r.Header, Body: body})
		return f
	})
	if f != nil {
		return e.refuse(w, r, call, f)
	}
	call.Parsed = input.Value
	if e.route.KeepsOrder() {
		call.Written = body
	}
	if inCookies {
		if call.Parsed, f = addStoredTokens(r, e.operation, input.Value); f != nil {
			return f
		}
	}
	run := e.server.run
	if e.operation.Intake != nil {
		run = e.runIntake
	}
	reply, err := run(w, r, call)
	e.forgetSession(w, r, inCookies, err)
	if err == nil && inCookies {
		reply.Output, err = keepTokens(w, reply.Output)
	}
	if err != nil {
		if f, ok := fault.Of(err); ok {
			input.Relocate(f)
			if f.Code == fault.AlreadyExists && len(r.Header["If-None-Match"]) > 0 {
				err = f.Precondition()
			}
		}
		return timeoutFault(r.Context(), err, e.operation.Kind == op.KindCommand)
	}
	if err := e.updateImpersonation(w, r, call, reply); err != nil {
		return err
	}
	if reply.Feed != nil {
		e.feed(w, r, reply.Feed)
		return nil
	}
	if reply.Download != nil {
		return download.Serve(w, r, e.server.Logger, reply, call.Token == "")
	}
	if reply.Stream != nil {
		return e.stream(w, r, reply)
	}
	return e.reply(w, r, reply)
}

// readBody returns the JSON in the body of a request; nil if it has none.
func (e *endpoint) readBody(w http.ResponseWriter, r *http.Request) ([]byte, *fault.Fault) {
	read := middleware.ReadBody
	switch {
	case r.Method == http.MethodGet || r.Method == http.MethodHead || e.operation.Intake != nil:
		return nil, nil
	case e.operation.Form && middleware.IsForm(r):
		read = middleware.ReadForm
	case e.route.Whole != nil:
		read = middleware.ReadPatch
	case e.operation.Templates:
		read = middleware.ReadTemplates
	}
	return read(w, r, e.server.BodyTimeout)
}

// headers reads the credentials and the conditions of a call from its headers.
func (e *endpoint) headers(r *http.Request, call *op.Call) (f *fault.Fault) {
	if f := e.server.identify(r, call); f != nil {
		return f
	}

	if values := r.Header["If-Match"]; len(values) > 0 && !e.operation.Download { // download.Serve compares it
		if !e.operation.Versioned {
			return fault.New(fault.MalformedRequest, "If-Match does not apply to this operation; omit it").
				At(fault.Item{Header: "If-Match", Code: "not-versioned", Detail: "the operation has no version to compare"})
		}
		tags, f := wire.IfMatch(values)
		if f != nil {
			return f
		}
		switch {
		case len(tags) > 0:
			call.Expect(tags...)
		case op.Creates(e.operation): // other operations reject missing targets anyway
			call.IfMatch = wire.Unmatched
			call.Admitted = []uint64{}
		}
	}

	if f := e.readIfNoneMatch(r, call); f != nil {
		return f
	}

	if e.operation.ETagged && (r.Method == http.MethodGet || r.Method == http.MethodHead) {
		if f := wire.CheckNoneMatch(r.Header["If-None-Match"]); f != nil {
			return f
		}
	}

	if e.operation.Kind == op.KindCommand {
		call.IdempotencyKey, f = wire.IdempotencyKey(r.Header[wire.HeaderIdempotencyKey], e.operation.Secret && !e.operation.ShortKeys)
	}

	return f
}

// readIfNoneMatch reads If-None-Match of a command: with *, the call may only create and not
// change.
func (e *endpoint) readIfNoneMatch(r *http.Request, call *op.Call) *fault.Fault {
	values := r.Header["If-None-Match"]
	if len(values) == 0 || e.operation.Kind != op.KindCommand {
		return nil
	}
	why := ""
	switch {
	case len(values) > 1 || values[0] != "*":
		why = "must be * in a command"
	case e.operation.Versioned && call.IfMatch != 0:
		why = "cannot be combined with If-Match"
	case e.operation.Versioned:
		call.IfMatch = op.MustNotExist
	case e.status != http.StatusCreated: // these reject an existing target anyway
		why = "does not apply to this operation; omit it"
	}
	if why == "" {
		return nil
	}
	return fault.New(fault.MalformedRequest, "If-None-Match %s", why).
		At(fault.Item{Header: "If-None-Match", Code: string(fault.MalformedRequest), Detail: why})
}

// identify reads the caller's credentials and trace. They come from headers only, so that URLs
// contain no tokens; a link to a file replaces all of them.
func (s *server) identify(r *http.Request, call *op.Call) (f *fault.Fault) {
	x := middleware.ExchangeOf(r.Context())
	call.RequestID = x.RequestID
	x.Lease.Attach(call)
	if call.Link != "" {
		return nil
	}
	if call.Token, f = wire.Credentials(r.Header); f != nil {
		return f
	}
	if f := readSessionCookie(&s.Origins, r, call); f != nil {
		return f
	}
	if open := call.Operation != nil && call.Operation.Open; call.Token == "" && !open && !isVisitor(r, call) {
		return op.CredentialRequired()
	}
	if call.ActAs, f = wire.ActAs(r.Header[wire.HeaderActAs]); f != nil {
		return f
	}
	if call.Token != "" { // an impersonation has no effect without credentials
		if call.Impersonation, f = wire.Impersonation(r); f != nil {
			return f
		}
	}
	if call.Trace, f = wire.Trace(r.Header); f != nil {
		return f
	}
	call.MinRevision, f = wire.MinRevision(r.Header[wire.HeaderMinRevision])
	return f
}

// parameters parses the query string.
func parameters(r *http.Request) (url.Values, *fault.Fault) {
	if r.URL.RawQuery == "" {
		return nil, nil
	}
	query, err := url.ParseQuery(r.URL.RawQuery)
	if err != nil {
		return nil, fault.New(fault.MalformedRequest, "the query string is malformed")
	}
	return query, nil
}

// readParameters reads the parameters that all reads have and removes them from the query.
func (e *endpoint) readParameters(query url.Values, call *op.Call) *fault.Fault {
	if values := query[wire.ParamCount]; e.counted && len(values) > 0 {
		if len(values) > 1 || values[0] != wire.Exact {
			return badParameter(wire.ParamCount, "must be exact or omitted")
		}
		call.Count = true
		delete(query, wire.ParamCount)
	}
	for _, name := range []string{wire.ParamAt, wire.ParamConsistency} {
		values, given := query[name]
		switch {
		case !given:
			continue
		case e.operation.Kind == op.KindCommand:
			return badParameter(name, "applies to reads only; the past cannot be changed")
		case len(values) > 1:
			return badParameter(name, "must not be repeated")
		case values[0] == "":
			return badParameter(name, "must not be empty")
		}
		delete(query, name)
		if name == wire.ParamAt {
			call.At = values[0]
			continue
		}
		if values[0] != wire.Stale && values[0] != wire.Linearizable {
			return badParameter(name, "must be linearizable or stale")
		}
		call.Stale = values[0] == wire.Stale
	}
	return nil
}

func badParameter(name, why string) *fault.Fault {
	return fault.New(fault.MalformedRequest, "%s %s", name, why).
		At(fault.Item{Parameter: name, Code: string(fault.MalformedRequest), Detail: why})
}

// timeoutFault converts the expired deadline of a request to a fault. The outcome of a command
// is unknown then. A read that was still waiting for a revision reports the timeout, not the
// revision.
func timeoutFault(ctx context.Context, err error, command bool) error {
	if fault.Is(err, fault.IndexNotReached) && !command && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = ctx.Err()
	}
	if _, ok := fault.Of(err); ok || (!errors.Is(err, context.DeadlineExceeded) && !errors.Is(err, context.Canceled)) {
		return err
	}
	if command {
		return fault.New(fault.OutcomeUnknown, "the request timed out; the change may or may not have been applied").Wrap(err)
	}
	return fault.New(fault.HandlerTimeout, "the request timed out").Wrap(err)
}
