package secrets_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/auth"
	"github.com/weir-store/weir/core/urn"
)

func TestOnlyTheHolderResolves(t *testing.T) {
	w := newSecretsWorld(t)
	w.play(`
		alice secret.grant {"id":"$db","holder_id":"bob"} ref=id token=token
		accept bob
		bob secret.resolve {"token":"$token"} value:one version:1 stored:
		bob secret.resolve {"token":"\ufeff $token\r\n"} value:one
		bob secret.resolve {"name":" db\n"} value:one
		bob secret.resolve {"name":"db","owner_id":"alice"} value:one
		bob secret.resolve {"secret_id":"$db"} value:one
		alice secret.refs {"id":"$db"} items.0.uses:5`)
	details := map[string]bool{}
	for _, c := range []struct {
		caller, input string
		logged        bool
	}{
		{"alice", `"token":"$token"`, true},
		{"eve", `"token":"$token"`, true},
		{"root", `"secret_id":"$db"`, true},
		{"eve", `"secret_id":"sec_01890a5d0c1e7000a0000000000000ff"`, true},
		{"eve", `"name":"db"`, true},
		{"bob", `"name":"db","owner_id":"eve"`, true},
		{"bob", `"token":"${ref}_` + strings.Repeat("x", 43) + `"`, false},
		{"eve", `"token":"sref_01890a5d0c1e7000a0000000000000ff_` + strings.Repeat("x", 43) + `"`, false},
		{"bob", `"token":"one"`, false},
	} {
		before := w.Length()
		w.play(fmt.Sprintf("%s secret.resolve {%s} !secret-access-denied detail=detail", c.caller, c.input))
		details[w.names["detail"]] = true
		if len(details) > 1 || (w.Length() > before) != c.logged {
			t.Errorf("%+v: %d log entries, texts %v", c, w.Length()-before, details)
		}
	}
	w.play(`
		alice secret.access {"id":"$db","limit":3} items.*.principal_id:root,eve,alice items.*.reason:no_reference,not_holder,not_holder cursor=next_cursor
		alice secret.access {"id":"$db","principal_id":"bob","limit":1} items.0.outcome:ok items.0.ref_id:$ref items.0.version:1
		alice audit.entries {"target_id":"$db","actor_id":"eve"} items.*.outcome:denied
		eve audit.entries {"target_id":"$db"} items.*.id:
		bob secret.access {"id":"$db"} !permission-denied
		eve secret.access {"id":"$db"} !not-found`)
}

// TestOrderOfChecks makes each check fail together with all later ones.
func TestOrderOfChecks(t *testing.T) {
	checks := []struct{ script, code, reason string }{
		{`alice secret.compromise {"id":"$db","version":1,"reason":"leaked"}`, "precondition-failed", "version_compromised"},
		{`root rule.create {"name":"no","rule_type":"access","effect":"deny","conditions":{"action":"secret_resolve"}} rule=id
			root rule.bind {"id":"$rule","target_type":"principal","target_id":"bob"}`, "permission-denied denied_by:$rule", "rule"},
		{`alice scope.create {"name":"other"} other=id
			alice secret.set_policy {"id":"$db","allowed_scopes":["$other"]}`, "permission-denied denied_by:$db", "policy"},
		{`alice scope.remove_member {"id":"$team","principal_id":"bob"}`, "secret-access-denied", "not_member"},
		{`alice secret.update {"id":"$db","expires_at":"$hour"}
			wait 1h`, "secret-ref-expired", "secret_expired"},
		{`wait 8760h`, "secret-ref-expired", "expired"},
		{`alice secret.revoke_ref {"id":"$ref"} readers.*:bob`, "secret-access-denied", "revoked"},
		{`alice secret.archive {"id":"$db"} readers.*:bob`, "secret-access-denied", "secret_archived"},
	}
	w := newSecretsWorld(t)
	w.play(`
		alice secret.grant {"id":"$db","holder_id":"bob","scope_id":"$team","expires_at":"$year"} ref=id token=token
		accept bob
		bob secret.resolve {"name":"db"} !secret-access-denied
		bob secret.resolve {"name":"db","scope_id":"$team"} value:one`)
	for _, c := range checks {
		w.play(c.script)
		for _, by := range []string{`"token":"$token"`, `"name":"db"`, `"secret_id":"$db"`} {
			w.play(`bob secret.resolve {` + by + `,"scope_id":"$team"} !` + c.code)
			w.play(`alice secret.access {"id":"$db","limit":1} items.0.ref_id:$ref items.0.reason:` + c.reason)
		}
		w.play(`eve secret.resolve {"token":"$token","scope_id":"$team"} !secret-access-denied`)
	}
	w.play(`alice secret.refs {"id":"$db"} items.0.uses:1 items.0.status:revoked`)
}

