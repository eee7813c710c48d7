package server

import (
	"encoding/json"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/cluster/blobs"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/storage/blobfs"
	"github.com/weir-store/weir/storage/blobfs/blobtest"
	"github.com/weir-store/weir/tests/testkit"
)

// slowBody advances a clock at its end.
type slowBody struct {
	clock *testkit.Clock
	takes time.Duration
}

func (b slowBody) Read([]byte) (int, error) {
	b.clock.Advance(b.takes)
	return 0, io.EOF
}

func TestOnlyThePartsOfFilesOutliveTheirUpload(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	alice, lifetime := s.User("alice"), time.Duration(blob.UploadLifetime)*time.Microsecond
	parent, err := objects.Create.Call(t.Context(), alice, objects.CreateInput{Type: "note", Data: op.JSON(`{}`)})
	if err != nil {
		t.Fatal(err)
	}
	send := func(name string, in map[string]any, takes time.Duration) error {
		input, _ := json.Marshal(in) // texts and numbers cannot fail
		body := io.MultiReader(strings.NewReader("abc"), slowBody{s.Clock, takes})
		_, err := alice.Run(t.Context(), &op.Call{Op: name, Input: input, Body: body, BodySize: 3})
		return err
	}
	wantGarbage := func(when string, want, stored int) {
		t.Helper()
		var candidates []blobs.Garbage
		for id := range s.Config.Chunks.(*blobtest.Memory).All() {
			candidates = append(candidates, blobs.Garbage{Part: blobfs.Part{ID: id.Part}})
		}
		if confirmed, err := confirmGarbage(t.Context(), s.Gateway, candidates); len(confirmed) != want || len(candidates) != stored || err != nil {
			t.Errorf("%s, %d of %d parts are garbage, want %d of %d: %v", when, len(confirmed), len(candidates), want, stored, err)
		}
	}
	for _, length := range []int64{3, 4} {
		u, err := blob.CreateUpload.Call(t.Context(), alice, blob.CreateUploadInput{Length: &length, ObjectID: parent.ID, Key: "a"})
		if err == nil {
			err = send(blob.Append.Name, map[string]any{"id": u.ID, "offset": 0}, 0)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	file := map[string]any{"id": parent.ID, "key": "a"}
	if err := send(blob.Put.Name, file, lifetime-time.Minute); err != nil {
		t.Fatal(err)
	}
	s.RunDeadlines("upload")
	wantGarbage("before the uploads expire", 0, 3)
	if err := send(blob.Put.Name, file, lifetime+time.Minute); !fault.Is(err, fault.RequestTimeout) || lifetime >= blobs.Grace {
		t.Errorf("an upload whose chunks could be collected ends with %v", err)
	}
	s.RunDeadlines("upload")
	wantGarbage("after they have expired", 1, 3)
	s.System(audit.Begin.Operation, audit.BeginInput{Incarnation: 2, Backup: "daily", Digest: strings.Repeat("0", 64), Revision: s.Published()})
	wantGarbage("while the restored cluster is paused", 0, 3)
}

func TestNewClusterKeepsTheChunksOfALostState(t *testing.T) {
	t.Parallel()
	s := testkit.New(t)
	later := blobs.Garbage{Written: s.Clock.Now().Add(time.Hour)}
	confirmed, err := confirmGarbage(t.Context(), s.Gateway, []blobs.Garbage{{Written: s.Clock.Now().Add(-time.Hour)}, later})
	if len(confirmed) != 1 || confirmed[0] != later || err != nil {
		t.Errorf("the garbage is %v: %v", confirmed, err)
	}
}
