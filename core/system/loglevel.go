package system

import "github.com/weir-store/weir/core/op"

// LogLevel is the log level of a node.
type LogLevel struct {
	NodeID string `json:"node_id" doc:"the node that replies"`
	Level  string `json:"level" doc:"the minimum level of logged messages: debug, info, warn or error"`
}

// LogLevelInput contains the new log level.
type LogLevelInput struct {
	Level string `json:"level" op:"required,enum=debug|info|warn|error" doc:"the minimum level of logged messages"`
}

// SetLogLevel changes the log level of the node that receives the call, until it restarts.
var SetLogLevel = op.NewLocal(Ops, op.Spec[LogLevelInput, LogLevel]{
	Name:    "set_log_level",
	Summary: "Change the log level of a node until it restarts.",
	Route:   "PUT /v1/admin/log-level",
	Access:  op.Holding("update", op.Operate, op.Administer),
	Example: LogLevelInput{Level: "debug"},
	Result:  LogLevel{"n1", "debug"},
})

// ShowLogLevelInput is empty: the node that receives the call replies.
type ShowLogLevelInput struct{}

// ShowLogLevel returns the log level of the node that receives the call.
var ShowLogLevel = op.NewLocal(Ops, op.Spec[ShowLogLevelInput, LogLevel]{
	Name:    "log_level",
	Summary: "Show the log level of a node.",
	Route:   "GET /v1/admin/log-level",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  LogLevel{"n1", "info"},
})
