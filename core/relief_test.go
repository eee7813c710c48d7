package core_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/op"
)

// takingVerbs are the verbs of commands that revoke or remove something. These must be accepted
// even if the disk is full.
var takingVerbs = []string{"archive", "decline", "delete", "disable", "forbid", "freeze", "leave", "prune", "remove", "revoke", "suspend", "unproject"}

// notRelief lists exceptions to takingVerbs, and relievers lists relief commands with other verbs.
var (
	notRelief = map[string]string{
		"rule.archive":  "it allows what the rule denied",
		"mfa.remove":    "a login requires less without it",
		"mfa.remove_of": "a login requires less without it",
	}
	relievers = map[string]string{
		"session.logout":          "it ends the session",
		"oidc.logout":             "it ends sessions",
		"outbox.discard":          "it stops a message",
		"schedule.pause":          "it stops new jobs",
		"secret.compromise":       "it stops reads of a version",
		"webhook.pause":           "it stops deliveries",
		"webhook.cancel_replay":   "it stops deliveries",
		"notification_rule.pause": "it stops notifications",
		"connector.reject":        "it ends a pairing",
		"rule.bind":               "a bound rule can only deny",
		"audit.compact":           "it frees space",
		"object.purge":            "it frees space",
		"cluster.maintain":        "it must be possible to end maintenance",
		"cluster.pause":           "it stops external side effects",
		"cluster.transfer":        "another node may have free space",
		"secret.confirm":          "the previous value may no longer work",
		"secret.fail":             "it ends a rotation",
		"job.ack":                 "it ends a lease",
		"job.fail":                "it ends a lease",
		"job.release":             "it ends a lease",
		"job.finish_many":         "it ends leases",
		"job.extend":              "the job could not be finished without its lease",
		"job.cancel":              "it frees space",
		"upload.cancel":           "it frees space",
		"environment.discard":     "it ends access",
		"deployment.cancel":       "it stops a deployment",
		"queue.purge":             "it frees space",
		"queue.discard":           "it frees space",
		"impersonation.stop":      "it ends the impersonation",
		"plugin.uninstall":        "it ends a plugin, and frees space",
		"erasure.cancel":          "it prevents the loss of data",
	}
)

func TestWhatTakesRightsAwayIsLetThroughOnAFullDisk(t *testing.T) {
	named := 0
	for _, o := range core.NewCatalog().Operations() {
		if o.Kind != op.KindCommand || o.Internal {
			if o.Relief {
				t.Errorf("%s: only commands of callers are marked; internal commands are always accepted", o.Name)
			}
			continue
		}
		takes := slices.ContainsFunc(strings.Split(o.Verb, "_"), func(word string) bool { return slices.Contains(takingVerbs, word) })
		if notRelief[o.Name] != "" || relievers[o.Name] != "" {
			named++
			takes = relievers[o.Name] != ""
		}
		if o.Relief != takes {
			t.Errorf("%s (%s) has Relief %v, but its name suggests %v; change it or add an exception", o.Name, o.Source(), o.Relief, takes)
		}
	}
	if named != len(notRelief)+len(relievers) {
		t.Error("an exception names an operation that does not exist")
	}
}
