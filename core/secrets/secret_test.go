package secrets_test

import (
	"strings"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/urn"
)

func TestVersions(t *testing.T) {
	const granted = `alice secret.grant {"id":"$db","holder_id":"bob"}
		accept bob`
	playEach(t, map[string]string{
		"overlap": granted + `
			alice secret.rotate {"id":"$db","value":"two","overlap_seconds":60} active_version:2
			bob secret.resolve {"name":"db"} value:two
			wait 59s
			bob secret.resolve {"name":"db","version":1} value:one
			wait 1s
			bob secret.resolve {"name":"db","version":1} !secret-access-denied
			alice secret.rotate {"id":"$db","value":"three"}
			bob secret.resolve {"name":"db","version":2} !secret-access-denied
			alice secret.reveal {"id":"$db","version":2} value:two
			bob secret.versions {"id":"$db","limit":2} items.*.state:superseded,superseded cursor=next_cursor
			bob secret.versions {"id":"$db","cursor":"$cursor"} items.*.state:active next_cursor:`,
		"compromise": granted + `
			bob secret.resolve {"name":"db"}
			alice secret.reveal {"id":"$db"}
			bob secret.compromise {"id":"$db","version":1,"reason":"leaked"} !permission-denied
			root secret.compromise {"id":"$db","version":1,"reason":"leaked"} readers.*:alice,bob
			bob secret.resolve {"name":"db"} !precondition-failed
			alice secret.reveal {"id":"$db"} !precondition-failed
			alice secret.rotate {"id":"$db","value":"two","overlap_seconds":60}
			bob secret.resolve {"name":"db","version":1} !secret-access-denied
			alice secret.reveal {"id":"$db","version":1} !precondition-failed
			alice secret.restore {"id":"$db","version":1} !invalid-transition
			bob secret.resolve {"name":"db"} value:two`,
		"a compromise covers all copies of the value": granted + `
			bob secret.resolve {"name":"db"}
			alice secret.restore {"id":"$db","version":1}
			alice secret.rotate {"id":"$db","value":"three"}
			alice secret.restore {"id":"$db","version":2}
			alice secret.reveal {"id":"$db"} value:one
			alice secret.destroy {"id":"$db","versions":[1]}
			mark before
			alice secret.compromise {"id":"$db","version":2,"reason":"leaked"} version:2 state:compromised reason:leaked readers.*:alice,bob
			bob secret.resolve {"name":"db"} !precondition-failed
			alice secret.reveal {"id":"$db"} !precondition-failed
			alice secret.restore {"id":"$db","version":4} !invalid-transition
			alice secret.restore {"id":"$db","version":3}
			bob secret.resolve {"name":"db"} value:three
			bob secret.versions {"id":"$db"} items.*.state:destroyed,compromised,superseded,compromised,active items.*.copy_of:,1,,1,3
			bob secret.versions@$before {"id":"$db"} items.*.state:destroyed,superseded,superseded,active`,
		"destroy": `
			alice secret.rotate {"id":"$db","value":"two"}
			alice secret.restore {"id":"$db","version":1} active_version:3
			alice secret.destroy {"id":"$db","versions":[1,3]} !invalid-transition
			alice secret.destroy {"id":"$db","versions":[1,4]} !not-found
			alice secret.reveal {"id":"$db","version":1} value:one
			alice secret.destroy {"id":"$db","versions":[2,1,1]} versions.*.version:1,2
			alice secret.reveal {"id":"$db","version":1} !precondition-failed
			alice secret.reveal {"id":"$db"} value:one
			alice secret.archive {"id":"$db"}
			alice secret.rotate {"id":"$db","value":"four"} !invalid-transition
			alice secret.destroy {"id":"$db","versions":[1,3]} versions.*.state:destroyed,destroyed`,
		"transfer": granted + `
			alice secret.rotate {"id":"$db","value":"two"}
			bob secret.create {"name":"db","value":"own"}
			root secret.transfer {"id":"$db","owner_id":"bob"} !already-exists
			eve secret.transfer {"id":"$db","owner_id":"eve"} !not-found
			root secret.transfer {"id":"$db","owner_id":"eve"} owner_id:eve
			alice secret.reveal {"id":"$db"} !not-found
			eve secret.reveal {"id":"$db","version":1} value:one
			bob secret.resolve {"name":"db","owner_id":"eve"} value:two`,
		"require_kms": `
			alice secret.set_policy {"id":"$db","require_kms":true}
			alice secret.rotate {"id":"$db","value":"two"} !precondition-failed
			root secret.set_class_policy {"classification":"critical","require_kms":true}
			alice secret.create {"name":"ca","value":"key","classification":"critical"} !precondition-failed
			alice secret.create {"name":"ca","value":"key"}`,
		"the past has no values": `
			mark before
			alice secret.rotate {"id":"$db","value":"two"}
			alice secret.get@$before {"id":"$db"} active_version:1
			alice secret.versions@$before {"id":"$db"} items.*.state:active
			alice secret.reveal@$before {"id":"$db"} !malformed-request`,
	})
}

