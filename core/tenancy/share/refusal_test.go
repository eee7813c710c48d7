package share_test

import (
	"crypto/sha256"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy/share"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestRefusedLinks(t *testing.T) { tenants.Run(t, "testdata/links.txt") }

// Concurrent calls all pass the check of the node that receives them.
func TestSingleUseIsCheckedAgainWhenItIsApplied(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	s.Play(`una share.create {"object_type":"org","object_id":"$org","relation":"viewer",` +
		`"expires_in":60,"single_use":true} token=token`)

	in := share.VerifyInput{Digest: sha256.Sum256([]byte(s.Names["token"]))}
	testkit.ExpectCode(t, "the first use", s.Execute("zoe", share.Verify.Operation, in), "")
	testkit.ExpectCode(t, "the second use", s.Execute("pat", share.Verify.Operation, in), fault.ShareConsumed)
}

func TestUnchangedOrRevokedLinkIsNotReverted(t *testing.T) {
	t.Parallel()
	s := tenants.OpenScripted(t)
	before := s.Solo.Engine.Published()
	s.Play(`una share.create {"object_type":"org","object_id":"$org","relation":"viewer","expires_in":60} link=share.id`)
	link := urn.ID(s.Names["link"])

	s.ExpectNothingToRevert("una", share.EntityShare, link, s.Solo.Engine.Published())

	s.Play(`una share.revoke {"id":"$link"}`)
	s.ExpectNothingToRevert("una", share.EntityShare, link, before)
}

func TestListOfLinksTakesOnlyItsOwnCursors(t *testing.T) {
	t.Parallel()
	admin := stage.New(t).Principal("root", op.Administer)

	in := share.ListInput{ObjectType: "doc", ObjectID: doc, Paging: op.Paging{Cursor: string(owner)}}
	_ = testkit.Fails(t, fault.InvalidCursor, admin, share.List.Call, in)
}

func TestMalformedIDNamesNoLink(t *testing.T) {
	t.Parallel()
	s := tenants.Open(t, testkit.New(t))
	links, _ := s.Solo.Catalog.Entity(share.EntityShare)

	tenants.Inspect(t, s, "una", func(v *op.View) {
		if got, ok := links.Load(v, "nonsense"); ok {
			t.Errorf("load the link nonsense: got %+v, want none", got)
		}
	})
}
