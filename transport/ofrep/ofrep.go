// Package ofrep serves feature flags by the OpenFeature Remote Evaluation Protocol.
package ofrep

import (
	"crypto/sha256"
	"encoding/binary"
	"net/http"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/tenancy/setting"
	"github.com/weir-store/weir/transport/middleware"
	"github.com/weir-store/weir/transport/wire"
)

// Handler answers both routes of the protocol. Its functions are the steps of the server for every call.
type Handler struct {
	// Route is the route of flag.evaluate.
	Route       *wire.Route
	BodyTimeout time.Duration
	Address     func(r *http.Request) string
	Identify    func(r *http.Request, call *op.Call) *fault.Fault
	Run         func(w http.ResponseWriter, r *http.Request, call *op.Call) (*op.Reply, error)
	Write       func(w http.ResponseWriter, r *http.Request, status int, mediaType string, body []byte)
}

// success is an evaluated flag in a response.
type success struct {
	Key    string `json:"key"`
	Value  bool   `json:"value"`
	Reason string `json:"reason"`
}

// failure is a flag that could not be evaluated, in a response with all flags.
type failure struct {
	Key     string `json:"key"`
	Code    string `json:"errorCode"`
	Details string `json:"errorDetails"`
}

const keyMissing = "this flag is on for a percentage of the users; set targetingKey in the context to the ID of the user"

// evaluation returns the success or the failure for a flag.
func evaluation(flag setting.FlagState) any {
	if flag.Reason == setting.TargetingKeyMissing {
		return failure{flag.Name, setting.TargetingKeyMissing, keyMissing}
	}
	return success{flag.Name, flag.Enabled, flag.Reason}
}

// Answer writes the response, or returns an error for which the server writes a problem document.
func (h *Handler) Answer(w http.ResponseWriter, r *http.Request) error {
	key := r.PathValue("key")
	if len(key) > 128 || !utf8.ValidString(key) { // no flag has this name, and the error must not repeat it
		key = "?"
	}

	flags, err := h.evaluate(w, r, key)
	var out any
	switch {
	case err != nil:
		return h.fail(w, r, key, err)
	case key == "":
		out = map[string]any{"flags": slicesx.Map(flags, evaluation)}
	case flags[0].Reason == setting.Unknown:
		return h.fail(w, r, key, fault.New(fault.NotFound, "neither this scope nor one above it has this flag; check the name, or create the setting flag.NAME"))
	case flags[0].Reason == setting.TargetingKeyMissing:
		return h.fail(w, r, key, fault.New(fault.MalformedRequest, keyMissing).With(wire.OFREPCode, setting.TargetingKeyMissing))
	default:
		out = evaluation(flags[0])
	}

	body, err := op.Marshal(out)
	if err != nil {
		return err
	}

	if key == "" {
		sum := sha256.Sum256(body) // equal on all nodes
		version := binary.BigEndian.Uint64(sum[:])>>2 + 1
		w.Header().Set("Etag", wire.ETag(version))
		if wire.NoneMatch(r.Header["If-None-Match"], op.Tag{Version: version}) {
			w.WriteHeader(http.StatusNotModified)
			return nil
		}
	}

	h.Write(w, r, http.StatusOK, wire.JSONType, body)
	return nil
}

// evaluate returns the flag with a key, or all flags if it is empty.
func (h *Handler) evaluate(w http.ResponseWriter, r *http.Request, key string) ([]setting.FlagState, error) {
	call := &op.Call{Op: wire.OFREPOperation, Operation: h.Route.Operation, Address: h.Address(r), Agent: r.UserAgent()}
	if f := h.Identify(r, call); f != nil {
		return nil, f
	}
	body, f := middleware.ReadBody(w, r, h.BodyTimeout)
	if f != nil {
		return nil, f
	}
	members := map[string]any{"require_targeting_key": true}
	if members["targeting_key"], f = wire.DecodeOFREP(body); f != nil {
		return nil, f
	}
	if key != "" {
		members["names"] = []string{key}
	}
	body, err := op.Marshal(members)
	if err != nil {
		return nil, err
	}
	input, f := h.Route.Decode(wire.Parts{Path: r.PathValue, Body: body})
	if f != nil {
		return nil, f
	}
	call.Parsed = input.Value
	reply, err := h.Run(w, r, call)
	if err != nil {
		if f, ok := fault.Of(err); ok {
			input.Relocate(f)
		}
		return nil, err
	}
	var states setting.FlagStates
	err = op.Unmarshal(reply.Output, &states)
	return states.Items, err
}

// fail adds the members of OFREP to a problem. For the statuses 400 and 404, the protocol requires the media type of JSON.
func (h *Handler) fail(w http.ResponseWriter, r *http.Request, key string, err error) error {
	f, ok := fault.Of(err)
	if !ok {
		return err
	}
	if f.Status() == http.StatusUnprocessableEntity {
		f.Code = fault.MalformedRequest
	}
	switch {
	case key != "" && f.Status() == http.StatusNotFound:
		f = f.With(wire.OFREPCode, "FLAG_NOT_FOUND")
	case !slices.ContainsFunc(f.Members, func(m fault.Member) bool { return m.Name == wire.OFREPCode }):
		f = f.With(wire.OFREPCode, "GENERAL")
	}
	f = f.With("errorDetails", f.Detail)
	if key != "" {
		f = f.With("key", key)
	}
	if f.Status() != http.StatusBadRequest && f.Status() != http.StatusNotFound {
		return f
	}
	body, err := wire.Problem(f, middleware.ExchangeOf(r.Context()).RequestID)
	if err == nil {
		h.Write(w, r, f.Status(), wire.JSONType, body)
	}
	return err
}
