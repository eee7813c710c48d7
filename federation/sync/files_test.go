package sync

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/core/connector"
	"github.com/weir-store/weir/core/connector/exchange"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/tenancy/stored"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/tests/testkit"
)

var withFiles = connector.Extras{Files: new(true)}

// put uploads a file at the sender, and returns its ID.
func (s *sending) put(parent urn.ID, key, content string) urn.ID {
	s.t.Helper()

	call := op.Call{Op: blob.Put.Name, Body: strings.NewReader(content), BodySize: int64(len(content))}

	return urn.ID(testkit.Call(s.t, s.Owner, call, doc{"id": parent, "key": key})["id"].(string))
}

// wantFiles settles the connector, and downloads all files of a copy.
func (s *sending) wantFiles(origin urn.ID, want map[string]string) {
	s.t.Helper()
	s.settle()

	b := s.Other
	got := map[string]string{}
	copied := b.Imports()[origin].ID
	for in, more := (blob.ListInput{ID: copied}), true; more; {
		page := testkit.Must(b, blob.List.Call, in)
		for _, file := range page.Items {
			d, _ := blob.ParseImported(file.Data)
			got[d.Key] = s.download(copied, d.Key)
		}

		in.Cursor, more = string(page.NextCursor), page.HasMore
	}

	if !maps.Equal(got, want) {
		s.t.Fatalf("the copy has the files %.20q, want %.20q", got, want)
	}

	if status := s.Connector().Status; status.FilesWaiting != 0 || s.Flow().Out.Withdrawal != nil {
		s.t.Errorf("%d files wait, and the withdrawal is %v; want none", status.FilesWaiting, s.Flow().Out.Withdrawal)
	}
}

func (s *sending) download(parent urn.ID, key string) string {
	s.t.Helper()

	input, _ := op.Marshal(blob.GetInput{ID: parent, Key: key})
	reply, err := s.Other.Owner.Run(s.t.Context(), &op.Call{Op: blob.Get.Name, Input: input})
	if err != nil {
		s.t.Fatalf("download %s: %v", key, err)
	}
	defer reply.Stream.Close() //nolint:errcheck // it was read

	content, err := io.ReadAll(reply.Stream)
	if err != nil {
		s.t.Fatalf("read %s: %v", key, err)
	}

	return string(content)
}

// wantStored checks the bytes that count for the receiving organization, and that no other part is kept.
func (s *sending) wantStored(want int64) {
	s.t.Helper()

	s.Other.View(func(v *op.View) {
		var kept int64
		for part := range blob.PartsAfter(v, 0) {
			kept += part.Size
		}

		if counted := stored.Of(v, s.Other.OrgID).Bytes; counted != want || kept != want {
			s.t.Errorf("the receiver counts %d bytes and keeps %d, want %d", counted, kept, want)
		}
	})
}

// large returns content of some chunks, in which no two chunks are equal.
func large(chunks int) string {
	var b bytes.Buffer
	for i := 0; b.Len() < chunks*wire.MaxChunk-1000; i++ {
		fmt.Fprintf(&b, "%d,", i)
	}

	return b.String()
}

// untilBytes runs the data lane until it rests, and the partner has asked for bytes.
func (s *sending) untilBytes() {
	s.t.Helper()

	for steps := 0; s.step() || s.Flow().Out.Files == 0; steps++ {
		if steps == 50 {
			s.t.Fatal("the partner asks for no bytes")
		}
	}
}

func TestFilesTravelWithTheirObject(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		scan := large(3)
		file := s.put(id, "scan.dcm", scan)
		s.put(id, "empty", "")
		s.wantFiles(id, map[string]string{"scan.dcm": scan, "empty": ""})

		evidence := testkit.Must(s.Side, exchange.ObjectEvidence.Call, exchange.EvidenceInput{ID: file})
		if _, err := evidence.Verify(); err != nil {
			t.Errorf("the evidence for the file is invalid: %v", err)
		}

		do(t, s.Side, "file.update", doc{"id": id, "path": "scan.dcm", "key": "a/b.dcm"})
		s.put(id, "note", "first")
		s.wantFiles(id, map[string]string{"a/b.dcm": scan, "empty": "", "note": "first"})
		s.wantStored(int64(len(scan) + len("first")))

		s.put(id, "note", "second")
		do(t, s.Side, "file.delete", doc{"id": id, "key": "a/b.dcm"})
		s.wantFiles(id, map[string]string{"empty": "", "note": "second"})
		s.wantStored(int64(len("firstsecond")))

		// Two files exchange their keys.
		for _, rename := range [][2]string{{"note", "x"}, {"empty", "note"}, {"x", "empty"}} {
			do(t, s.Side, "file.update", doc{"id": id, "path": rename[0], "key": rename[1]})
		}

		s.wantFiles(id, map[string]string{"note": "", "empty": "second"})

		s.unshare(id)
		s.settle()
		s.wantStored(0)

		do(t, s.Side, "file.delete", doc{"id": id, "key": "note"})
		s.share(id)
		s.wantFiles(id, map[string]string{"empty": "second"})

		s.purge(fileWithKey(s, id, "empty"))
		s.wantFiles(id, map[string]string{})

		s.put(id, "last", "bytes")
		s.wantFiles(id, map[string]string{"last": "bytes"})
		s.purge(id)
		s.settle()
		s.wantStored(0)
		s.reconcile()
	})
}

