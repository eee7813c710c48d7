package rest

import (
	"net/http"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/transport/wire"
)

// setImpersonation names the impersonation of a call in the response. If it has ended, the
// browser's cookie is deleted, so that further calls are made as the user.
func setImpersonation(w http.ResponseWriter, call *op.Call, err error) {
	if call.Under != nil {
		w.Header().Set(wire.HeaderImpersonation, wire.FormatImpersonation(call.Under))
	}
	if fault.Is(err, fault.ImpersonationEnded) {
		setImpersonationCookie(w, "", time.Time{})
	}
}

// setImpersonationCookie stores the impersonation for further calls of the browser, or deletes
// it if id is empty. The cookie is not a credential: it has no effect without the caller's
// own.
func setImpersonationCookie(w http.ResponseWriter, id string, until time.Time) {
	c := http.Cookie{
		Name: wire.CookieImpersonation, Value: id, Path: "/", Expires: until, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	}
	if id == "" {
		c.MaxAge = -1
	}
	http.SetCookie(w, &c)
}

// updateImpersonation sets or deletes the cookie if the call began or ended an impersonation.
func (e *endpoint) updateImpersonation(w http.ResponseWriter, r *http.Request, call *op.Call, reply *op.Reply) error {
	if _, begins := e.operation.Result.(op.Impersonation); begins {
		var begun op.Impersonation
		if err := op.Unmarshal(reply.Output, &begun); err != nil {
			return err
		}
		w.Header().Set(wire.HeaderImpersonation, wire.FormatImpersonation(&begun))
		setImpersonationCookie(w, string(begun.ID), time.UnixMicro(int64(begun.ExpiresAt)).UTC())
		return nil
	}
	ended := e.operation.Noun == "impersonation" && e.operation.Kind == op.KindCommand && call.Impersonation != ""
	if id := r.PathValue("id"); ended && (id == "" || id == string(call.Impersonation)) {
		setImpersonationCookie(w, "", time.Time{})
	}
	return nil
}
