package blobs

import (
	"bytes"
	"errors"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/storage/blobfs"
)

var errUnavailable = errors.New("unavailable")

// classOf returns the meaning of an error for the caller of a store.
func classOf(err error) error {
	for _, known := range []error{nil, blobfs.ErrMissing, blobfs.ErrDamaged, blobfs.ErrNoRoom} {
		if errors.Is(err, known) {
			return known
		}
	}
	return errUnavailable
}

func TestPutNeedsAMajorityOfTheVoters(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		roles, states, copies string
		want                  error
	}{
		{"v", "+", "+", nil},
		{"vv", "+d", "+-", errUnavailable},
		{"vvv", "+++", "+++", nil},
		{"vvv", "+d+", "+-+", nil},
		{"vvv", "++f", "++-", nil},
		{"vvv", "+dd", "+--", errUnavailable},
		{"vvv", "+sd", "+--", errUnavailable},
		{"vvv", "+ff", "+--", blobfs.ErrNoRoom},
		{"vvv", "fdd", "---", blobfs.ErrNoRoom},
		{"vvvl", "+dd+", "+---", errUnavailable},
		{"lvvv", "++dd", "++--", errUnavailable},
		{"lvvv", "+++d", "+++-", nil},
		{"vvvvv", "+s+d+", "+-+-+", nil},
		{"vvvvv", "+s+dd", "+-+--", errUnavailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, tc.roles)
			id, chunk := newChunk(100)
			c.spoil(id, tc.states)
			err := c.nodes[0].Put(t.Context(), id, chunk)
			synctest.Wait()
			if !errors.Is(classOf(err), tc.want) || c.copies(id) != tc.copies {
				t.Errorf("%+v: got %v and the copies %s", tc, err, c.copies(id))
			}
		})
	}
}

func TestRoomLeavesTwiceTheLimitOfWrites(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "v")
		for size, want := range map[int64]error{-1: nil, 8 * needed: nil, 8*needed + 1: blobfs.ErrNoRoom, 1<<63 - 1: blobfs.ErrNoRoom} {
			if err := c.nodes[0].Room(size); !errors.Is(err, want) {
				t.Errorf("%d bytes: got %v, want %v", size, err, want)
			}
		}
	})
}

func TestAStalledMemberNeitherDelaysNorHoldsMoreThanItsWindow(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "vvv")
		c.run()
		resume, began := c.stall(2), time.Now()
		for range 2 * peerWindow / blobfs.ChunkSize {
			id, chunk := newChunk(blobfs.ChunkSize)
			if err := c.nodes[0].Put(t.Context(), id, chunk); err != nil {
				t.Fatal(err)
			}
			c.commit(id)
		}
		synctest.Wait()
		if held := c.nodes[2].held.Load(); held > peerWindow || time.Since(began) > 0 {
			t.Errorf("%d bytes wait, and the uploads waited %s", held, time.Since(began))
		}
		resume()
		time.Sleep(2 * scanEvery)
		c.wantStatus(2, Status{})
		if c.nodes[2].Fetched() == 0 {
			t.Error("the skipped chunks were not fetched")
		}
	})
}

func TestDeleteOvertakesACopy(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "vvv")
		kept, _ := c.upload()
		resume := c.stall(2)
		id, chunk := newChunk(100)
		n := c.nodes[0]
		if err := errors.Join(n.Put(t.Context(), id, chunk), n.Delete(t.Context(), upTo(id)), n.Delete(t.Context(), upTo(kept))); err != nil {
			t.Fatal(err)
		}
		resume()
		if c.copies(id) != "---" || c.copies(kept) != "+++" {
			t.Errorf("the refused part has the copies %s, the referenced one %s", c.copies(id), c.copies(kept))
		}
	})
}

func TestGetFindsAnIntactCopy(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		states, copies string
		want           error
	}{
		{"+dd", "+++", nil},
		{"-++", "+++", nil},
		{"xx+", "+x+", nil},
		{"-s+", "+++", nil},
		{"xd+", "+++", nil},
		{"xxx", "xxx", blobfs.ErrDamaged},
		{"---", "---", blobfs.ErrDamaged},
		{"x-d", "x-+", errUnavailable},
		{"-xs", "-x+", errUnavailable},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, "vvv")
			id, chunk := c.upload()
			c.spoil(id, tc.states)
			began := time.Now()
			got, err := c.nodes[0].Get(t.Context(), id)
			if !errors.Is(classOf(err), tc.want) || c.copies(id) != tc.copies {
				t.Errorf("%+v: got %v and the copies %s", tc, err, c.copies(id))
			}
			if err == nil && (!bytes.Equal(got, chunk) || time.Since(began) > headStart) {
				t.Errorf("%+v: got %x after %s", tc, got, time.Since(began))
			}
		})
	}
}

