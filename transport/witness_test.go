package transport_test

import (
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"testing"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/witness"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/testkit"
	"github.com/weir-store/weir/worker"
	"github.com/weir-store/weir/worker/circuit"
	"github.com/weir-store/weir/worker/outbound"
	collect "github.com/weir-store/weir/worker/witness"
)

// foreignLog is a log of a third party, made with golang.org/x/mod alone.
type foreignLog struct {
	t           *testing.T
	origin, key string
	signer      note.Signer
	hashes      []tlog.Hash
}

// newForeignLog returns a log of 20 records. Logs with the same fork have the same records; all have the first five in common.
func newForeignLog(t *testing.T, seed uint64, fork string) *foreignLog {
	t.Helper()
	private, public, err := note.GenerateKey(testkit.NewRandom(seed), "sum.example")
	if err != nil {
		t.Fatal(err)
	}
	l := &foreignLog{t: t, origin: "example database tree", key: public}
	if l.signer, err = note.NewSigner(private); err != nil {
		t.Fatal(err)
	}
	for n := range int64(20) {
		hashes, err := tlog.StoredHashes(n, fmt.Append(nil, n, strings.Repeat(fork, int(n/5))), l)
		if err != nil {
			t.Fatal(err)
		}
		l.hashes = append(l.hashes, hashes...)
	}
	return l
}

func (l *foreignLog) ReadHashes(indexes []int64) (hashes []tlog.Hash, _ error) {
	for _, i := range indexes {
		hashes = append(hashes, l.hashes[i])
	}
	return hashes, nil
}

func (l *foreignLog) text(size int64) string {
	root, err := tlog.TreeHash(size, l)
	if err != nil {
		l.t.Fatal(err)
	}
	return fmt.Sprintf("%s\n%d\n%s\nan extension: e\u0301\n", l.origin, size, root)
}

func (l *foreignLog) sign(text string) string {
	signed, err := note.Sign(&note.Note{Text: text}, l.signer)
	if err != nil {
		l.t.Fatal(err)
	}
	return string(signed)
}

func (l *foreignLog) request(old, size int64) string {
	body := fmt.Sprintf("old %d\n", old)
	if old > 0 && old < size {
		proof, err := tlog.ProveTree(size, old, l)
		if err != nil {
			l.t.Fatal(err)
		}
		for _, h := range proof {
			body += h.String() + "\n"
		}
	}
	return body + "\n" + l.sign(l.text(size))
}

// submit sends a body as curl --data-binary does.
func (s *store) submit(body string) (status int, mediaType, answer string) {
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodPost, s.url+"/v1/witness/add-checkpoint", strings.NewReader(body))
	if err != nil {
		s.t.Error(err)
		return 0, "", ""
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	reply, err := loopback.Client.Do(r)
	if err != nil {
		s.t.Error(err)
		return 0, "", ""
	}
	defer reply.Body.Close() //nolint:errcheck // it is only read
	b, err := io.ReadAll(reply.Body)
	if err != nil {
		s.t.Error(err)
	}
	return reply.StatusCode, reply.Header.Get("Content-Type"), string(b)
}

func (s *store) witnessLog(l *foreignLog) witness.Log {
	s.t.Helper()
	added, err := witness.AddLog.Call(s.t.Context(), s.as(s.Root), witness.AddLogInput{VerifierKey: "\uFEFF" + l.key + "\r\n", Origin: l.origin})
	if err != nil {
		s.t.Fatal(err)
	}
	return added
}

// cosigns reports whether a line is a cosignature/v1 of a text, made now with the key that the cluster lists.
func (s *store) cosigns(line, text string) bool {
	s.t.Helper()
	list, err := witness.ListLogs.Call(s.t.Context(), s.as(s.Root), witness.ListLogsInput{})
	if err != nil {
		s.t.Fatal(err)
	}
	parts := strings.SplitN(list.WitnessKey, "+", 3)
	public, err := base64.StdEncoding.DecodeString(parts[2])
	if err != nil {
		s.t.Fatal(err)
	}
	raw, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(line, "— "+parts[0]+" "))
	now := s.Clock.Now().Unix()
	return err == nil && strings.HasSuffix(line, "\n") && public[0] == 4 && fmt.Sprintf("%x", raw[:4]) == parts[1] &&
		binary.BigEndian.Uint64(raw[4:]) == uint64(now) && ed25519.Verify(public[1:], fmt.Appendf(nil, "cosignature/v1\ntime %d\n%s", now, text), raw[12:])
}

