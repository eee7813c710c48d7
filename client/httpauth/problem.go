package httpauth

import (
	"errors"
	"net/http"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/transport/wire"
)

// passedOn are the statuses of problems that a visitor can cause and correct.
var passedOn = []int{
	http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden, http.StatusNotFound, http.StatusConflict, http.StatusGone,
	http.StatusPreconditionFailed, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity, http.StatusPreconditionRequired,
	http.StatusTooManyRequests,
}

// WriteError responds to the error of a call that a handler has made. A problem that the visitor has caused is passed on with its
// status. The response is 503 if the store is unavailable, and 500 for other errors, whose cause is only logged.
func (a *Auth) WriteError(w http.ResponseWriter, r *http.Request, err error) {
	f, ok := fault.Of(err)
	switch {
	case !ok:
	case f.Status() >= http.StatusInternalServerError:
		err = unavailable(err)
	case a.user != nil && Principal(r.Context()) != nil && f.Code == fault.APIKeyInvalid:
		err = rejectedHostKey(f)
	case !slices.Contains(passedOn, f.Status()):
		err = errors.New("the store rejects the call: " + f.Error())
	}
	a.refuse(w, r, err)
}

func unauthenticated() *fault.Fault {
	return fault.New(fault.Unauthenticated, "the request has no valid credentials; log in, or send a bearer token")
}

func unavailable(cause error) *fault.Fault {
	return fault.New(fault.DependencyUnavailable, "the store is unavailable; retry later").Wrap(cause)
}

func rejectedHostKey(f *fault.Fault) error {
	return errors.New("the store rejects the host key: " + f.Error())
}

// refusal converts the error of a call that the adapter has made: to a fault if the caller may see it, and otherwise to a plain error.
// asHost reports that the call had the key of the host.
func refusal(err error, asHost bool) error {
	f, ok := fault.Of(err)
	if !ok || f.Status() >= http.StatusInternalServerError {
		return unavailable(err)
	}
	aboutUser := slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Header == wire.HeaderActAs })
	switch status := f.Status(); {
	case aboutUser && f.Code != fault.PermissionDenied:
		return unauthenticated()
	case aboutUser, asHost && status == http.StatusUnauthorized:
		return rejectedHostKey(f)
	case status == http.StatusBadRequest, status == http.StatusUnprocessableEntity:
		return errors.New("the store rejects the check: " + f.Error())
	}
	return f
}

// refuse responds with a fault, or with 500 for another error. It logs the causes that the response omits.
func (a *Auth) refuse(w http.ResponseWriter, r *http.Request, err error) {
	f, ok := fault.Of(err)
	if !ok {
		f = fault.New(fault.Internal, "the application failed to handle the request; its log has the details").Wrap(err)
	}
	if f.Status() >= http.StatusInternalServerError && r.Context().Err() == nil {
		a.logger.ErrorContext(r.Context(), "failed to handle a request with the store", "error", errors.Unwrap(f))
	}
	w.Header().Set("Cache-Control", "no-store") // the response depends on the credential
	_ = wire.WriteProblem(w, f, "")             // it fails only if the caller is gone
}
