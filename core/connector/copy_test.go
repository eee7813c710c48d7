package connector_test

import (
	"fmt"
	"testing"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/tests/testkit"
)

func TestCopyHasNeitherTheConnectorsNorTheKeysOfItsOriginal(t *testing.T) {
	a, _, _ := flowing(t)
	active := a.ID
	for range 45 { // more than two batches
		a.Invite(connector.TermsInput{Send: []string{"quote"}})
	}
	a.ID = active
	original := testkit.Must(a, connector.ShowIdentity.Call, connector.IdentityInput{})
	a.Store.Restore(true)

	own := testkit.Must(a, connector.ShowIdentity.Call, connector.IdentityInput{})
	if own.LogKey == original.LogKey || own.TLSKeys[0] == original.TLSKeys[0] || own.WitnessKey == original.WitnessKey || len(own.Endpoints) > 0 {
		t.Errorf("the copy has the identity %+v, and its original %+v", own.Identity, original.Identity)
	}
	a.View(func(v *op.View) {
		if open := connector.Open(v); len(open) > 0 {
			t.Errorf("%d connectors are open", len(open))
		}
	})
	if c := a.Connector(); c.State != connector.Revoked || c.Ended.Reason != connector.ReasonCopied || len(a.Store.Inherited()) != 46+1 {
		t.Errorf("got %+v, and %v are off", c, a.Store.Inherited())
	}
	wantImports(t, a, 0, 1)
	_ = testkit.Fails(t, fault.ConnectorInactive, a.Owner, connector.Resume.Call, connector.ResumeInput{ID: a.ID})
	_ = testkit.Fails(t, fault.ConnectorInactive, a.Owner, connector.Retry.Call, connector.RetryInput{ID: a.ID})

	// The new origin sorts before the old one.
	a.Store.System(audit.RegisterKey.Operation, audit.RegisterKeyInput{VerifierKey: own.LogKey})
	if keys := testkit.Must(a, audit.Keys.Call, audit.KeysInput{}).Keys; keys[len(keys)-1].VerifierKey != own.LogKey {
		t.Errorf("the newest key is not the last: %v", keys)
	}
	for _, cursor := range []string{"connector", "connector.x", "other.x"} {
		_ = testkit.Fails(t, fault.InvalidCursor, a.Store.Admin(), system.ListInherited.Call, system.InheritedInput{Paging: op.Paging{Cursor: cursor}})
	}
	a.Store.Verify()
}

func TestCopyKeepsItsFeatureLevel(t *testing.T) {
	for level := uint64(2); level <= system.Level; level++ {
		t.Run(fmt.Sprint(level), func(t *testing.T) {
			t.Parallel()
			s := testkit.At(t, level)
			s.Restore(true)
			raised, err := system.RaiseLevel.Call(t.Context(), s.Admin(), system.RaiseLevelInput{Level: min(level+1, system.Level)})
			if err != nil || raised.Before != level || fmt.Sprint(s.Inherited()) != "[mail]" {
				t.Errorf("got %+v, %v, and %v are off", raised, err, s.Inherited())
			}
			s.Verify()
		})
	}
}
