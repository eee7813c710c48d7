package org_test

import (
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/tenancy"
	"github.com/weir-store/weir/core/tenancy/org"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/fixture/tenants"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/tests/testkit/stage"
)

func TestAdoptionNeedsConsent(t *testing.T) { tenants.Run(t, "testdata/adopt.txt") }

func TestAdoptionChecksAtMost5000Shares(t *testing.T) {
	t.Parallel()
	s := newOrgStage(t)
	id := createOrg(s, ann, "acme").Org.ID

	notes := make([]urn.ID, 100)
	for i := range notes {
		notes[i] = stage.Must(s, ann, objects.Create.Call, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)}).ID
	}

	for range 51 {
		team := stage.Must(s, ann, tenancy.Create.Call, tenancy.CreateInput{Name: "team", ParentID: id}).ID
		for _, note := range notes {
			stage.Must(s, ann, tenancy.Project.Call, tenancy.ProjectInput{ID: team, ObjectID: note})
		}
	}

	err := testkit.Fails(t, fault.LimitExceeded, s.As(ann), org.Adopt.Call, org.AdoptInput{ID: id, ObjectIDs: notes})
	testkit.EqualText(t, testkit.Member(err, "max_shares"), 5000)

	stage.Must(s, ann, org.Adopt.Call, org.AdoptInput{ID: id, ObjectIDs: notes[:10]})
}