func TestWitnessOfAForeignLog(t *testing.T) {
	s, l, fork, impostor := serve(t), newForeignLog(t, 1, ""), newForeignLog(t, 1, "x"), newForeignLog(t, 2, "")
	added := s.witnessLog(l)
	junk := "— other.example " + base64.StdEncoding.EncodeToString(make([]byte, 2432)) + "\n"
	for _, x := range []struct {
		name, body string
		status     int
		// want is the cosigned text, the size in a conflict, or a part of the problem.
		want string
	}{
		{"another root of the empty tree", "old 0\n\n" + l.sign(strings.Replace(l.text(1), "\n1\n", "\n0\n", 1)), 409, "another root"},
		{"the empty tree", l.request(0, 0), 200, l.text(0)},
		{"a proof from the empty tree", strings.Replace(l.request(3, 7), "old 3", "old 0", 1), 422, "consistency proof"},
		{"the first checkpoint", l.request(0, 7) + junk, 200, l.text(7)},
		{"the same again", l.request(7, 7), 200, l.text(7)},
		{"from an older size", l.request(0, 9), 409, "7\n"},
		{"from a newer size", l.request(8, 9), 409, "7\n"},
		{"smaller than the old size", l.request(7, 6), 400, "old size"},
		{"a fork of the same size", fork.request(7, 7), 409, "another root"},
		{"a larger fork", fork.request(7, 12), 422, "consistency proof"},
		{"no proof", "old 7\n\n" + l.sign(l.text(12)), 422, "consistency proof"},
		{"another key", impostor.request(7, 12), 403, "signature"},
		{"a changed text", strings.Replace(l.request(7, 12), "an extension", "another", 1), 403, "signature"},
		{"another origin", "old 0\n\n" + l.sign("x"+l.text(7)), 404, "witnessed_log.add"},
		{"a long text", "old 7\n\n" + l.sign(l.text(7)+strings.Repeat("x", 5000)+"\n"), 400, "4096"},
		{"an empty line", "old 7\n\n" + l.sign(l.text(7)+"\nx\n"), 400, "empty line"},
		{"leading zeros", strings.Replace(l.request(7, 12), "old 7", "old 07", 1), 400, "old <size>"},
		{"CRLF", strings.ReplaceAll(l.request(7, 12), "\n", "\r\n"), 400, "CRLF"},
		{"not UTF-8", "old 7\n\n\xff", 400, "UTF-8"},
		{"a zero byte", "old 7\n\n\x00", 400, "signed note"},
		{"no body", "", 400, "old <size>"},
		{"growth", l.request(7, 12), 200, l.text(12)},
	} {
		before := s.Length()
		status, mediaType, answer := s.submit(x.body)
		isSize := strings.HasSuffix(x.want, "\n") && status == http.StatusConflict
		switch {
		case status != x.status, isSize != (mediaType == "text/x.tlog.size"), isSize && answer != x.want:
			t.Errorf("%s: %d %s %s", x.name, status, mediaType, answer)
		case status == http.StatusOK && (!strings.HasPrefix(mediaType, "text/plain") || s.Length() != before+1 || !s.cosigns(answer, x.want)):
			t.Errorf("%s: %s %q is not a cosignature after one log entry", x.name, mediaType, answer)
		case status != http.StatusOK && (s.Length() != before || !strings.Contains(strings.NewReplacer(`\u003c`, "<", `\u003e`, ">").Replace(answer), x.want)):
			t.Errorf("%s: %s, after %d log entries", x.name, answer, s.Length()-before)
		}
	}

	if _, err := witness.RemoveLog.Call(t.Context(), s.as(s.Root), witness.LogInput{ID: added.ID}); err != nil {
		t.Fatal(err)
	}
	if status, _, answer := s.submit(l.request(12, 13)); status != http.StatusNotFound {
		t.Errorf("after the removal: %d %s", status, answer)
	}
	s.witnessLog(impostor)
	if status, _, answer := s.submit(impostor.request(0, 13)); answer != "12\n" {
		t.Errorf("a new key starts again: %d %s", status, answer)
	}
	in := witness.AddCheckpointInput{SignedRequest: op.SignedRequest{Body: impostor.request(12, 13) + junk}}
	if out, err := witness.AddCheckpoint.Call(t.Context(), s.as(s.Root), in); err != nil || !s.cosigns(string(out.Body), l.text(13)) {
		t.Errorf("with the client: %q, %v", out.Body, err)
	}
	list, err := witness.ListLogs.Call(t.Context(), s.as(s.Root), witness.ListLogsInput{})
	if err != nil || len(list.Logs) != 1 || list.Logs[0].Size != 13 || list.Logs[0].Checkpoint != impostor.sign(l.text(13)) {
		t.Errorf("got %+v, %v", list, err)
	}
	s.Verify()
}

