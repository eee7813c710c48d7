// Package hclogger forwards the log of the hashicorp libraries to slog.
package hclogger

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// New returns a logger for the libraries that writes to log.
func New(log *slog.Logger, name string) hclog.Logger {
	l := hclog.NewInterceptLogger(&hclog.LoggerOptions{Name: name, Level: hclog.Info, Output: io.Discard})
	l.RegisterSink(sink{log})
	return l
}

type sink struct{ log *slog.Logger }

var levels = map[hclog.Level]slog.Level{
	hclog.Trace: slog.LevelDebug,
	hclog.Debug: slog.LevelDebug,
	hclog.Info:  slog.LevelInfo,
	hclog.Warn:  slog.LevelWarn,
	hclog.Error: slog.LevelError,
}

// Accept forwards one line. It formats objects immediately, because they refer to data that may
// change, and so that a field has the same type in all lines.
func (s sink) Accept(name string, level hclog.Level, msg string, args ...any) {
	if level < hclog.Info {
		return
	}
	as := levels[level]
	if slices.Contains(unheard, msg) {
		as = slog.LevelDebug
	}
	attrs := make([]any, 0, len(args)+2)
	attrs = append(attrs, "component", name)
	for i := 0; i+1 < len(args); i += 2 {
		key, value := fmt.Sprint(args[i]), args[i+1]
		switch key {
		case slog.TimeKey, slog.LevelKey, slog.MessageKey: // would replace the attributes of the line
			key = name + "_" + key
		}
		switch v := value.(type) {
		case hclog.Format:
			if len(v) > 0 {
				value = fmt.Sprintf(fmt.Sprint(v[0]), v[1:]...)
			}
		case raft.Server:
			value = string(v.ID)
		case error:
			as = min(as, weight(v))
		case fmt.Stringer:
			value = v.String()
		}
		attrs = append(attrs, key, value)
	}
	s.log.Log(context.Background(), as, msg, attrs...)
}

// unheard contains the lines that Raft repeats every second while other servers do not answer,
// and those that it logs as errors when another server becomes the leader.
var unheard = []string{
	"peer has newer term, stopping replication",
	"failed to contact", "Election timeout reached, restarting election", "entering candidate state",
	"pre-vote campaign failed, waiting for election timeout",
}

// weight returns the maximum level of a line with an error. An unreachable node, which the
// cluster logs once itself, or a connection that ends during shutdown is not an error of this
// node.
func weight(err error) slog.Level {
	var call *net.OpError
	if errors.Is(err, net.ErrClosed) || errors.Is(err, raft.ErrTransportShutdown) || errors.Is(err, io.EOF) || errors.As(err, &call) {
		return slog.LevelDebug
	}
	return slog.LevelError
}