func TestReferences(t *testing.T) {
	playEach(t, map[string]string{
		"max_uses": `
			alice secret.grant {"id":"$db","holder_id":"bob","max_uses":2}
			accept bob
			bob secret.resolve {"name":"db","version":7} !secret-access-denied
			bob secret.resolve {"name":"db"} value:one
			bob secret.resolve {"name":"db"} value:one
			bob secret.resolve {"name":"db"} !secret-ref-expired
			bob secret.get {"id":"$db"} !not-found
			alice secret.refs {"id":"$db"} items.0.status:exhausted`,
		"not_before": `
			alice secret.grant {"id":"$db","holder_id":"bob","not_before":"$hour"}
			accept bob
			bob secret.resolve {"name":"db"} !secret-ref-expired
			bob secret.held {} items.*.id:
			wait 1h
			bob secret.resolve {"name":"db"} value:one
			bob secret.held {} items.*.name:db items.0.active_version:1`,
		"the newest live one that fits": `
			alice secret.grant {"id":"$db","holder_id":"bob"} old=id
			accept bob
			alice secret.grant {"id":"$db","holder_id":"bob","max_uses":1}
			accept bob
			alice secret.grant {"id":"$db","holder_id":"bob","scope_id":"$team"}
			accept bob
			alice secret.grant {"id":"$db","holder_id":"bob"} newest=id
			accept bob
			bob secret.revoke_ref {"id":"$newest"} readers:
			bob secret.revoke_ref {"id":"$newest"}
			eve secret.revoke_ref {"id":"$old"} !not-found
			bob secret.resolve {"name":"db"}
			bob secret.resolve {"name":"db"}
			bob secret.resolve {"name":"db"}
			alice secret.refs {"id":"$db"} items.*.uses:2,1,0,0`,
		"secrets of two owners": `
			eve secret.create {"name":"db","value":"eves"} other=id
			eve secret.grant {"id":"$other","holder_id":"bob"} ref=id
			accept bob
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			bob secret.resolve {"name":"db"} !validation-failed
			bob secret.resolve {"name":"db","owner_id":"eve"} value:eves
			bob secret.list {} items.*.id:$db,$other
			bob secret.revoke_ref {"id":"$ref"}
			bob secret.resolve {"name":"db"} value:one`,
		"a name is used again": `
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			alice secret.create {"name":"db","value":"new"} !already-exists
			alice secret.archive {"id":"$db"}
			alice secret.create {"name":"db","value":"new"} new=id
			bob secret.resolve {"name":"db"} !secret-access-denied
			alice secret.grant {"id":"$new","holder_id":"bob"}
			accept bob
			bob secret.resolve {"name":"db"} value:new`,
		"suspended principals": `
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			root principal.suspend {"id":"alice"}
			bob secret.resolve {"name":"db"} value:one
			root principal.suspend {"id":"bob"}
			bob secret.resolve {"name":"db"} !api-key-invalid`,
		"archived scope": `
			alice secret.grant {"id":"$db","holder_id":"bob","scope_id":"$team"}
			accept bob
			alice scope.archive {"id":"$team"}
			bob secret.resolve {"name":"db","scope_id":"$team"} !secret-access-denied`,
	})
}

func TestPoliciesAndRules(t *testing.T) {
	playEach(t, map[string]string{
		"both policies apply": `
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			alice secret.set_policy {"id":"$db","max_ref_days":30}
			alice secret.set_class_policy {"classification":"general"} !permission-denied
			root secret.set_class_policy {"classification":"general","max_ref_days":1,"deny_restore":true} classification:standard
			alice secret.grant {"id":"$db","holder_id":"eve","expires_at":"$year"} !permission-denied
			alice secret.grant {"id":"$db","holder_id":"eve"}
			accept eve
			alice secret.restore {"id":"$db","version":1} !permission-denied denied_by:standard
			wait 25h
			bob secret.resolve {"name":"db"} !permission-denied denied_by:standard
			eve secret.resolve {"name":"db"} !secret-ref-expired
			alice secret.update {"id":"$db","classification":"sensitive"}
			bob secret.resolve {"name":"db"} value:one`,
		"allowed scopes": `
			alice secret.set_policy {"id":"$db","allowed_scopes":["$team"]}
			alice scope.create {"name":"other"} other=id
			alice secret.grant {"id":"$db","holder_id":"bob","scope_id":"$other"} !permission-denied
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			alice secret.grant {"id":"$db","holder_id":"eve"}
			accept eve
			bob secret.resolve {"name":"db"} !permission-denied
			bob secret.resolve {"name":"db","scope_id":"$team"} value:one
			eve secret.resolve {"name":"db","scope_id":"$team"} !permission-denied`,
		"a rule on the object type": `
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			root rule.create {"name":"no","rule_type":"access","effect":"deny","conditions":{"action":"secret_resolve","object_type":"secret"}} rule=id
			root rule.bind {"id":"$rule","target_type":"object_type","target_id":"secret"}
			bob secret.resolve {"name":"db"} !permission-denied denied_by:$rule
			alice secret.reveal {"id":"$db"} value:one`,
		"a rule on the scope of the secret": `
			alice secret.create {"name":"api","value":"key","scope_id":"$team"} api=id
			alice secret.grant {"id":"$api","holder_id":"eve"}
			accept eve
			alice secret.grant {"id":"$db","holder_id":"eve"}
			accept eve
			root rule.create {"name":"no","rule_type":"access","effect":"deny","conditions":{"action":"secret_resolve","object_type":"secret"}} rule=id
			root rule.bind {"id":"$rule","target_type":"scope","target_id":"$team"}
			eve secret.resolve {"name":"api"} !permission-denied denied_by:$rule
			eve secret.resolve {"name":"db"} value:one`,
	})
}

func TestRevokeAllEndsReferences(t *testing.T) {
	w := newSecretsWorld(t)
	w.play(`alice secret.grant {"id":"$db","holder_id":"root"} token=token`)
	const secret = "0123456789012345678901234567890123456789012"
	key := urn.Token{KeyID: "pat_01890a5d0c1e7000a000000000000099", Secret: secret}
	w.System(auth.RevokeAll.Operation, auth.RevokeAllInput{KeyID: key.KeyID, Digest: fmt.Sprintf("%x", key.Digest())})
	w.names["root"] = key.Reveal()
	w.play(`
		root secret.resolve {"token":"$token"} !secret-access-denied
		root secret.resolve {"name":"db"} !secret-access-denied
		root secret.transfer {"id":"$db","owner_id":"root"}
		root secret.grant {"id":"$db","holder_id":"root"}
		root secret.resolve {"name":"db"} value:one
		root secret.refs {"id":"$db"} items.*.status:revoked,active`)
}
