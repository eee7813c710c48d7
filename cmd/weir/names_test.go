//go:build e2e

package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func withNames(p *program) *program {
	return &program{p.t, p.home, append([]string{"WEIR_NAMES=true"}, p.env...)}
}

// named runs commands with names in place of ids, in order.
func named(t *testing.T, admin *program, d *dev) {
	nora, asNora := user(admin, d, "Nora")
	omar, _ := user(admin, d, "Omar")
	mimic, _ := user(admin, d, "hidden")
	host := newProgram(t, "WEIR_SERVER="+d.URL)
	host.ok("login", "--token-file", filepath.Join(d.dir, "host.key"))
	org := strings.TrimSpace(asNora.ok("org", "create", "--name", "Initech Ltd", "--slug", "initech", "-o", "name"))
	note := asNora.field("id", "object", "create", "--type", "note", "--data", "{}")
	user(admin, d, "deploy")
	script, norasScript := admin, asNora
	admin, asNora, host = withNames(admin), withNames(asNora), withNames(host)
	const once = "scope add-member plans --principal-id Omar --idempotency-key add-omar-to-the-plans"
	runSteps(t, []step{
		{"a slug", asNora, "org get INITECH", 0, org, ""},
		{"a slug for a host", host, "org get initech", 0, org, ""},
		{"a user that only the host sees", host, "org add-member initech --usr-id omar --role member --act-as Nora", 0, omar, ""},
		{"setup", admin, "org add-member initech --usr-id hidden --role member", 0, mimic, ""},
		{"setup", admin, "principal create --kind user --id hidden", 0, "", ""},
		{"setup", asNora, "scope create --name Plans", 0, "", ""},
		{"an id wins against a name", admin, "principal get hidden", 0, "", mimic},
		{"so does an invisible id", asNora, "scope add-member Plans --principal-id hidden", 0, "hidden", mimic},
		{"setup", asNora, "scope add-member Plans --principal-id " + mimic, 0, "", ""},
		{"a script removes an id", norasScript, "scope remove-member Plans hidden", 0, "", ""},
		{"and again when it is invisible", norasScript, "scope remove-member Plans hidden", 0, "", ""},
		{"the member with that name remains", asNora, "scope members Plans -o json", 0, mimic, ""},
		{"a script asks for an unused id", script, "principal get deploy", 3, "WEIR_NAMES", ""},
		{"a script acts for it", script, "principal me --act-as deploy", 3, "WEIR_NAMES", "usr_"},
		{"a script gives it an object", script, "object transfer " + note + " --owner-id deploy", 3, "WEIR_NAMES", ""},
		{"a custom id in an organization", admin, "org add-member initech --usr-id hidden --role member", 2, "custom ID", ""},
		{"the same as a scope", asNora, "scope add-member initech --principal-id hidden", 2, "custom ID", ""},
		{"the same as an owner", admin, "org create --act-as hidden", 4, "custom ID", ""},
		{"a name that can be an id", asNora, once, 0, omar, ""},
		{"its retry", asNora, once, 0, omar, ""},
		{"a query that knows no 404", admin, "access check --principal-id Nora --action read -o jsonpath=.allowed --object-id " + note, 0, "true", ""},
		{"a filter", admin, "audit entries --actor-id Nora", 0, note, ""},
		{"a type in another field", admin, "temporal history principal Nora", 0, nora, ""},
		{"setup", asNora, "scope create --name initech", 0, "", ""},
		{"a slug does not hide a scope", asNora, "scope get initech", 2, "is the name of 2 scopes", ""},
		{"an unknown name may be a secret", asNora, "scope get hunter2", 2, "no scope", "hunter2"},
		{"a token", admin, "key revoke " + d.token(t), 2, "is a secret token", d.token(t)},
		{"completion of ids", asNora, "__complete object edit obj_", 0, note, ""},
		{"completion of names", asNora, "__complete scope get Pl", 0, "Plans\tscp_", ""},
		{"completion of contexts", host, "__complete org get initech --context d", 0, "default", ""},
		{"a membership", asNora, "membership admin-remove initech/Omar --org initech", 0, omar, ""},
		{"active members", asNora, "org members initech", 0, nora, omar},
		{"ended ones", asNora, "org members initech --ended", 0, omar, ""},
		{"all members for scripts", asNora, "org members initech -o json", 0, omar, ""},
		{"a filter of a command", admin, "object transfer-all --previous-owner-id Nora --owner-id " + mimic, 0, note, ""},
		{"a duration as a point in the history", admin, "temporal history-at principal Nora --times 0s", 0, "", ""},
	})
}
