package backups_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/tests/testkit"
)

// report sends a step of a node that takes a backup each hour, and returns the error.
func report(t *testing.T, s *testkit.Solo, server string, in backups.ReportInput) error {
	t.Helper()
	in.Node = backups.Node{ServerID: server, Seconds: 3600, Keyring: true}
	in.Members = []string{"n1.a", "n2.a"}
	_, err := backups.Report.Call(t.Context(), s.Gateway.System(), in)

	return err
}

// attempt reports a schedule, a claim and the end of an attempt of the first node.
func attempt(t *testing.T, s *testkit.Solo, end backups.ReportInput) {
	t.Helper()
	end.Step = backups.StepEnd

	for _, in := range []backups.ReportInput{{Step: backups.StepSchedule}, {Step: backups.StepClaim}, end} {
		testkit.ExpectCode(t, in.Step, report(t, s, "n1.a", in), "")
	}
}

func expectReasons(t *testing.T, s *testkit.Solo, when string, want ...string) backups.HealthReport {
	t.Helper()
	health := testkit.Do(t, s.Admin(), backups.Health.Call, backups.HealthInput{})
	if !slices.Equal(health.Reasons, want) {
		t.Errorf("the health %s has the reasons %q, want %q", when, health.Reasons, want)
	}

	return health
}

func verified(id string, ok bool) backups.ReportInput {
	return backups.ReportInput{
		Backup:   &backups.Backup{ID: id, Revision: 1},
		Verified: &ok,
		Keyring:  &backups.Keyring{Fingerprint: "f", ServerID: "n1.a", Digest: "d"},
	}
}

func TestOneNodeHasTheClaim(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)

	for i, c := range []struct {
		after        time.Duration
		server, step string
		want         fault.Code
	}{
		{0, "n1.a", backups.StepEnd, fault.PreconditionFailed},
		{0, "n1.a", backups.StepClaim, ""},
		{0, "n2.a", backups.StepClaim, fault.PreconditionFailed},
		{0, "n2.a", backups.StepRelease, fault.PreconditionFailed},
		{backups.Lease / 2, "n1.a", backups.StepClaim, ""},
		{backups.Lease / 2, "n2.a", backups.StepClaim, fault.PreconditionFailed},
		{backups.Lease, "n2.a", backups.StepEnd, fault.PreconditionFailed},
		{0, "n2.a", backups.StepClaim, ""},
		{0, "n1.a", backups.StepEnd, fault.PreconditionFailed},
		{0, "n2.a", backups.StepRelease, ""},
		{0, "n1.a", backups.StepClaim, ""},
	} {
		s.Clock.Advance(c.after)
		err := report(t, s, c.server, backups.ReportInput{Step: c.step})
		testkit.ExpectCode(t, fmt.Sprintf("step %d, %s of %s", i, c.step, c.server), err, c.want)
	}
}

func TestHealthFollowsTheAttempts(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	_ = testkit.Fails(t, fault.PermissionDenied, s.User("alice"), backups.Health.Call, backups.HealthInput{})
	expectReasons(t, s, "of a new cluster", backups.NoBackup, backups.KeyringNotStored)

	attempt(t, s, verified("b1", true))
	expectReasons(t, s, "after a backup")

	s.Clock.Advance(2*time.Hour + time.Second)
	attempt(t, s, backups.ReportInput{Error: "full"})
	health := expectReasons(t, s, "after two intervals", backups.TooOld)
	if health.OK || health.Failures != 1 || health.LastError != "full" || health.LastBackup != "b1" {
		t.Errorf("the health after a failure is %+v, want one failure with its error after b1", health)
	}

	attempt(t, s, verified("b2", false))
	expectReasons(t, s, "after a failed verification", backups.VerifyFailed)

	attempt(t, s, verified("b3", true))
	health = expectReasons(t, s, "after a verified backup")
	if !health.OK || health.Failures != 0 || health.LastError != "" {
		t.Errorf("the health after a success is %+v, want no failure", health)
	}
}

func TestInspectionsFindMissingBackupsAndSeparatePlaces(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	attempt(t, s, verified("b1", true))

	for _, c := range []struct {
		server string
		found  backups.Inspection
		want   []string
	}{
		{"n2.a", backups.Inspection{Lacks: "b1"}, []string{backups.PlaceNotShared}},
		{"n1.a", backups.Inspection{Lacks: "b1"}, []string{backups.BackupMissing}},
		{"n2.a", backups.Inspection{}, []string{backups.PlaceNotShared}},
		{"n1.a", backups.Inspection{}, nil},
		{
			"n1.a",
			backups.Inspection{Fork: &backups.Fork{Incarnation: 2, Count: 1, Backups: []string{"b9"}}},
			[]string{backups.Forked},
		},
	} {
		err := report(t, s, c.server, backups.ReportInput{Step: backups.StepSchedule, Inspection: &c.found})
		testkit.ExpectCode(t, "inspection", err, "")
		expectReasons(t, s, fmt.Sprintf("after %s found %+v", c.server, c.found), c.want...)
	}
}
