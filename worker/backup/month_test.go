package backup_test

import (
	"context"
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/weir-store/weir/core/backups"
	"github.com/weir-store/weir/core/erasure"
	"github.com/weir-store/weir/core/integrations"
	"github.com/weir-store/weir/core/keys"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	depot "github.com/weir-store/weir/storage/backup"
	"github.com/weir-store/weir/tests/size"
)

var (
	monthHours = flag.Int("hours", size.Of(8, 36), "the simulated hours of TestAMonthOfBackups; a month has 720")
	monthSeed  = flag.Uint64("month-seed", 1, "its seed")
)

// history has the values of something with the revisions that wrote them, oldest first.
type history []struct {
	revision uint64
	value    string
}

func (h *history) add(revision uint64, value string) {
	*h = append(*h, history{{revision, value}}...)
}

// at returns the value at a revision; empty before the first.
func (h history) at(revision uint64) (value string) {
	for _, x := range h {
		if x.revision <= revision {
			value = x.value
		}
	}
	return value
}

type person struct {
	id    urn.ID
	token string
	names history
	// erasure is set once it is requested.
	erasure urn.ID
}

type personalNote struct {
	id     urn.ID
	owner  *person
	texts  history
	file   history
	purged bool
}

func (x *personalNote) gone() bool { return x.purged || x.owner.erasure != "" }

// month is a node with an hourly schedule, and a model of its data.
type month struct {
	*node
	random  *rand.Rand
	place   *faulty
	people  []*person
	notes   []*personalNote
	plugin  urn.ID
	modules history
	// certified has the erasures whose certificate was compared with the place.
	certified map[urn.ID]bool
}

// TestAMonthOfBackups changes a node at random, and injects a fault in about every second hour. Each hour must end with a backup
// once the fault is over, and each backup that is kept must restore to the state of its revision, without what was erased since.
func TestAMonthOfBackups(t *testing.T) {
	size.Long(t)
	t.Parallel()
	m := &month{node: newOnDisk(t), random: rand.New(rand.NewPCG(*monthSeed, 0)), certified: map[urn.ID]bool{}}
	m.scheduler.Every, m.scheduler.Keep = time.Hour, time.Duration(*monthHours)*time.Hour/3
	m.place = m.faultyPlace()
	m.upgradePlugin()
	events := []func(){m.eraseSomeone, m.requestRotation, m.compact, m.upgradePlugin, m.purgeNote}
	for hour := range *monthHours {
		began := read(m.node, backups.Load).Last.ID
		m.write()
		if hour < len(events) { // a short run has each event too
			events[hour]()
		} else if pick := m.random.IntN(3 * len(events)); pick < len(events) {
			events[pick]()
		}
		m.Clock.Advance(time.Hour)
		m.injectFault()
		m.settle()
		if h := m.health(); h.LastBackup == began {
			t.Fatalf("hour %d has no backup: %+v", hour, h)
		}
	}
	m.requestRotation() // the last erasure may wait for the daily one
	m.settle()
	for _, p := range m.people {
		if p.erasure != "" && !m.certified[p.erasure] {
			t.Errorf("the erasure of %s is %+v", p.id, m.erasure(p.erasure))
		}
	}
	m.restoreAll()
}

func (m *month) living() []*personalNote {
	return slices.DeleteFunc(slices.Clone(m.notes), (*personalNote).gone)
}

