package system

import (
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/sample"
	"github.com/weir-store/weir/core/state"
)

// Task is the status of a background task of the leader.
type Task struct {
	Name        string     `json:"name" doc:"the name of the task"`
	NodeID      string     `json:"node_id" doc:"the node that runs the task"`
	State       string     `json:"state" doc:"running; paused, while the cluster is paused; failed, until it is restarted; or done"`
	Outward     bool       `json:"outward" doc:"whether the task has effects outside the cluster, and stops while the cluster is paused"`
	Position    *uint64    `json:"position,omitempty" doc:"the last audit entry that the task has processed, if it follows the audit trail"`
	Lag         *uint64    `json:"lag,omitempty" doc:"the number of audit entries after the position"`
	Progress    uint64     `json:"progress,omitempty" doc:"the number of rows that the task has processed, if it works through the state once"`
	LastRun     state.Time `json:"last_run,omitempty" doc:"when the task last checked for work"`
	Failures    uint64     `json:"failures" doc:"the number of failures since the node started"`
	LastError   string     `json:"last_error,omitempty" doc:"the last failure; it stays after the task has recovered"`
	LastErrorAt state.Time `json:"last_error_at,omitempty" doc:"the time of the last failure"`
}

// Tasks lists the background tasks of the leader.
type Tasks struct {
	Tasks []Task `json:"tasks" doc:"the tasks, ordered by name; empty if no leader replies"`
}

// TasksInput is empty.
type TasksInput struct{}

// ShowTasks queries all nodes. It works without a leader.
var ShowTasks = op.NewLocal(Ops, op.Spec[TasksInput, Tasks]{
	Name:    "tasks",
	Summary: "Show the background tasks of the leader, with their progress and last errors.",
	Route:   "GET /v1/admin/tasks",
	Access:  op.Holding("read", op.ReadOps, op.Administer),
	Result:  Tasks{[]Task{{Name: "deadlines", NodeID: "n1", State: "running", LastRun: sample.Time}}},
})
