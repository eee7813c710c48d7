package secrets_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

// acme creates una with the organizations $acme and $beta, and otto with an offered membership in $acme.
const acme = `
	root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b1","kind":"user"} una_id=id
	root key.create {"id":"$una_id","name":"k"} una=token
	root principal.create {"id":"usr_01890a5d0c1e7000a0000000000000b2","kind":"user"} otto_id=id
	root key.create {"id":"$otto_id","name":"k"} otto=token
	una org.create {"name":"Acme","slug":"acme"} acme=org.id
	una org.create {"name":"Beta","slug":"beta"} beta=org.id
	una scope.add_member {"id":"$acme","principal_id":"$otto_id","role":"member"} membership=id`

// Each script plants a secret of eve with the name that the victim is going to use, and a reference by which eve reads it.
func TestPlantedSecretTakesNoName(t *testing.T) {
	t.Parallel()
	scripts := map[string]string{}
	for _, victim := range []string{"bob", "root"} {
		for way, plant := range map[string]string{
			"owner_id": `eve secret.create {"name":"PW","value":"planted","owner_id":"VICTIM","scope_id":"$evil"} planted=id accepted:false offered_by:eve`,
			"transfer": `eve secret.create {"name":"PW","value":"planted","scope_id":"$evil"} planted=id accepted:true
				eve secret.transfer {"id":"$planted","owner_id":"VICTIM"} accepted:false`,
			"scope": `eve secret.create {"name":"PW","value":"planted","scope_id":"$evil"} planted=id
				eve scope.add_member {"id":"$evil","principal_id":"VICTIM","role":"admin"}`,
		} {
			scripts[victim+" by "+way] = strings.ReplaceAll(`eve scope.create {"name":"evil"} evil=id
				`+plant+`
				eve secret.grant {"id":"$planted","holder_id":"eve"}
				eve secret.grant {"id":"$planted","holder_id":"VICTIM"} accepted:false
				VICTIM secret.get {"id":"$planted"}
				VICTIM secret.list {"name":"PW"} items.*.id:
				VICTIM secret.list {"name":"PW","owner_id":"VICTIM"} items.*.id:
				VICTIM secret.resolve {"name":"PW"} !secret-access-denied
				VICTIM secret.resolve {"name":"PW","owner_id":"VICTIM"} !secret-access-denied
				VICTIM secret.create {"name":"PW","value":"real"} real=id accepted:true
				VICTIM secret.grant {"id":"$real","holder_id":"VICTIM"} accepted:true
				VICTIM secret.list {"name":"PW"} items.*.id:$real
				VICTIM secret.resolve {"name":"PW"} value:real
				VICTIM secret.resolve {"name":"PW","owner_id":"VICTIM"} value:real
				eve secret.resolve {"name":"PW"} value:planted
				eve secret.archive {"id":"$planted"}
				VICTIM secret.list {"name":"PW","lifecycle":"archived","owner_id":"VICTIM"} items.*.id:`, "VICTIM", victim)
		}
	}
	playEach(t, scripts)
}

// given offers eve the secret $api, in which alice keeps a scope, a rotation and a reference.
const given = `
		alice secret.create {"name":"api","value":"one","scope_id":"$team","rotation":{"queue":"q"}} api=id
		alice secret.grant {"id":"$api","holder_id":"alice"}
		mark given
		alice secret.transfer {"id":"$api","owner_id":"eve"} accepted:false`