// write adds a note of a new person or of an earlier one, and changes another note.
func (m *month) write() {
	text := fmt.Sprint("text ", m.Published(), ".")
	var owner *person
	if living := m.living(); len(living) > 0 {
		x := living[m.random.IntN(len(living))]
		m.Call(m.As(x.owner.token), "object.update", in{"id": x.id, "data": in{"text": "changed " + text}})
		x.texts.add(m.Published(), "changed "+text)
		if m.random.IntN(2) == 0 {
			owner = x.owner
		}
	}
	if owner == nil {
		name := "Person " + text
		owner = &person{id: urn.ID(m.Call(m.Admin(), "principal.create", in{"kind": "user", "display_name": name})["id"].(string))}
		owner.names.add(m.Published(), name)
		owner.token = m.Call(m.Admin(), "key.create", in{"id": owner.id, "name": "k"})["token"].(string)
		m.people = append(m.people, owner)
	}
	x := &personalNote{owner: owner}
	x.id = urn.ID(m.Call(m.As(owner.token), "object.create", in{"type": "note", "data": in{"text": text}})["id"].(string))
	x.texts.add(m.Published(), text)
	if m.random.IntN(3) == 0 {
		m.attachAs(m.As(owner.token), x.id, text)
		x.file.add(m.Published(), text)
	}
	m.notes = append(m.notes, x)
}

func (m *month) eraseSomeone() {
	living := m.living()
	p := living[m.random.IntN(len(living))].owner
	p.erasure = urn.ID(m.Call(m.Admin(), "erasure.create", in{"subject_id": p.id, "reason": "r"})["id"].(string))
	m.erase("")
}

func (m *month) requestRotation() {
	if read(m.node, keys.RotationOf).Began == 0 {
		m.Call(m.Admin(), keys.Rotate.Name, in{})
	}
}

func (m *month) compact() { m.ok(m.member.Files.Rewrite(m.t.Context())) }

func (m *month) upgradePlugin() {
	p := m.install(m.plugin, fmt.Sprint(m.Published()))
	m.plugin = p.ID
	m.modules.add(m.Published(), p.Digest)
}

func (m *month) purgeNote() {
	living := m.living()
	x := living[m.random.IntN(len(living))]
	m.Call(m.As(x.owner.token), "object.delete", in{"id": x.id})
	m.Call(m.As(x.owner.token), "object.purge", in{"id": x.id})
	x.purged = true
}

// injectFault lets the tasks run while the place fails, or until the node is killed at a request to it.
func (m *month) injectFault() {
	defer func() { m.place.fault = nil }()
	switch m.random.IntN(6) {
	case 0:
		m.place.refuse([]string{"put", "get", "delete"}[m.random.IntN(3)])
	case 1:
		m.place.fault = func(string, string) error {
			if m.random.IntN(8) == 0 {
				return errRefused
			}
			return nil
		}
	case 2:
		m.kill(m.random.IntN(12))
		return
	default:
		return
	}
	for range 6 {
		m.runTasks(m.t.Context())
	}
}

// kill ends the tasks after some changes of the place, without any cleanup there, and starts them again.
func (m *month) kill(after int) {
	ctx, cancel := context.WithCancel(m.t.Context())
	defer cancel()
	m.place.fault = func(method, _ string) error {
		if method != "get" {
			after--
		}
		if after < 0 {
			cancel()
		}
		return ctx.Err()
	}
	for i := 0; i < 6 && ctx.Err() == nil; i++ {
		m.runTasks(ctx)
	}
	killed := m.node
	m.node = start(m.t, m.Solo, m.stored, recipient, m.place)
	m.scheduler.Settings, m.member.Files = killed.scheduler.Settings, killed.member.Files
}

// runTasks runs each task once. A certificate must be true from the moment at which it is signed.
func (m *month) runTasks(ctx context.Context) {
	m.Clock.Advance(time.Minute / 2)
	m.erase("")
	for _, p := range m.people {
		if p.erasure != "" && !m.certified[p.erasure] {
			m.checkCertificate(p.erasure)
		}
	}
	must(m.rotator.Step(ctx))
	m.ok(m.member.Sync(ctx))
	m.ok(m.member.Rewrite(ctx))
	_, err := m.scheduler.Step(ctx)
	if ctx.Err() == nil {
		m.ok(err)
	}
}