func TestAnEmptiedFolderFillsAgain(t *testing.T) {
	t.Parallel()
	for _, limit := range []int{maxBacklog, 3} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, "vvv")
			n := c.nodes[2]
			n.lacking.limit = limit
			c.run()
			var ids []blobfs.ChunkID
			for range 10 {
				id, _ := c.upload()
				ids = append(ids, id)
			}
			c.wantStatus(2, Status{})
			n.free.Store(needed)
			if err := os.RemoveAll(n.path); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Minute)
			c.wantStatus(2, Status{Missing: len(ids)})
			n.free.Store(2 * needed) // too little for uploads, but enough for repairs
			time.Sleep(time.Minute)
			c.wantStatus(2, Status{})
			for _, id := range ids {
				if c.copies(id) != "+++" {
					t.Errorf("limit %d: the copies are %s", limit, c.copies(id))
				}
			}
		})
	}
}

func TestLostChunksDoNotKeepOthersFromBeingFetched(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "vl")
		c.nodes[1].lacking.limit = 3
		for range 10 {
			id, _ := newChunk(1)
			c.commit(id)
		}
		c.run()
		id, _ := c.upload()
		time.Sleep(time.Minute)
		c.wantStatus(1, Status{Missing: 10})
		if c.copies(id) != "++" {
			t.Errorf("the copies are %s", c.copies(id))
		}
	})
}

func TestAnIdleNodeLooksUpFewChunks(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "v")
		id, _ := c.upload()
		for range 10 * batchChunks {
			c.commit(id)
		}
		c.run()
		c.wantStatus(0, Status{})

		c.looked.Store(0)
		time.Sleep(10 * scanEvery)
		synctest.Wait()
		if looked := c.looked.Load(); looked == 0 || looked > 10*sweepChunks {
			t.Errorf("ten scans looked up %d parts, want 1 to %d", looked, 10*sweepChunks)
		}
	})
}

func TestScrubHasChunksRepaired(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := newCluster(t, "vvv")
		c.run()
		repairable, _ := c.upload()
		lost, _ := c.upload()
		c.spoil(repairable, "xx+")
		c.spoil(lost, "xxx")
		if err := c.nodes[0].Scrub(t.Context(), func(int) error { return nil }); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		c.wantStatus(0, Status{Damaged: 1})
		if c.copies(repairable)[0] != '+' {
			t.Errorf("the copies are %s", c.copies(repairable))
		}
		c.wantStatus(2, Status{Damaged: 1}) // found when it was asked for the chunk
	})
}

func TestCanSpareNeedsAMajorityOfTheOthers(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct {
		roles, states string
		ahead         uint64
		want          bool
	}{
		{"vvvv", "+++d", 0, true},
		{"vvvv", "++-d", 0, true},
		{"vvvv", "+--+", 0, false},
		{"vvvv", "+s-d", 0, false},
		{"vvvv", "+++d", 1, false},
		{"vvlv", "+-+d", 0, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, tc.roles)
			id, chunk := newChunk(100)
			for _, n := range c.nodes {
				if err := n.Dir.Put(t.Context(), id, chunk); err != nil {
					t.Fatal(err)
				}
				n.free.Store(0) // no repairs
			}
			c.spoil(id, tc.states)
			c.run()
			if got := c.nodes[0].CanSpare(t.Context(), "3", c.commit(id)+tc.ahead); got != tc.want {
				t.Errorf("%+v: got %t", tc, got)
			}
		})
	}
}

func FuzzHandlers(f *testing.F) {
	id, chunk := newChunk(10)
	f.Add(append(append(id.Part[:], 0), chunk...))
	f.Add(append(append(id.Part[:], 1), chunk...))
	f.Add(append(id.Part[:], 64))
	f.Add([]byte("1"))
	f.Fuzz(func(t *testing.T, payload []byte) {
		synctest.Test(t, func(t *testing.T) {
			c := newCluster(t, "v")
			for _, method := range []string{methodStatus, methodPut, methodGet, methodDelete} {
				_, err := c.call(t.Context(), "0", method, payload)
				if _, ok := fault.Of(err); err != nil && (!ok || fault.Is(err, fault.DataDamaged)) {
					t.Errorf("%s: %v", method, err)
				}
			}
		})
	})
}