func TestOfferedOwnership(t *testing.T) {
	t.Parallel()
	playEach(t, map[string]string{
		"accept": given + `
			eve offer.list {} items.*.id:$api items.0.kind:ownership items.0.offered_by:alice items.0.target_name:api
			alice secret.grant {"id":"$api","holder_id":"bob"} ref=id
			alice offer.accept {"id":"$api"} !not-found
			eve offer.accept {"id":"$api"}
			eve secret.get {"id":"$api"} accepted:true offered_by: scope_id: rotation: rotation_status:
			eve secret.refs {"id":"$api"} items.*.status:revoked,revoked
			bob offer.accept {"id":"$ref"} !not-found
			alice secret.resolve {"secret_id":"$api"} !secret-access-denied
			alice secret.grant {"id":"$api","holder_id":"alice"} !not-found
			eve secret.list {"name":"api"} items.*.id:$api
			eve secret.create {"name":"api","value":"v"} !already-exists
			eve offer.accept {"id":"$api"} !not-found
			eve secret.grant {"id":"$api","holder_id":"bob"}
			bob secret.resolve {"name":"api","owner_id":"eve"} value:one`,
		"a rollback restores nothing of the giver": given + `
			eve offer.accept {"id":"$api"}
			eve secret.update {"id":"$api","description":"mine"}
			alice rollback.create {"target":"$api","at":"$given","reason":"r"} !not-found
			eve rollback.create {"target":"$api","at":"$given","reason":"r"}
			eve secret.get {"id":"$api"} description: accepted:true scope_id: rotation:
			alice secret.resolve {"secret_id":"$api"} !secret-access-denied
			mark own
			eve secret.update {"id":"$api","rotation":{"queue":"mine"}}
			eve rollback.create {"target":"$api","at":"$own","reason":"r"}
			eve secret.get {"id":"$api"} rotation:`,
		"decline": given + `
			mark open
			eve offer.decline {"id":"$api"}
			eve offer.list {} items.*.id:
			alice secret.get {"id":"$api"} lifecycle:archived
			eve secret.create {"name":"api","value":"own"} own=id
			alice rollback.create {"target":"$api","at":"$open","reason":"r"}
			eve offer.list {} items.*.id:$api
			eve secret.list {"name":"api"} items.*.id:$own`,
		"the name is taken": `
			eve secret.create {"name":"db","value":"v","owner_id":"alice"} first=id
			eve secret.create {"name":"db","value":"v"} second=id
			eve secret.transfer {"id":"$second","owner_id":"alice"}
			alice offer.accept {"id":"$first"} !already-exists
			alice secret.archive {"id":"$db"}
			alice offer.accept {"id":"$first"}
			alice offer.accept {"id":"$second"} !already-exists`,
		"onward and back": given + `
			eve secret.transfer {"id":"$api","owner_id":"eve"} accepted:false
			eve secret.transfer {"id":"$api","owner_id":"bob"} accepted:false offered_by:eve
			eve offer.list {} items.*.id:
			alice secret.transfer {"id":"$api","owner_id":"alice"} accepted:true offered_by:
			bob offer.accept {"id":"$api"} !not-found
			alice secret.resolve {"name":"api","owner_id":"alice"} value:one`,
	})
}

func TestWhenAGrantIsAccepted(t *testing.T) {
	t.Parallel()
	playEach(t, map[string]string{
		"administrators": `
			root secret.create {"name":"a","value":"v","owner_id":"eve"} a=id accepted:true
			root secret.create {"name":"a","value":"v","owner_id":"eve","offer":true} accepted:false
			root secret.transfer {"id":"$a","owner_id":"root","offer":true} accepted:true
			root secret.grant {"id":"$a","holder_id":"bob"} accepted:true
			root secret.grant {"id":"$a","holder_id":"bob","offer":true} accepted:false
			root secret.transfer {"id":"$a","owner_id":"bob","offer":true} accepted:false`,
		"trust_all_users": given + `
			alice secret.grant {"id":"$db","holder_id":"eve"}
			root cluster.configure {"trust_all_users":true}
			eve offer.list {} items.*.id:
			eve secret.list {"name":"api"} items.*.accepted:true
			eve secret.create {"name":"api","value":"v"} !already-exists
			eve secret.resolve {"name":"db"} value:one
			eve secret.create {"name":"db","value":"v","owner_id":"alice"} !already-exists`,
		"in an organization": acme + `
			una/$acme secret.create {"name":"api","value":"key","owner_id":"$otto_id"} api=id accepted:false
			otto offer.accept {"id":"$api"} !precondition-failed
			otto offer.accept {"id":"$membership"}
			otto secret.get {"id":"$api"} accepted:false
			una/$acme secret.create {"name":"second","value":"key","owner_id":"$otto_id"} accepted:false
			otto offer.accept {"id":"$api"}
			otto secret.get {"id":"$api"} accepted:true org_id:$acme
			otto temporal.history {"entity":"secret","id":"$api"}
			una scope.remove_member {"id":"$acme","principal_id":"$otto_id"}
			otto temporal.history {"entity":"secret","id":"$api"} !not-found`,
	})
}

