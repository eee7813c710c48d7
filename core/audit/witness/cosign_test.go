package witness_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/tests/testkit"
)

const origin = "log.example/l1"

func logKey(t *testing.T, name string, seed byte) *chain.Key {
	t.Helper()
	key, err := chain.NewKey(name, [32]byte{seed})
	if err != nil {
		t.Fatalf("creating the key of %s: %v", name, err)
	}

	return key
}

// submit asks for a cosignature of a log with one or two entries, and returns the error. With an old size, it sends the
// proof of the growth.
func submit(t *testing.T, s *testkit.Solo, key *chain.Key, old uint64, entries ...string) error {
	t.Helper()
	var peaks [][32]byte
	for i, entry := range entries {
		peaks = chain.Grow(peaks, uint64(i), chain.Leaf([]byte(entry)))
	}

	name, _, _ := strings.Cut(key.VerifierKey(), "+")
	note, err := key.Sign(&chain.Checkpoint{Origin: name, Size: uint64(len(entries)), Root: chain.Root(peaks)})
	if err != nil {
		t.Fatalf("signing %q: %v", entries, err)
	}

	submission := chain.Submission{Old: old, Note: note}
	if old == 1 && len(entries) == 2 {
		submission.Hashes = [][32]byte{chain.Leaf([]byte(entries[1]))}
	}

	in, err := op.Marshal(op.SignedRequest{Body: submission.Format()})
	if err != nil {
		t.Fatalf("encoding the request: %v", err)
	}
	_, err = s.As("").Run(t.Context(), &op.Call{Op: witness.AddCheckpoint.Name, Input: in})

	return err
}

func TestOnlyTheGrowthOfAKnownLogIsCosigned(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := logKey(t, origin, 1)
	testkit.Do(t, s.Admin(), witness.AddLog.Call, witness.AddLogInput{VerifierKey: key.VerifierKey()})

	for _, c := range []struct {
		name    string
		key     *chain.Key
		old     uint64
		entries string
		want    fault.Code
	}{
		{"an unknown log", logKey(t, "log.example/l2", 1), 0, "a", fault.NotFound},
		{"another key", logKey(t, origin, 2), 0, "a", fault.PermissionDenied},
		{"the first checkpoint", key, 0, "a", ""},
		{"a new beginning", key, 0, "x y", fault.GrowthMismatch},
		{"another root of the same size", key, 1, "x", fault.PreconditionFailed},
		{"the growth of another history", key, 1, "x b", fault.ValidationFailed},
		{"the growth", key, 1, "a b", ""},
		{"a smaller size", key, 2, "a", fault.MalformedRequest},
	} {
		testkit.ExpectCode(t, c.name, submit(t, s, c.key, c.old, strings.Fields(c.entries)...), c.want)
	}

	logs := testkit.Do(t, s.Admin(), witness.ListLogs.Call, witness.ListLogsInput{}).Logs
	if len(logs) != 1 || logs[0].Size != 2 {
		t.Errorf("the logs are %+v, want one of size 2", logs)
	}
}

func TestLogThatIsAddedAgainCannotBeginAnew(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := logKey(t, origin, 1)
	add := witness.AddLogInput{VerifierKey: key.VerifierKey()}
	_ = testkit.Fails(t, fault.PermissionDenied, s.User("alice"), witness.AddLog.Call, add)

	id := testkit.Do(t, s.Admin(), witness.AddLog.Call, add).ID
	testkit.ExpectCode(t, "the first checkpoint", submit(t, s, key, 0, "a"), "")

	testkit.Do(t, s.Admin(), witness.RemoveLog.Call, witness.LogInput{ID: id})
	testkit.ExpectCode(t, "the growth of a removed log", submit(t, s, key, 1, "a", "b"), fault.NotFound)

	testkit.Do(t, s.Admin(), witness.AddLog.Call, add)
	testkit.ExpectCode(t, "a new beginning", submit(t, s, key, 0, "x"), fault.GrowthMismatch)
	testkit.ExpectCode(t, "the growth", submit(t, s, key, 1, "a", "b"), "")
}

func TestRepeatsOfACheckpointAreLimited(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	key := logKey(t, origin, 1)
	testkit.Do(t, s.Admin(), witness.AddLog.Call, witness.AddLogInput{VerifierKey: key.VerifierKey()})
	testkit.ExpectCode(t, "the first checkpoint", submit(t, s, key, 0, "a"), "")

	for n := range 20 {
		testkit.ExpectCode(t, fmt.Sprint("repeat ", n+1), submit(t, s, key, 1, "a"), "")
	}
	testkit.ExpectCode(t, "repeat 21", submit(t, s, key, 1, "a"), fault.RateLimited)

	s.Clock.Advance(time.Minute)
	testkit.ExpectCode(t, "a repeat in the next minute", submit(t, s, key, 1, "a"), "")
}
