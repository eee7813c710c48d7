package backup_test

import (
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/feature"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/core/urn"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/size"
	"github.com/weir-store/weir/tests/testkit"
)

const (
	formerKeyring = "former_keyring_in_backup_place"
	otherPlaces   = "keyrings_in_other_places"
)

// eraseAndRotate erases a new user, and completes the rotation that follows.
func (n *node) eraseAndRotate(user urn.ID) urn.ID {
	n.t.Helper()
	n.Call(n.User(user), "object.create", in{"type": "note", "data": in{"text": "private"}})
	n.pass(day)
	id := n.Call(n.Admin(), "erasure.create", in{"subject_id": user, "reason": "r"})["id"]
	n.erase("status:erased")
	n.rotate(func() {})
	return urn.ID(id.(string))
}

// erasure continues an erasure, and returns it.
func (n *node) erasure(id urn.ID) erasure.Erasure {
	n.t.Helper()
	n.erase("")
	return must(erasure.Get.Call(n.t.Context(), n.Admin(), erasure.IDInput{ID: id}))
}

// confirmed checks that an erasure is confirmed, and which keyrings it names.
func (n *node) confirmed(id urn.ID, want ...string) {
	n.t.Helper()
	e := n.erasure(id)
	got := slices.DeleteFunc(e.Remains, func(name string) bool { return !strings.Contains(name, "keyring") })
	if e.Status != erasure.Confirmed || !slices.Equal(got, want) {
		n.t.Errorf("the erasure is %s, waits for %v, and names %v; want %v", e.Status, e.WaitingFor, got, want)
	}
}

func (n *node) manualBackup() {
	n.t.Helper()
	stream := must(system.OpenBackup(n.t.Context(), n.Admin(), system.BackupInput{Keyring: true}))
	must(io.Copy(io.Discard, stream))
	n.ok(stream.Close())
}

func TestACertificateWaitsForTheFormerKeyring(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	place := n.faultyPlace()
	place.refuse("delete")
	id := n.eraseAndRotate("sam")
	n.pass(time.Hour)
	if e := n.erasure(id); e.Status != erasure.Erased || !slices.Equal(e.WaitingFor, []string{"deletion of the former keyring"}) {
		t.Errorf("the erasure is %s, and waits for %v", e.Status, e.WaitingFor)
	}
	if h := n.health(); !strings.Contains(h.LastError, errRefused.Error()) {
		t.Errorf("the health is %+v", h)
	}
	place.fault = nil
	n.pass(time.Hour)
	n.confirmed(id)
	if rings := n.keyrings(); len(rings) != 1 || len(rings[0].Keyring.Epochs()) != 1 || n.health().LastError != "" {
		t.Errorf("the place has %d keyrings: %+v", len(rings), n.health())
	}
}

func TestACertificateNamesAKeyringThatCannotBeDeleted(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	place := n.faultyPlace()
	place.refuse("delete")
	id := n.eraseAndRotate("sam")
	for range 25 {
		n.pass(time.Hour)
		n.health()
	}
	n.confirmed(id, formerKeyring)
	place.fault = nil
	n.manualBackup()
	n.pass(day)
	n.confirmed(id, formerKeyring) // as it was signed
}

func TestACertificateNamesKeyringsInOtherPlaces(t *testing.T) {
	size.Long(t)
	t.Parallel()
	for name, c := range map[string]struct {
		prepare func(t *testing.T) *node
		want    []string
	}{
		"schedule only": {newSealed, nil},
		"manual backup": {func(t *testing.T) *node {
			t.Helper()
			n := newSealed(t)
			n.manualBackup()
			return n
		}, []string{otherPlaces}},
		"new place": {func(t *testing.T) *node {
			t.Helper()
			n := newSealed(t)
			n.pass(0)
			n.scheduler.Place = depot.Folder{Path: t.TempDir()}
			return n
		}, []string{otherPlaces}},
		"earlier level": {func(t *testing.T) *node {
			t.Helper()
			n := nodeOf(t, testkit.At(t, feature.KeyringSweep.Level()-1), recipient)
			n.Call(n.Admin(), "cluster.configure", in{"seal_content": true, "keyring_copied": true})
			n.Call(n.Admin(), "cluster.raise_level", in{"level": feature.KeyringSweep.Level()})
			return n
		}, []string{otherPlaces}},
		"restored beside newer backups": {func(t *testing.T) *node {
			t.Helper()
			n := newSealed(t)
			older := n.pass(0)
			n.pass(day)
			restored, _ := n.mustRestore(older, nil)
			restored.resume()
			return restored
		}, []string{otherPlaces, formerKeyring}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := c.prepare(t)
			n.confirmed(n.eraseAndRotate("sam"), c.want...)
		})
	}
}

func TestACertificateNamesThePlaceOfAnEndedSchedule(t *testing.T) {
	t.Parallel()
	n := newSealed(t)
	n.User("sam")
	n.pass(0)
	n.scheduler.Place = nil
	n.pass(0)
	id := n.Call(n.Admin(), "erasure.create", in{"subject_id": "sam", "reason": "r"})["id"]
	n.erase("status:erased")
	n.Call(n.Admin(), keys.Rotate.Name, in{"without_backup_keys": true})
	n.rotate(func() {})
	n.confirmed(urn.ID(id.(string)), formerKeyring)
}