func TestOfferedReference(t *testing.T) {
	t.Parallel()
	const offered = `alice secret.grant {"id":"$db","holder_id":"eve"} ref=id token=token accepted:false offered_by:alice`
	playEach(t, map[string]string{
		"accept": offered + `
			eve offer.list {} items.*.id:$ref items.0.kind:reference items.0.target_id:$db
			eve secret.held {} items.*.accepted:false
			eve secret.list {} items.*.id:$db
			eve secret.list {"name":"db"} items.*.id:
			eve secret.list {"name":"db","owner_id":"alice"} items.*.id:$db
			eve secret.resolve {"name":"db"} !secret-access-denied
			eve secret.resolve {"name":"db","owner_id":"alice"} value:one
			eve secret.resolve {"secret_id":"$db"} value:one
			eve secret.resolve {"token":"$token"} value:one
			bob offer.accept {"id":"$ref"} !not-found
			eve offer.accept {"id":"$ref"}
			eve offer.list {} items.*.id:
			eve secret.held {} items.*.accepted:true
			eve secret.list {"name":"db"} items.*.id:$db
			eve secret.resolve {"name":"db"} value:one
			alice event.list {"target_id":"$ref"} items.*.type:secret_ref.created,secret_ref.updated`,
		"decline": offered + `
			eve offer.decline {"id":"$ref"}
			eve offer.decline {"id":"$ref"} !not-found
			eve secret.resolve {"token":"$token"} !secret-access-denied
			alice secret.refs {"id":"$db"} items.*.status:revoked`,
		"an ended reference does not accept the next": offered + `
			eve offer.accept {"id":"$ref"}
			eve secret.revoke_ref {"id":"$ref"}
			alice secret.grant {"id":"$db","holder_id":"eve","expires_at":"$hour"}
			eve secret.resolve {"name":"db"} !secret-access-denied
			wait 1h
			eve offer.list {} items.*.id:`,
		"an owner cannot be borrowed": offered + `
			alice secret.transfer {"id":"$db","owner_id":"root"}
			eve secret.resolve {"name":"db","owner_id":"root"} !secret-access-denied
			eve offer.accept {"id":"$ref"}
			eve secret.resolve {"name":"db","owner_id":"root"} !secret-access-denied
			eve secret.resolve {"name":"db"} value:one`,
		"a suspended member": acme + `
			una/$acme secret.create {"name":"api","value":"key"} api=id
			otto offer.accept {"id":"$membership"}
			una secret.grant {"id":"$api","holder_id":"$otto_id"} token=token
			una membership.suspend {"id":"$membership"}
			otto secret.resolve {"token":"$token"} !secret-access-denied
			otto secret.get {"id":"$api"} !not-found`,
		"a membership accepts it": acme + `
			una/$acme secret.create {"name":"api","value":"key"} api=id
			una secret.grant {"id":"$api","holder_id":"$otto_id"} accepted:false
			una secret.grant {"id":"$api","holder_id":"$otto_id"}
			otto secret.resolve {"name":"api"} !secret-access-denied
			otto offer.accept {"id":"$membership"}
			otto offer.list {} items.*.id:
			otto secret.resolve {"name":"api"} value:key
			otto secret.list {"name":"api"} items.*.id:$api
			una secret.grant {"id":"$api","holder_id":"$otto_id"} accepted:true`,
	})
}

