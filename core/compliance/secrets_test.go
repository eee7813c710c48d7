package compliance_test

import (
	"testing"

	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/storage/key"
	"github.com/weir-store/weir/tests/testkit"
)

func TestDamagedSecrets(t *testing.T) {
	version := func(number uint64, is string) func(s *store) {
		return func(s *store) {
			s.put(state.Key(key.SecretVersion, s.secret, number), &secrets.Version{SecretID: s.secret, Version: number, State: is})
		}
	}
	for name, damage := range map[string]func(s *store){
		"a missing key":          func(s *store) { s.put(state.Key(key.SecretKey, s.secret, uint64(1)), nil) },
		"a destroyed value":      version(1, secrets.Destroyed),
		"no active version":      version(1, secrets.Superseded),
		"a version out of order": version(3, secrets.Destroyed),
	} {
		t.Run(name, func(t *testing.T) {
			s := &store{Solo: testkit.New(t), t: t}
			s.secret = testkit.Do(t, s.Admin(), secrets.Create.Call, secrets.CreateInput{Name: "db", Value: "one"}).ID
			damage(s)
			for _, r := range s.inParts(1000) {
				if r.Check == "secret_ref_validity" && r.Outcome != compliance.Failed {
					t.Errorf("%+v", r)
				}
			}
		})
	}
}
