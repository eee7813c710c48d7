package rule

import (
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
)

// Pause stops a rule until it is resumed.
var Pause = op.NewCommand(Ops, op.Spec[GetInput, Rule]{
	Name:    "pause",
	Since:   feature.NotificationBacklog,
	Summary: "Pause a notification rule.",
	Doc:     "It skips all events until it is resumed. An event that already waits for it is skipped only if its turn comes during the pause.",
	Route:   "POST /v1/notification-rules/{id}/pause",
	Access:  rules.Stopped("pause", fault.PreconditionFailed),
	Example: GetInput{ID: exampleID},
	Result:  exampleWith(Paused),
	Undo:    op.Reversible("notification_rule.resume"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in GetInput) (Rule, error) { return setStatus(tx, "pause", in, Paused) })

// Resume ends a pause.
var Resume = op.NewCommand(Ops, op.Spec[GetInput, Rule]{
	Name:    "resume",
	Since:   feature.NotificationBacklog,
	Summary: "Resume a paused notification rule; it matches later events.",
	Route:   "POST /v1/notification-rules/{id}/resume",
	Access:  rules.Stopped("resume", fault.PreconditionFailed, fault.PermissionDenied),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("notification_rule.pause"),
}, func(tx *op.Tx, in GetInput) (Rule, error) { return setStatus(tx, "resume", in, Active) })

// Archive ends a rule.
var Archive = op.NewCommand(Ops, op.Spec[GetInput, Rule]{
	Name:    "archive",
	Since:   feature.Notifications,
	Summary: "Archive a notification rule; its notifications stay.",
	Doc:     "After a rollback, it matches new events again.",
	Route:   "DELETE /v1/notification-rules/{id}",
	Access:  rules.Stopped("archive"),
	Example: GetInput{ID: exampleID},
	Result:  example,
	Undo:    op.Reversible("a rollback"),
	Relief:  true,
	Frozen:  op.EndsEffect,
}, func(tx *op.Tx, in GetInput) (Rule, error) { return setStatus(tx, "archive", in, Archived) })

func setStatus(tx *op.Tx, action string, in GetInput, status string) (Rule, error) {
	r, manages, err := rules.FindStoppable(tx.View(), action, in.ID)
	if err == nil && status != Archived {
		err = rules.CheckOpen(tx, r)
	}
	if err == nil && status == Active && r.Status == Paused && !tx.Caller.Holds(op.Administer) {
		err = r.checkAuthority(tx, action) // an owner that has left the scope must not undo the pause of its administrators
	}
	if err != nil {
		return Rule{}, err
	}
	rules.SetStatus(tx, action, r, status)
	if !manages {
		return r.withoutContent(), nil
	}
	return *r, nil
}

func exampleWith(status string) Rule {
	r := example
	r.Status = status
	return r
}