func TestTransferKeepsVersionsThatItDoesNotRewrap(t *testing.T) {
	newSecretsWorld(t).play(strings.Repeat(`alice secret.rotate {"id":"$db","value":"later"}`+"\n", 500) + `
		alice secret.transfer {"id":"$db","owner_id":"bob"} active_version:501
		bob secret.reveal {"id":"$db","version":2} value:later
		bob secret.restore {"id":"$db","version":1}
		bob secret.reveal {"id":"$db"} value:one`)
}

func TestSecretsRights(t *testing.T) {
	playEach(t, map[string]string{
		"administrators of the scope": `
			bob secret.create {"name":"api","value":"key","scope_id":"$team"} !permission-denied
			eve secret.create {"name":"api","value":"key","scope_id":"$team"} !not-found
			alice secret.create {"name":"api","value":"key","scope_id":"$team"} api=id
			bob secret.get {"id":"$api"} !not-found
			alice scope.add_member {"id":"$team","principal_id":"eve","role":"admin"}
			eve secret.list {} items.*.id:$api
			eve secret.rotate {"id":"$api","value":"new"}
			eve secret.reveal {"id":"$api"} !permission-denied
			eve secret.grant {"id":"$api","holder_id":"bob"} ref=id
			alice scope.remove_member {"id":"$team","principal_id":"eve"}
			eve secret.rotate {"id":"$api","value":"new"} !not-found
			eve secret.revoke_ref {"id":"$ref"}`,
		"auditors": `
			alice secret.grant {"id":"$db","holder_id":"bob"} ref=id
			root principal.permit {"id":"eve","permission":"audit.read"}
			eve secret.list {} items.*.id:$db
			eve secret.refs {"id":"$db"} items.*.id:$ref
			eve secret.access {"id":"$db"}
			eve secret.reveal {"id":"$db"} !permission-denied
			eve secret.revoke_ref {"id":"$ref"} !permission-denied
			eve secret.archive {"id":"$db"} !permission-denied`,
		"reveal is disabled": `
			root cluster.configure {"secret_reveal":"off"} secret_reveal:off
			alice secret.reveal {"id":"$db"} !permission-denied
			root cluster.configure {"secret_reveal":"on"}
			alice secret.reveal {"id":"$db"} value:one
			alice secret.access {"id":"$db"} items.*.action:secret_read,secret_read items.*.reason:,reveal_disabled`,
	})
}