func TestGrantAfterAcceptanceInOneBatch(t *testing.T) {
	t.Parallel()
	w := newSecretsWorld(t)
	w.play(`alice secret.transfer {"id":"$db","owner_id":"eve"}`)
	grant := op.Item{Op: "secret.grant", Input: fmt.Appendf(nil, `{"id":%q,"holder_id":"eve"}`, w.names["db"])}
	accept := op.Item{Op: "offer.accept", Input: fmt.Appendf(nil, `{"id":%q}`, w.names["db"])}
	if _, err := w.As(w.names["eve"]).Run(t.Context(), &op.Call{Op: op.Batch, Items: []op.Item{grant, accept, grant}}); err != nil {
		t.Fatal(err)
	}
	w.play(`eve secret.refs {"id":"$db"} items.*.status:revoked,active`)
}

// The searches by name read at most 1,000 rows, none of which may be an offer.
func TestManyOffersDoNotHideAName(t *testing.T) {
	t.Parallel()
	w := newSecretsWorld(t)
	w.play(`eve scope.create {"name":"evil"} evil=id`)
	eve := w.As(w.names["eve"])
	for range op.PageScan + 1 {
		s, err := secrets.Create.Call(t.Context(), eve, secrets.CreateInput{Name: "api", Value: "v", OwnerID: "bob", ScopeID: urn.ID(w.names["evil"])})
		if err == nil {
			_, err = secrets.Grant.Call(t.Context(), eve, secrets.GrantInput{Input: secrets.Input{ID: s.ID}, HolderID: "bob"})
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	w.play(`
		eve scope.add_member {"id":"$evil","principal_id":"bob","role":"admin"}
		bob secret.create {"name":"api","value":"real"} api=id
		bob secret.grant {"id":"$api","holder_id":"bob"}
		bob secret.list {"name":"api"} items.*.id:$api has_more:false
		bob secret.resolve {"name":"api"} value:real`)
}

func TestNamesAreUniqueInEachOrganization(t *testing.T) {
	t.Parallel()
	const inAcme = acme + `
		una/$acme secret.create {"name":"api","value":"a"} a=id
		una secret.grant {"id":"$a","holder_id":"$una_id"}`
	const others = `
		una/$beta secret.list {"name":"api"} items.*.id:
		una/none secret.list {"name":"api","owner_id":"$una_id"} items.*.id:
		una/$beta secret.resolve {"name":"api"} !secret-access-denied
		una/$acme secret.create {"name":"api","value":"v"} !already-exists
		una/$beta secret.create {"name":"api","value":"b"} b=id
		una/none secret.create {"name":"api","value":"c"} c=id
		una/none secret.create {"name":"api","value":"v"} !already-exists
		una secret.grant {"id":"$b","holder_id":"$una_id"}
		una secret.list {"name":"api","owner_id":"$una_id"} items.*.id:$a,$b,$c
		una/$acme secret.resolve {"name":"api","owner_id":"$una_id"} value:a
		una/$beta secret.resolve {"name":"api"} value:b
		una secret.resolve {"name":"api","owner_id":"$una_id"} !validation-failed
		una secret.update {"id":"$a","description":"written again"}
		una/$acme secret.list {"name":"api"} items.*.id:$a
		una secret.archive {"id":"$a"}
		una/$acme secret.create {"name":"api","value":"v"}`
	playEach(t, map[string]string{"new secrets": inAcme + others})

	w := &secretsWorld{Solo: testkit.At(t, 10), t: t}
	w.names = map[string]string{"root": w.Root}
	w.play(inAcme + `
		una/$beta secret.create {"name":"api","value":"b"} !already-exists
		una/none secret.create {"name":"given","value":"v","owner_id":"$otto_id"} given=id accepted: offered_by:`)
	raise := system.RaiseLevelInput{Level: feature.Offers.Level()}
	if _, err := system.RaiseLevel.Call(t.Context(), w.Admin(), raise); err != nil {
		t.Fatal(err)
	}
	w.play(`otto secret.list {"name":"given"} items.*.accepted:true` + others)
	w.check()
}
