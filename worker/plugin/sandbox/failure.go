package sandbox

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"

	"github.com/weir-store/weir/worker/plugin/frame"
)

// Failure is an error for which the plugin is at fault.
type Failure struct { //nolint:errname // a failure of a plugin is an outcome, which callers record
	Reason     string // invalid-module, timeout, memory, output, requests, exit, trap or crashed
	ExitStatus int    // with the reason exit. A before-hook can encode its input in it, so managers and logs must not get it
	Detail     string // one bounded line; empty for a before-hook
}

var causes = map[string]string{
	frame.InvalidModule: "the module of the plugin is invalid",
	frame.Timeout:       "the plugin exceeded its time limit",
	frame.Memory:        "the plugin exceeded its memory limit",
	frame.Output:        "the plugin wrote more than 1 MiB of output",
	frame.Requests:      "the plugin made more than 100 requests",
	frame.Exit:          "the plugin exited with an error",
	frame.Trap:          "the plugin was stopped by a WebAssembly trap",
	frame.Crashed:       "the process of the plugin crashed",
}

func (f *Failure) Error() string {
	if f.Detail == "" {
		return causes[f.Reason]
	}
	return causes[f.Reason] + ": " + f.Detail
}

// decodeFailure reads a Failed frame. The process may send anything.
func decodeFailure(data []byte) *Failure {
	var f frame.Failure
	if json.Unmarshal(data, &f) != nil || causes[f.Reason] == "" {
		return &Failure{Reason: frame.Crashed}
	}
	if f.Reason == frame.Exit {
		return &Failure{Reason: f.Reason, ExitStatus: f.ExitStatus, Detail: fmt.Sprint("status ", f.ExitStatus)}
	}
	return &Failure{Reason: f.Reason, Detail: strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, fmt.Sprintf("%.300s", f.Detail))}
}

// withoutDetail removes the text that a module can influence.
func withoutDetail(err error) error {
	if f, ok := errors.AsType[*Failure](err); ok {
		return &Failure{Reason: f.Reason, ExitStatus: f.ExitStatus}
	}
	return err
}