func TestRestrictedCredentials(t *testing.T) {
	playEach(t, map[string]string{
		"old sessions": `
			bob auth.register {"email":"ann@example.com","password":"Correct-Horse-7"} verification=verification_token
			bob auth.verify {"token":"$verification"}
			bob auth.login {"identifier":"ann@example.com","password":"Correct-Horse-7"} ann=access_token refresh=refresh_token
			ann secret.create {"name":"db","value":"one"} db=id
			ann secret.reveal {"id":"$db"} value:one
			wait 31m
			bob session.refresh {"refresh_token":"$refresh"} ann=access_token
			ann secret.rotate {"id":"$db","value":"two"}
			ann secret.reveal {"id":"$db"} !step-up-required
			ann secret.destroy {"id":"$db","versions":[1]} !step-up-required`,
		"permission scopes": `
			alice secret.grant {"id":"$db","holder_id":"alice"}
			alice key.create {"id":"alice","name":"k","scopes":["*.read"]} reader=token
			reader secret.get {"id":"$db"}
			reader secret.resolve {"name":"db"} !insufficient-scope
			reader secret.reveal {"id":"$db"} !insufficient-scope
			alice key.create {"id":"alice","name":"k2","scopes":["secret.resolve"]} app=token
			app secret.resolve {"name":"db"} value:one
			app secret.reveal {"id":"$db"} !insufficient-scope`,
		"tokens of jobs": `
			alice secret.grant {"id":"$db","holder_id":"alice"}
			alice job.enqueue {"queue":"q","name":"n","grant":["secret.*"]}
			alice queue.reserve {"queue":"q"} job=jobs.0.token
			job secret.resolve {"name":"db"} value:one
			job secret.grant {"id":"$db","holder_id":"eve"} !permission-denied
			job secret.transfer {"id":"$db","owner_id":"eve"} !permission-denied`,
		"organizations": `
			root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b1","kind":"user"} id=id
			root key.create {"id":"$id","name":"k"} una=token
			root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b2","kind":"user"} member=id
			root key.create {"id":"$member","name":"k"} otto=token
			una org.create {"name":"Acme","slug":"acme"} org=org.id
			una scope.add_member {"id":"$org","principal_id":"$member","role":"member"}
			otto key.create {"id":"$member","name":"k2","org_id":"$org"} inside=token
			inside secret.create {"name":"api","value":"key"} api=id org_id:$org
			otto secret.grant {"id":"$api","holder_id":"$member"}
			alice secret.grant {"id":"$db","holder_id":"$member"} token=token
			inside secret.list {} items.*.id:$api
			inside secret.held {} items.*.name:api
			inside secret.resolve {"name":"api"} value:key
			inside secret.resolve {"name":"db"} !secret-access-denied
			inside secret.resolve {"token":"$token"} !secret-access-denied
			otto secret.transfer {"id":"$api","owner_id":"eve"} !org-mismatch
			una scope.remove_member {"id":"$org","principal_id":"$member"}
			otto secret.reveal {"id":"$api"} !not-found
			root secret.transfer {"id":"$api","owner_id":"$id"}
			una secret.reveal {"id":"$api"} value:key`,
	})
}

func TestActingForAnother(t *testing.T) {
	w := newSecretsWorld(t)
	const user = "usr_01890a5d0c1e7000a0000000000000b1"
	w.Token(user)
	host := w.For(w.Host("svc_01890a5d0c1e7000a0000000000000b4"), user)
	w.play(`
		alice secret.grant {"id":"$db","holder_id":"` + user + `"}
		root impersonation.start {"user_id":"` + user + `","reason":"a support ticket","mode":"write"} impersonation=id`)
	if out, err := secrets.Resolve.Call(t.Context(), host, secrets.ResolveInput{Name: "db", OwnerID: "alice"}); err != nil || out.Value != "one" {
		t.Errorf("a host for the holder: %+v, %v", out, err)
	}
	for name, input := range map[string]string{"secret.resolve": `{"name":"db"}`, "secret.list": `{}`, "secret.create": `{"name":"a","value":"b"}`} {
		_, err := w.Admin().Run(t.Context(), &op.Call{Op: name, Input: op.JSON(input), Impersonation: urn.ID(w.names["impersonation"])})
		if !fault.Is(err, fault.PermissionDenied) {
			t.Errorf("%s during an impersonation: %v", name, err)
		}
	}
}

func TestEvents(t *testing.T) {
	playEach(t, map[string]string{
		"holders and managers": `
			alice secret.grant {"id":"$db","holder_id":"bob"} ref=id
			accept bob
			bob secret.resolve {"name":"db"}
			alice secret.rotate {"id":"$db","value":"two"}
			bob event.list {"target_id":"$db"} items.*.type:secret.created,secret.updated
			alice secret.compromise {"id":"$db","version":1,"reason":"leaked"}
			alice secret.revoke_ref {"id":"$ref"}
			alice secret.archive {"id":"$db"}
			alice event.list {"target_id":"$db"} items.*.type:secret.created,secret.updated,secret.compromised,secret.archived
			bob event.list {"target_id":"$db"} items.*.type:
			bob event.list {"target_id":"$ref"} items.*.type:secret_ref.created,secret_ref.updated,secret_ref.revoked
			eve event.list {"target_id":"$ref"} items.*.type:`,
	})
}

