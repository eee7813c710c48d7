package secrets_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// model is the secret $db with its references. Its times are in minutes.
type model struct {
	*secretsWorld
	random   *rand.Rand
	now      int
	owner    string
	active   int
	versions []*modelVersion
	refs     []*modelRef
}

type modelVersion struct {
	value, state string
	usableUntil  int
}

type modelRef struct {
	holder        string
	uses, maxUses int
	revoked       bool
}

var principals = []string{"alice", "bob", "eve"}

// TestModel compares random histories of versions and references with a model.
func TestModel(t *testing.T) {
	for seed := range uint64(6) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			m := &model{secretsWorld: newSecretsWorld(t), random: rand.New(rand.NewPCG(seed, 0)), owner: "alice", active: 1, versions: []*modelVersion{{"one", "active", 0}}}
			steps := []func(){m.rotate, m.restore, m.compromise, m.destroy, m.transfer, m.grant, m.grant, m.revoke, m.archiveAndUndo, m.wait}
			for range 80 {
				steps[m.random.IntN(len(steps))]()
				m.resolve()
				m.resolve()
			}
			var states []string
			for _, v := range m.versions {
				states = append(states, v.state)
			}
			m.manage(`versions {"id":"$db","limit":200} items.*.state:%s`, strings.Join(states, ","))
			m.check()
		})
	}
}

func (m *model) manage(format string, args ...any) {
	m.t.Helper()
	m.play(m.owner + " secret." + fmt.Sprintf(format, args...))
}

// pick returns one of the newest three versions.
func (m *model) pick() (int, *modelVersion) {
	n := max(1, len(m.versions)-m.random.IntN(3))
	return n, m.versions[n-1]
}

func (m *model) activate(value string, overlap int) {
	if old := m.versions[m.active-1]; old.state == "active" {
		old.state, old.usableUntil = "superseded", m.now+overlap
	}
	m.versions = append(m.versions, &modelVersion{value: value, state: "active"})
	m.active = len(m.versions)
}

func (m *model) rotate() {
	value, overlap := "v"+strconv.Itoa(len(m.versions)), m.random.IntN(3)
	m.manage(`rotate {"id":"$db","value":%q,"overlap_seconds":%d}`, value, 60*overlap)
	m.activate(value, overlap)
}

// change calls an operation on a version, and reports whether its state allows that.
func (m *model) change(call string, v *modelVersion, from ...string) bool {
	allowed := slices.Contains(from, v.state)
	if !allowed {
		call += " !invalid-transition"
	}
	m.manage("%s", call)
	return allowed
}

func (m *model) restore() {
	if n, v := m.pick(); m.change(fmt.Sprintf(`restore {"id":"$db","version":%d}`, n), v, "active", "superseded") {
		m.activate(v.value, 0)
	}
}

func (m *model) compromise() {
	if n, v := m.pick(); m.change(fmt.Sprintf(`compromise {"id":"$db","version":%d,"reason":"r"}`, n), v, "active", "superseded", "compromised") {
		for _, other := range m.versions {
			if other.value == v.value && other.state != "destroyed" {
				other.state = "compromised"
			}
		}
	}
}

func (m *model) destroy() {
	if n, v := m.pick(); m.change(fmt.Sprintf(`destroy {"id":"$db","versions":[%d]}`, n), v, "superseded", "compromised", "destroyed") {
		v.state = "destroyed"
	}
}

func (m *model) transfer() {
	to := principals[m.random.IntN(len(principals))]
	m.play(`root secret.transfer {"id":"$db","owner_id":"` + to + `"}`)
	m.owner = to
}

func (m *model) grant() {
	r := &modelRef{holder: principals[m.random.IntN(len(principals))], maxUses: 1 + m.random.IntN(8)}
	m.manage(`grant {"id":"$db","holder_id":%q,"max_uses":%d} ref%[3]d=id`, r.holder, r.maxUses, len(m.refs))
	m.play("accept " + r.holder)
	m.refs = append(m.refs, r)
}

func (m *model) revoke() {
	if len(m.refs) > 0 {
		i := m.random.IntN(len(m.refs))
		m.manage(`revoke_ref {"id":"$ref%d"}`, i)
		m.refs[i].revoked = true
	}
}

func (m *model) archiveAndUndo() {
	m.play("mark before")
	m.manage(`archive {"id":"$db"}`)
	m.play(m.owner + ` rollback.create {"target":"$db","at":"$before","reason":"r"}`)
	for _, r := range m.refs {
		r.revoked = true
	}
}

func (m *model) wait() {
	m.play("wait 1m")
	m.now++
}

func (m *model) resolve() {
	caller, want := principals[m.random.IntN(len(principals))], "!secret-access-denied"
	n, v := m.pick()
	var live *modelRef
	for _, r := range m.refs {
		if r.holder == caller && !r.revoked {
			want = "!secret-ref-expired"
			if r.uses < r.maxUses {
				live = r
			}
		}
	}
	switch {
	case live == nil:
	case v.state == "active" || v.state == "superseded" && m.now < v.usableUntil:
		live.uses++
		want = "value:" + v.value
	case n == m.active:
		want = "!precondition-failed"
	default:
		want = "!secret-access-denied"
	}
	m.play(fmt.Sprintf(`%s secret.resolve {"name":"db","version":%d} %s`, caller, n, want))
}