func fileWithKey(s *sending, parent urn.ID, key string) urn.ID {
	return testkit.Must(s.Side, blob.List.Call, blob.ListInput{ID: parent, Key: key}).Items[0].ID
}

func TestTheTermFilesComesAndGoes(t *testing.T) {
	t.Parallel()

	inBothModes(t, connector.Extras{}, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		want := map[string]string{}
		for i := range 300 {
			want[fmt.Sprint(i)] = fmt.Sprint("content ", i)
			s.put(id, fmt.Sprint(i), want[fmt.Sprint(i)])
		}

		s.wantFiles(id, map[string]string{})

		do(t, s.Side, "connector.set_terms", doc{"id": s.ID, "files": true})
		s.wantFiles(id, map[string]string{})
		s.Other.Approve()
		s.wantFiles(id, want)

		sent := s.Flow().Out.Last
		do(t, s.Side, "connector.retry", doc{"id": s.ID, "compare": true})
		s.settle()
		if now := s.Flow().Out.Last; now != sent {
			t.Errorf("a comparison of equal sides has sent the items after %v up to %v", sent, now)
		}

		do(t, s.Other, "connector.set_terms", doc{"id": s.Other.ID, "files": false})
		s.wantFiles(id, map[string]string{})
		s.wantStored(0)
	})
}

func TestTransferResumesUnderANewLeader(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		scan := large(4)
		s.put(id, "scan", scan)
		s.untilBytes()
		s.stepFiles()
		s.stepFiles()

		if status := s.Connector().Status; status.FilesWaiting != 1 || status.Backlog != 1 {
			t.Errorf("during the transfer, the status is %+v", status)
		}

		next := sendingOf(t, s.Side)
		next.stepFiles()
		if got := next.files.current.offset; got != 2*wire.MaxChunk {
			t.Errorf("the new leader continues at %d, want %d", got, 2*wire.MaxChunk)
		}

		next.wantFiles(id, map[string]string{"scan": scan})
		next.wantStored(int64(len(scan)))
	})
}

func TestEndingsStopATransfer(t *testing.T) {
	t.Parallel()

	for name, end := range map[string]func(s *sending, id urn.ID){
		"unshare": (*sending).unshare,
		"purge":   (*sending).purge,
		"revoke":  func(s *sending, _ urn.ID) { do(s.t, s.Side, "connector.revoke", doc{"id": s.ID}) },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()

			inBothModes(t, withFiles, func(t *testing.T, s *sending) {
				id := s.Share("patient", `{}`)
				s.put(id, "done", "bytes")
				s.wantFiles(id, map[string]string{"done": "bytes"})
				copied := s.Other.Imports()[id].ID

				s.put(id, "scan", large(3))
				s.untilBytes()
				s.stepFiles()
				end(s, id)
				s.settle()
				s.settle()

				s.wantStored(0)
				if hasKey(s.Other, copied) {
					t.Error("the copy still has its key")
				}
			})
		})
	}
}

func TestWrongBytesAreRejected(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		file := s.put(id, "scan", large(2))
		s.untilBytes()
		s.stepFiles()

		s.files.current.reader = strings.NewReader(strings.Repeat("x", 2*wire.MaxChunk))
		s.wantFiles(id, map[string]string{})

		s.wantOutcome(file, "rejected digest-mismatch")
		s.wantStored(0)
	})
}

func TestFilesStayWithinTheQuota(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		b := s.Other
		limits := []doc{{"metric": "stored_bytes", "limit": 25}}
		b.Store.Call(b.Store.Admin(), "plan.set", doc{"name": "small", "currency": "EUR", "limits": limits})
		b.Store.Call(b.Store.Admin(), "subscription.set", doc{"id": b.OrgID, "plan": "small"})

		id := s.Share("patient", `{}`)
		ten := strings.Repeat("x", 10)
		ids := []urn.ID{s.put(id, "a", ten), s.put(id, "b", ten), s.put(id, "c", ten)}
		s.wantFiles(id, map[string]string{"a": ten, "b": ten})
		s.wantOutcome(ids[2], "rejected quota-exceeded")
		s.wantStored(20)

		b.View(func(v *op.View) {
			if left := state.Take(blob.StartedTransfers(v, b.Row().PrincipalID()), 1); len(left) > 0 {
				t.Error("a rejected file keeps its transfer")
			}
		})
	})
}