// settle runs the tasks without faults until the rotation has ended, and a backup has succeeded within the hour.
func (m *month) settle() {
	for range 120 {
		m.runTasks(m.t.Context())
		s, r := read(m.node, backups.Load), read(m.node, keys.RotationOf)
		recent := m.Clock.Now().Sub(time.UnixMicro(int64(s.Last.At))) < time.Hour
		if recent && r.Began == 0 && s.Sweep.Epoch == r.Last.Epoch && !s.Damaged {
			m.runTasks(m.t.Context())
			return
		}
	}
	m.t.Fatalf("the tasks do not settle: %+v, %+v", read(m.node, backups.Load), read(m.node, keys.RotationOf))
}

func (m *month) checkCertificate(id urn.ID) {
	e := must(erasure.Get.Call(m.t.Context(), m.Admin(), erasure.IDInput{ID: id}))
	if e.Status != erasure.Confirmed {
		return
	}
	m.certified[id] = true
	fault, retired := m.place.fault, read(m.node, keys.RotationOf).Last.Epoch
	m.place.fault = nil
	for _, ring := range m.keyrings() {
		if _, has := ring.Keyring.EpochKey(retired); has {
			m.t.Errorf("%s is confirmed, but the place has the key of epoch %d", id, retired)
		}
	}
	m.place.fault = fault
}

func (m *month) restoreAll() {
	restored, t := 0, m.t
	for _, l := range must(depot.List(t.Context(), m.place)) {
		m.ok(l.Err)
		if l.Manifest == nil { // of a node that was killed
			continue
		}
		restored++
		t.Run(l.ID, func(t *testing.T) {
			n := *m.node
			n.t = t
			m.checkRestore(&n, l.Manifest)
		})
	}
	if restored < *monthHours/4 {
		t.Errorf("%d backups are kept", restored)
	}
	t.Logf("restored %d backups; %d erasures, %d rotations, %d upgrades", restored, len(m.certified), read(m.node, keys.Load).Last-1, len(m.modules)-1)
}

// checkRestore restores one backup, and compares it with the model.
func (m *month) checkRestore(original *node, b *depot.Manifest) {
	t := original.t
	n, out := original.mustRestore(b.ID, nil)
	n.erase("")
	for _, x := range m.notes {
		n.checkNote(x, b.Revision)
	}
	for _, p := range m.people {
		if name := p.names.at(b.Revision); name != "" {
			got := n.Call(n.Admin(), "principal.get", in{"id": p.id})["display_name"]
			if (got == name) != (p.erasure == "") {
				t.Errorf("%s has the name %v; its erasure is %q", p.id, got, p.erasure)
			}
		}
	}
	plugin := read(n, func(v state.View) *integrations.Row { p, _ := integrations.Find(v, m.plugin); return p })
	want, warned := m.modules.at(b.Revision), strings.Contains(strings.Join(out.Warnings, "\n"), string(m.plugin))
	if warned && want == m.modules.at(m.Published()) || !warned && n.moduleDigest(m.plugin) != want || plugin.Digest != want {
		t.Errorf("the plugin is %+v; the warnings are %v", plugin, out.Warnings)
	}
	if report := n.Call(n.Admin(), "compliance.report", in{}); report["passed"] != true {
		t.Errorf("a compliance check fails: %v", report)
	}
}

func (n *node) checkNote(x *personalNote, revision uint64) {
	n.t.Helper()
	text := x.texts.at(revision)
	hasKey := read(n, func(v state.View) bool { _, ok := objects.WrappedKey(v, string(x.id)); return ok })
	if want := text != "" && !x.gone(); hasKey != want {
		n.t.Errorf("%s has a key: %v, want %v", x.id, hasKey, want)
	}
	if !hasKey || x.gone() {
		return
	}
	owner := n.As(x.owner.token)
	if got := n.Call(owner, "object.get", in{"id": x.id}); !strings.Contains(fmt.Sprint(got), "text:"+text) {
		n.t.Errorf("%s is %v, want %s", x.id, got, text)
	}
	if want := x.file.at(revision); want != "" {
		if got, err := blob.Get.Call(n.t.Context(), owner, blob.GetInput{ID: x.id, Key: "file"}); err != nil || string(got.Body) != want {
			n.t.Errorf("the file of %s: %v", x.id, err)
		}
	}
}