// Of concurrent checkpoints that continue the same size, one is cosigned.
func TestWitnessCosignsOneHistory(t *testing.T) {
	s := serve(t)
	s.witnessLog(newForeignLog(t, 1, ""))
	var all sync.WaitGroup
	statuses := make([]int, 16)
	for i := range statuses {
		body := newForeignLog(t, 1, fmt.Sprint(i)).request(0, 10)
		all.Go(func() { statuses[i], _, _ = s.submit(body) })
	}
	all.Wait()
	if text := fmt.Sprint(statuses); strings.Count(text, "200") != 1 || strings.Count(text, "409") != len(statuses)-1 {
		t.Errorf("the statuses are %v", statuses)
	}
}

// Checkpoints are public, so their repetition must not fill the log.
func TestWitnessLimitsRepetitions(t *testing.T) {
	s, l := serve(t), newForeignLog(t, 1, "")
	s.witnessLog(l)
	s.submit(l.request(0, 10))
	before := len(s.Entries)
	for range 30 {
		s.submit(l.request(10, 10))
	}
	if status, _, _ := s.submit(l.request(10, 11)); status != http.StatusOK || len(s.Entries) != before+21 {
		t.Errorf("status %d for a new size, after %d entries", status, len(s.Entries)-before)
	}
}

func TestOneClusterWitnessesAnother(t *testing.T) {
	s, other, ctx := testkit.New(t), serve(t), t.Context()
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	signer := &worker.Signer{Store: s.Gateway, Seed: testkit.Seeds{}.Seed}
	check(nil, signer.Sign(ctx))
	keys, err := audit.Keys.Call(ctx, s.Admin(), audit.KeysInput{})
	check(nil, err)
	check(witness.AddLog.Call(ctx, other.Admin(), witness.AddLogInput{VerifierKey: keys.Keys[0].VerifierKey}))
	list, err := witness.ListLogs.Call(ctx, other.Admin(), witness.ListLogsInput{})
	check(nil, err)
	check(witness.Add.Call(ctx, s.Admin(), witness.AddInput{Name: "other", URL: other.url + "/v1/witness", VerifierKey: list.WitnessKey, AllowInternal: true}))
	var c *collect.Collector
	for i, user := range []urn.ID{"ann", "ben", "cay"} {
		if i%2 == 0 { // a new leader learns the size from the conflict
			c = &collect.Collector{Store: s.Gateway, Outbound: outbound.Config{Circuits: &circuit.Board{}}, Log: slog.New(slog.DiscardHandler)}
		}
		s.User(user)
		check(nil, signer.Sign(ctx))
		check(c.Collect(ctx))
		page, err := audit.Checkpoints.Call(ctx, s.Admin(), audit.CheckpointsInput{Order: "-size"})
		if err != nil || len(page.Items[0].Cosignatures) != 1 {
			t.Fatalf("after %s: %+v, %v", user, page.Items, err)
		}
	}
}
