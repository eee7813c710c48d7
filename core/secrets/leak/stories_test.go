package leak_test

import (
	"testing"

	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/fingerprint"
	"github.com/weir-store/weir/core/secrets/leak"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/inspect"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/story"
)

var functions = inspect.Functions{
	"readable": func(v *op.View, in inspect.Input) any { return leak.Readable(v, in.Object) },
	"open":     func(v *op.View, in inspect.Input) any { return leak.HasOpen(v, in.Object) },
	"known": func(v *op.View, in inspect.Input) any {
		_, known := leak.Known(v, in.Object, in.Document)
		return known
	},
	"findable": func(v *op.View, in inspect.Input) any {
		s, _ := secrets.Find(v, in.Secret)
		h, _ := objects.Find(v, in.Object)

		return leak.MayFind(v, s, 1, h)
	},
	"findable_later": func(v *op.View, in inspect.Input) any {
		s, _ := secrets.Find(v, in.Secret)
		h, _ := objects.Find(v, in.Object)

		return leak.MayFind(v, s, s.NewestVersion+1, h)
	},
	// matches reports whether the first fingerprint of the store concerns the caller.
	"matches": func(v *op.View, _ inspect.Input) any { return leak.MatchValue(v, 1, "") != nil },
	"scans": func(v *op.View, _ inspect.Input) any {
		var all []*fingerprint.Request
		for r := range fingerprint.Requests.Under(v) {
			all = append(all, r)
		}

		return all
	},
}

func TestValuesAreRefused(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/values.txt", functions.Open)
}

func TestTokensAreRefused(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/tokens.txt", functions.Open)
}

func TestFindings(t *testing.T) {
	t.Parallel()
	story.Run(t, "testdata/findings.txt", functions.Open)
}

// beforeOffers returns a store at feature level 10. An operator has created its users una, otto and zoe.
func beforeOffers(t *testing.T) *story.Store {
	t.Helper()
	s := story.Unseeded(t, testkit.At(t, 10))
	functions.AddTo(s)

	for name, digit := range map[string]string{"una": "1", "otto": "2", "zoe": "3"} {
		s.Names[name] = "usr_01890a5d0c1e7000a0000000000000b" + digit
		s.Callers[name] = s.Solo.User(urn.ID(s.Names[name]))
	}

	return s
}

func TestSecretAppliesToItsTenantBeforeOffers(t *testing.T) {
	t.Parallel()
	s := beforeOffers(t)
	s.Play(`una secret.create {"name":"db","value":"correct-horse-battery"} db=id
		view matches {"as":"$zoe"} -> =true
		view matches {} -> =false
		una org.create {"name":"Acme"} org=org.id
		una org.add_member {"id":"$org","usr_id":"$otto","role":"member"}
		view matches {"as":"$otto"} -> =true
		view matches {"as":"$zoe"} -> =false
		zoe object.create {"type":"note","data":{}} foreign=id
		otto object.create {"type":"note","data":{}} note=id
		view findable {"secret":"$db","object":"$foreign"} -> =false
		view findable {"secret":"$db","object":"$note"} -> =true
		view findable_later {"secret":"$db","object":"$note"} -> =false
		una secret.grant {"id":"$db","holder_id":"$zoe"} ref=id
		view matches {"as":"$zoe"} -> =true
		zoe secret.resolve {"secret_id":"$db"}
		una secret.revoke_ref {"id":"$ref"}
		view matches {"as":"$zoe"} -> =true`)
}

func TestSecretAppliesToItsScopeBeforeOffers(t *testing.T) {
	t.Parallel()
	beforeOffers(t).Play(`una scope.create {"name":"team"} team=id
		una secret.create {"name":"db","value":"correct-horse-battery","scope_id":"$team"}
		zoe org.create {"name":"Rival"}
		view matches {"as":"$zoe"} -> =false
		una scope.add_member {"id":"$team","principal_id":"$zoe"}
		view matches {"as":"$zoe"} -> =true`)
}

func TestGivenSecretReachesNoOtherTenantBeforeOffers(t *testing.T) {
	t.Parallel()
	beforeOffers(t).Play(`una org.create {"name":"Acme"} org=org.id
		una org.add_member {"id":"$org","usr_id":"$otto","role":"member"}
		zoe org.create {"name":"Rival"}
		zoe secret.create {"name":"guess","value":"correct-horse-battery","owner_id":"$una"}
		view matches {"as":"$una"} -> =true
		view matches {"as":"$otto"} -> =false`)
}

func TestSecretOfAnAdministratorAppliesToAllCallersBeforeOffers(t *testing.T) {
	t.Parallel()
	beforeOffers(t).Play(`root secret.create {"name":"db","value":"correct-horse-battery"}
		zoe org.create {"name":"Rival"}
		view matches {"as":"$zoe"} -> =true
		view matches {} -> =false`)
}

func TestEarlierFindingsHoldObjectsBackAfterTheUpgrade(t *testing.T) {
	t.Parallel()
	beforeOffers(t).Play(`una object.create {"type":"note","data":{}} note=id
		una object.create {"type":"note","data":{}} dismissed=id
		una secret.create {"name":"db","value":"correct-horse-battery"} db=id
		system secret.report_scan {"found":[{"secret_id":"$db","version":1,"object_id":"$note"}]}
		system secret.report_scan {"found":[{"secret_id":"$db","version":1,"object_id":"$dismissed"}]}
		una secret.dismiss {"id":"$db","object_id":"$dismissed"}
		view open {"object":"$note"} -> =false
		root cluster.raise_level {"level":11}
		view open {"object":"$note"} -> =true
		view open {"object":"$dismissed"} -> =false
		view known {"object":"$note","document":{"dsn":"correct-horse-battery"}} -> =true`)
}

func TestFingerprintThatDoesNotOpenCountsAsPresent(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	s.Play(`una object.create {"type":"note","data":{}} note=id
		una secret.create {"name":"db","value":"v"} db=id
		system secret.report_scan {"found":[{"secret_id":"$db","version":1,"object_id":"$note"}]}`)
	script.Change(func(tx *op.Tx) { fingerprint.Put(tx, urn.ID(s.Names["db"]), 1, "sealed under a lost key") })

	s.Play(`view known {"object":"$note","document":{}} -> =true`)
}

func TestFingerprintWithoutItsVersionMatchesNothing(t *testing.T) {
	t.Parallel()
	solo, script := testkit.NewScripted(t)
	s := functions.Open(t, solo)
	script.Change(func(tx *op.Tx) { fingerprint.Put(tx, secrets.ExampleID, 1, "sealed") })

	s.Play(`view matches {"as":"$una"} -> =false`)
}