func TestRedactionOfFiles(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		s.put(id, "scan", "bytes")
		do(t, s.Side, "file.update", doc{"id": id, "path": "scan", "metadata": doc{"doctor": "planted"}})
		s.wantFiles(id, map[string]string{"scan": "bytes"})

		s.hide("metadata.doctor")
		s.wantFiles(id, map[string]string{"scan": "bytes"})

		file := testkit.Must(s.Other, blob.List.Call, blob.ListInput{ID: s.Other.Imports()[id].ID}).Items[0]
		versions := history(s.Other, file.ID)
		if strings.Contains(versions, "planted") || !slices.Contains(file.Redacted, "*") {
			t.Errorf("the file has the versions %s and the mark %q", versions, file.Redacted)
		}
	})
}

func TestConcurrentTransfersStayWithinTheQuota(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		b := s.Other
		content := large(2)
		limits := []doc{{"metric": "stored_bytes", "limit": len(content) + 10}}
		b.Store.Call(b.Store.Admin(), "plan.set", doc{"name": "small", "currency": "EUR", "limits": limits})
		b.Store.Call(b.Store.Admin(), "subscription.set", doc{"id": b.OrgID, "plan": "small"})

		id := s.Share("patient", `{}`)
		ids := []urn.ID{s.put(id, "a", content), s.put(id, "b", content)}
		s.untilBytes()

		first := wire.ChunkRequest{SHA256: fmt.Sprintf("%x", sha256.Sum256([]byte(content)))}
		first.Data = []byte(content[:wire.MaxChunk])

		var admitted []*exchange.Chunk
		var bodies blob.Bodies
		err := b.Store.Leading(t.Context(), func(v *op.View) error {
			bodies = op.UseIn[blob.Bodies](v)
			for _, file := range ids {
				first.ObjectID = string(file)
				_, chunk, err := exchange.CheckChunk(v, b.Row(), &first)
				if err != nil {
					return err
				}

				admitted = append(admitted, chunk)
			}

			return nil
		})
		if err != nil {
			t.Fatal(err)
		}

		for i, chunk := range admitted {
			part, err := bodies.Append(t.Context(), chunk.End, first.Data)
			if err == nil {
				in := blob.RecordInput{ID: chunk.UploadID, Body: part}
				_, err = blob.Record.Call(t.Context(), b.Store.Gateway.System(), in)
			}

			if (err == nil) != (i == 0) {
				t.Errorf("the transfer %d starts with the error %v", i, err)
			}
		}
	})
}

func TestLanePausesIfThePartnerAsksAgain(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		s.put(id, "scan", "bytes")
		s.untilBytes()
		s.stepFiles()

		// The transfer expires before the item is repeated.
		s.Other.Store.Clock.Advance(21 * time.Hour)
		s.Other.Store.RunDeadlines("")
		s.untilBytes()

		if _, _, err := s.files.step(t.Context()); err == nil {
			t.Error("the lane repeats the item again without a pause")
		}

		s.wantFiles(id, map[string]string{"scan": "bytes"})
	})
}

func TestLinksToFilesOfCopiesAreShort(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		id := s.Share("patient", `{}`)
		s.put(id, "scan", "bytes")
		s.settle()

		in := blob.LinkInput{ID: s.Other.Imports()[id].ID, Key: "scan", ExpiresIn: 604800}
		link := testkit.Must(s.Other, blob.Link.Call, in)
		s.Other.View(func(v *op.View) {
			if link.ExpiresAt > v.Time+5*state.Minute {
				t.Errorf("the link lasts from %s to %s", v.Time, link.ExpiresAt)
			}
		})
	})
}

func TestDownloadOfAnOutdatedFileIsMarked(t *testing.T) {
	t.Parallel()

	inBothModes(t, withFiles, func(t *testing.T, s *sending) {
		b := s.Other
		limits := []doc{{"metric": "stored_bytes", "limit": 10}}
		b.Store.Call(b.Store.Admin(), "plan.set", doc{"name": "small", "currency": "EUR", "limits": limits})
		b.Store.Call(b.Store.Admin(), "subscription.set", doc{"id": b.OrgID, "plan": "small"})

		id := s.Share("patient", `{}`)
		for _, content := range []string{"fits", "exceeds the quota"} {
			s.put(id, "scan", content)
			s.wantFiles(id, map[string]string{"scan": "fits"})

			d, err := files.Open(t.Context(), b.Owner, blob.GetInput{ID: b.Imports()[id].ID, Key: "scan"})
			if err != nil {
				t.Fatal(err)
			}

			if err := d.Close(); err != nil || d.Outdated != (content != "fits") {
				t.Errorf("after %q, outdated is %t, and the error %v", content, d.Outdated, err)
			}
		}
	})
}