func TestRollback(t *testing.T) {
	playEach(t, map[string]string{
		"metadata only": `
			mark before
			alice secret.update {"id":"$db","description":"changed"}
			alice secret.rotate {"id":"$db","value":"two"}
			alice secret.transfer {"id":"$db","owner_id":"bob"}
			bob rollback.create {"target":"$db","at":"$before","reason":"a mistake"}
			bob secret.get {"id":"$db"} description: active_version:2 owner_id:bob`,
		"reads are not changes": `
			alice secret.grant {"id":"$db","holder_id":"bob"}
			accept bob
			alice secret.update {"id":"$db","description":"changed"}
			bob secret.resolve {"name":"db"}
			alice secret.reveal {"id":"$db"}
			alice temporal.history {"entity":"secret","id":"$db"} items.*.action:secret_create,update entry=items.1.trace_id
			alice rollback.create {"entry_id":"$entry","reason":"a mistake"}
			bob secret.get {"id":"$db"} description:`,
		"references stay ended": `
			alice secret.grant {"id":"$db","holder_id":"bob"} ref=id
			accept bob
			alice secret.grant {"id":"$db","holder_id":"eve"}
			accept eve
			mark before
			alice secret.revoke_ref {"id":"$ref"}
			alice rollback.create {"target":"$ref","at":"$before","reason":"a mistake"}
			bob secret.resolve {"name":"db"} !secret-access-denied
			alice secret.archive {"id":"$db"}
			alice rollback.create {"target":"$db","at":"$before","reason":"a mistake"}
			alice secret.reveal {"id":"$db"} value:one
			eve secret.resolve {"name":"db"} !secret-access-denied
			alice secret.grant {"id":"$db","holder_id":"eve"}
			accept eve
			eve secret.resolve {"name":"db"} value:one`,
		"the name is taken": `
			mark before
			alice secret.archive {"id":"$db"}
			alice secret.create {"name":"db","value":"new"} new=id
			alice rollback.create {"target":"$db","at":"$before","reason":"a mistake"} !precondition-failed
			alice secret.list {"name":"db","owner_id":"alice"} items.*.id:$new`,
	})
}

func TestRejectedInput(t *testing.T) {
	w := newSecretsWorld(t)
	w.names["largest"], w.names["name"] = strings.Repeat("ä", 32<<10), strings.Repeat("n", 128)
	w.play(`
		root principal.suspend {"id":"eve"}
		alice secret.create {"name":"a","value":""} !validation-failed
		alice secret.create {"name":"a"} !validation-failed
		alice secret.create {"name":"a","value":"${largest}x"} !payload-too-large
		alice secret.create {"name":"${name}n","value":"v"} !validation-failed
		alice secret.create {"name":" ","value":"v"} !validation-failed
		alice secret.create {"name":"a\u0000b","value":"v"} !validation-failed
		alice secret.create {"name":"a","value":"v","classification":"top"} !validation-failed
		alice secret.create {"name":"a","value":"v","owner_id":"eve"} !validation-failed
		alice secret.create {"name":"a","value":"v","expires_at":"2025-01-01T00:00:00Z"} !validation-failed
		alice secret.create {"name":"a","value":"v","rotation":{"slots":["a","a"]}} !validation-failed
		alice secret.rotate {"id":"sec_01890a5d0c1e7000a0000000000000ff","value":"v"} !not-found
		alice secret.rotate {"id":"$db","value":""} !validation-failed
		alice secret.rotate {"id":"$db","value":"${largest}x"} !payload-too-large
		alice secret.rotate {"id":"$db","value":"v","overlap_seconds":2592001} !validation-failed
		alice secret.rotate {"id":"$db","value":"v","slot":"a"} !validation-failed
		alice secret.transfer {"id":"$db","owner_id":"eve"} !validation-failed
		alice secret.grant {"id":"$db","holder_id":"bob","max_uses":0} !validation-failed
		alice secret.grant {"id":"$db","holder_id":"eve"} !validation-failed
		alice secret.grant {"id":"$db","holder_id":"unknown"} !validation-failed
		alice secret.grant {"id":"$db","holder_id":"bob","not_before":"$year","expires_at":"$hour"} !validation-failed
		alice secret.resolve {} !validation-failed
		alice secret.resolve {"name":"db","secret_id":"$db"} !validation-failed
		root secret.list {} items.*.id:$db items.0.active_version:1 items.0.owner_id:alice
		alice secret.refs {"id":"$db"} items.*.id:
		alice secret.create {"name":"$name","value":"$largest","classification":"general"} large=id classification:standard
		alice secret.reveal {"id":"$large"} value:$largest`)
}
