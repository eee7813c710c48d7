// Package failure prints errors to the user and determines the exit status.
package failure

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/fault"
)

// UsageError is an invalid flag, environment variable or line of a configuration file, found before
// the command changed anything.
type UsageError struct {
	// Key names the flag, variable or line.
	Key string
	// Problem describes the mistake, Fix the correction.
	Problem, Fix string
}

func (u *UsageError) Error() string {
	text := u.Problem
	if u.Key != "" {
		text = u.Key + ": " + text
	}
	if u.Fix != "" {
		text += "; " + u.Fix
	}
	return text
}

// CallError is the error of a call to a store.
type CallError struct {
	// RequestID identifies the call in the logs of the nodes.
	RequestID string
	// IdempotencyKey makes it safe to retry a command; empty for a query.
	IdempotencyKey string
	// RetryFlags are further flags that a retry needs to send the same input.
	RetryFlags []string
	// Flags maps fields of the input to flags.
	Flags map[string]string
	// Line returns the file and line of a value, if the input comes from a file. It may be nil.
	Line func(pointer string) string
	// Next replaces the advice of the code, if it is set.
	Next string
	// Hint is further advice, if any.
	Hint string
	Err  error
}

func (c *CallError) Error() string { return c.Err.Error() }

// Unwrap returns the cause.
func (c *CallError) Unwrap() error { return c.Err }

// ExitError determines the exit status.
type ExitError struct {
	Status int
	// Err is nil if there is nothing to print, as for the status of a child process.
	Err error
}

func (e *ExitError) Error() string {
	if e.Err == nil {
		return fmt.Sprintf("exit status %d", e.Status)
	}
	return e.Err.Error()
}

// Unwrap returns the cause.
func (e *ExitError) Unwrap() error { return e.Err }

// Status returns the exit status for an error; 0 for nil.
func Status(err error) int {
	var usage *UsageError
	var exit *ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &exit):
		return exit.Status
	case errors.As(err, &usage):
		return fault.ExitUsage
	}
	if f, ok := faultOf(err); ok {
		info, _ := fault.Lookup(f.Code)
		return info.Exit
	}
	return fault.ExitFailure
}

// faultOf returns the fault in an error. A call that timed out is a fault, too: the outcome of a
// command is unknown then.
func faultOf(err error) (*fault.Fault, bool) {
	if f, ok := fault.Of(err); ok {
		return f, true
	}
	var call *CallError
	if !errors.As(err, &call) || !errors.Is(err, context.DeadlineExceeded) {
		return nil, false
	}
	if call.IdempotencyKey != "" {
		return fault.New(fault.OutcomeUnknown, "no response in time; the change may or may not have taken effect"), true
	}
	return fault.New(fault.DependencyUnavailable, "no response in time; use a longer --timeout"), true
}

// Print writes the problem, its location, and advice.
func Print(w io.Writer, err error) {
	if exit, ok := errors.AsType[*ExitError](err); ok && exit.Err == nil {
		return
	}
	var text strings.Builder
	var list, cause interface{ Unwrap() []error }
	all := []error{err}
	one, _ := fault.Of(err)
	if errors.As(err, &list) && len(list.Unwrap()) > 1 && (one == nil || !errors.As(one, &cause) || cause != list) { // several causes of one fault are not several errors
		all = list.Unwrap()
	}
	for _, e := range all {
		if f, ok := faultOf(e); ok {
			describe(&text, f, e)
		} else {
			fmt.Fprintf(&text, "weir: %v\n", e)
		}
	}
	_, _ = io.WriteString(w, text.String()) // there is no other place to report it
}

func describe(b *strings.Builder, f *fault.Fault, err error) {
	call := &CallError{}
	_ = errors.As(err, &call) // without a CallError there is less to print
	info, _ := fault.Lookup(f.Code)
	fmt.Fprintf(b, "weir: %s (%s)\n", info.Title, output.Clean(string(f.Code)))
	if f.Detail != "" && !repeated(f) {
		fmt.Fprintf(b, "  %s\n", output.Clean(f.Detail))
	}
	for _, i := range f.Items {
		fmt.Fprintf(b, "  %s: %s\n", output.Clean(call.place(i)), output.Clean(i.Detail))
	}
	for _, m := range f.Members {
		fmt.Fprintf(b, "  %s: %s\n", output.Clean(m.Name), output.Clean(fmt.Sprint(m.Value)))
	}
	fmt.Fprintf(b, "next: %s\n", cmp.Or(connectionAdvice(err), call.Next, info.Next))
	if call.Hint != "" {
		fmt.Fprintf(b, "hint: %s\n", call.Hint)
	}
	if call.IdempotencyKey != "" && info.Exit == fault.ExitUnavailable {
		fmt.Fprintf(b, "retry with: --idempotency-key %s\n", strings.Join(append([]string{call.IdempotencyKey}, call.RetryFlags...), " "))
	}
	if call.RequestID != "" {
		fmt.Fprintf(b, "request: %s\n", call.RequestID)
	}
}

// repeated reports whether the first item contains the detail of a fault, except for the name of
// its place.
func repeated(f *fault.Fault) bool {
	if len(f.Items) == 0 {
		return false
	}
	place, ok := strings.CutSuffix(f.Detail, f.Items[0].Detail)
	return ok && (strings.HasSuffix(place, ": ") || !strings.Contains(strings.TrimSpace(place), " "))
}

// connectionAdvice returns how to proceed if no connection to the server was possible; otherwise "".
func connectionAdvice(err error) string {
	var way *net.OpError
	var certificate *tls.CertificateVerificationError
	switch {
	case errors.As(err, &way) && way.Op == "dial":
		return "Check that a node is running there, or use --server to name another. To start a development node: weir dev."
	case errors.As(err, &certificate):
		return "Check the host in the URL of the server. If a private CA issued its certificate, use --ca-file."
	case errors.Is(err, http.ErrSchemeMismatch):
		return "The server does not use TLS: use a URL that begins with http://, or check the port."
	}
	return ""
}

// place returns the flag for an item, or its JSON pointer.
func (c *CallError) place(i fault.Item) string {
	switch {
	case i.Pointer != "":
		if c.Line != nil {
			if line := c.Line(i.Pointer); line != "" {
				return line
			}
		}
		name, rest, _ := strings.Cut(strings.TrimPrefix(i.Pointer, "/"), "/")
		if flag, ok := c.Flags[name]; ok {
			if rest != "" {
				return flag + " (/" + rest + ")"
			}
			return flag
		}
		return i.Pointer
	case i.Parameter != "":
		if flag, ok := c.Flags[i.Parameter]; ok {
			return flag
		}
		return i.Parameter
	}
	return i.Header
}
