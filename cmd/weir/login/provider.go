package login

import (
	"context"
	"net"
	"net/http"
	"os/exec"
	"runtime"
	"time"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/auth/oidc"
	"github.com/weir-store/weir/core/urn"
)

const (
	callbackAddress = "127.0.0.1:8429"
	callbackPath    = "/callback"
	// callback is the address to which an identity provider returns the browser.
	callback = "http://" + callbackAddress + callbackPath
)

// atProvider logs in through an identity provider, in a browser on this machine.
func (l *login) atProvider(ctx context.Context, e *remote.Endpoint) error {
	runner, err := l.anonymous(e)
	if err != nil {
		return err
	}
	listener, err := net.Listen("tcp", callbackAddress)
	if err != nil {
		return &failure.UsageError{Key: "--provider", Problem: "needs the address " + callbackAddress + ": " + err.Error(), Fix: "stop the program that uses it"}
	}
	started, err := oidc.Start.Call(ctx, l.target.Patient(runner), oidc.StartInput{Provider: urn.ID(l.provider), Redirect: callback})
	if err != nil {
		_ = listener.Close() // the error of the call matters
		return &failure.CallError{Err: err}
	}
	l.PrintErrf("Log in with your browser:\n\n  %s\n\n", started.URL)
	open(started.URL)
	back, err := waitForBrowser(ctx, listener, &started)
	if err != nil {
		return err
	}
	back.Provider, back.Secret = urn.ID(l.provider), started.Secret
	finished, err := oidc.Finish.Call(ctx, l.target.Patient(runner), oidc.FinishInput{Back: back, Device: device()})
	if err != nil {
		return &failure.CallError{Err: err}
	}
	return l.complete(ctx, runner, finished, e)
}

// open opens a page in the default browser, if there is one. The user can open it, too.
func open(page string) {
	program := "xdg-open"
	if runtime.GOOS == "darwin" {
		program = "open"
	}
	if c := exec.Command(program, page); c.Start() == nil {
		go func() { _ = c.Wait() }() // the browser may stay open
	}
}

// waitForBrowser returns the parameters with which the provider sends the browser back.
func waitForBrowser(ctx context.Context, listener net.Listener, started *oidc.Started) (oidc.Back, error) {
	type result struct {
		back oidc.Back
		err  error
	}
	results := make(chan result, 1)
	handler := http.NewServeMux()
	handler.HandleFunc(callbackPath, func(w http.ResponseWriter, q *http.Request) {
		r := result{back: oidc.Back{State: q.FormValue("state"), Code: q.FormValue("code")}}
		if r.back.State != started.State { // not the login of this command
			http.NotFound(w, q)
			return
		}
		text := "You are logged in. You can close this window.\n"
		if r.back.Code == "" {
			text = "The login failed. The terminal shows the reason.\n"
			r.err = &failure.UsageError{Key: "--provider", Problem: "rejected the login: " + q.FormValue("error") + " " + q.FormValue("error_description"), Fix: "try again"}
		}
		w.Header().Set("Content-Type", "text/plain; charset=utf-8")
		_, _ = w.Write([]byte(text)) // the browser may be gone
		select {
		case results <- r:
		default: // the page was loaded again
		}
	})
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 10 * time.Second}
	go func() { _ = server.Serve(listener) }() // it ends with the login
	defer func() {
		ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = server.Shutdown(ending) // the response may still be on its way
	}()
	ctx, cancel := context.WithTimeout(ctx, time.Duration(started.Expires)*time.Second)
	defer cancel()
	select {
	case r := <-results:
		return r.back, r.err
	case <-ctx.Done():
		return oidc.Back{}, &failure.UsageError{Key: "--provider", Problem: "the browser did not return in time", Fix: "run the command again"}
	}
}
