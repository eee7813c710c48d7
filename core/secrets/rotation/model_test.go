package rotation_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/secrets"
	"github.com/weir-store/weir/core/secrets/rotation"
	"github.com/weir-store/weir/tests/testkit"
)

var seeds = flag.Int("seeds", 4, "number of random histories in TestRotationModel")

// rotationModel predicts the state of a rotation, and has the passwords of the external system.
type rotationModel struct {
	*rotationWorld
	random    *rand.Rand
	state     string
	passwords map[string]string
	// stored is the value of the candidate; empty if there is none.
	stored string
	// The attempt that holds the lease has received value, and may have set it. earlier reports whether a previous attempt received it.
	attempt      *attempt
	value        string
	set, earlier bool
	expired      int
	late         []*attempt
}

// TestRotationModel runs workers that stop at any step. The served value must work, or the candidate that works must be kept.
func TestRotationModel(t *testing.T) {
	for seed := range *seeds {
		t.Run(strconv.Itoa(seed), func(t *testing.T) {
			settings, first := secrets.Rotation{Queue: queue}, ""
			if seed%2 == 0 {
				settings.Slots, first = pair.Slots, "a"
			}
			m := &rotationModel{rotationWorld: newRotationWorld(t, &settings), random: rand.New(rand.NewPCG(uint64(seed), 0)), state: "idle", passwords: map[string]string{first: "first"}}
			steps := []func(){m.advance, m.advance, m.advance, m.advance, m.advance, m.advance, m.crash, m.giveUp, m.kill, m.callLate, m.rotateByHand}
			for range 200 {
				steps[m.random.IntN(len(steps))]()
				m.check(settings.Slots != nil)
			}
			m.verify()
		})
	}
}

// advance takes the next step of a rotation without faults.
func (m *rotationModel) advance() {
	switch a := m.attempt; {
	case m.state != "running":
		m.equal(m.start().Probe, m.state == "unknown")
		m.state, m.earlier, m.expired = "running", false, 0
	case a == nil:
		m.attempt = m.reserve()
	case m.value == "":
		m.value = testkit.Do(m.t, a, rotation.Candidate.Call, a.candidate()).Value
		m.equal(m.stored == "" || m.stored == m.value, true)
		m.stored = m.value
	case m.passwords[a.Slot] != m.value:
		m.passwords[a.Slot], m.set = m.value, true
	default:
		testkit.Do(m.t, a, rotation.Confirm.Call, a.step())
		m.end("idle")
	}
}

// end ends the rotation and the lease.
func (m *rotationModel) end(state string) {
	m.state = state
	if state == "idle" {
		m.stored = ""
	}
	if m.attempt != nil {
		m.late = append(m.late, m.attempt)
	}
	m.earlier = m.earlier || m.value != ""
	m.attempt, m.value, m.set = nil, "", false
}

func (m *rotationModel) crash() {
	m.pass(lease)
	if m.attempt == nil {
		return
	}
	m.expired++
	if m.expired == 3 {
		m.end("unknown")
	} else {
		m.end("running")
	}
}

// giveUp reports a failure based on the change that the attempt has made, and on the result of a probe.
func (m *rotationModel) giveUp() {
	a := m.attempt
	if a == nil {
		return
	}
	outcome, next := rotation.Unchanged, "idle"
	if m.set || a.Probe && m.passwords[a.Slot] == m.stored {
		outcome = rotation.Unknown
	}
	if outcome == rotation.Unknown || m.earlier && !a.Probe {
		next = "unknown"
	}
	testkit.Do(m.t, a, rotation.Fail.Call, a.failure(outcome))
	m.end(next)
}

func (m *rotationModel) kill() {
	if m.attempt != nil {
		testkit.Do(m.t, m.worker, job.Fail.Call, job.FailInput{LeaseInput: m.attempt.lease, Retryable: new(false)})
		m.end("unknown")
	}
}

// callLate repeats steps with the token of an earlier attempt. check finds any effect.
func (m *rotationModel) callLate() {
	if len(m.late) == 0 {
		return
	}
	a := m.late[max(len(m.late)-1-m.random.IntN(2), 0)]
	_, confirmation := rotation.Confirm.Call(m.t.Context(), a, a.step())
	_, failure := rotation.Fail.Call(m.t.Context(), a, a.failure(rotation.Unchanged))
	if _, err := rotation.Candidate.Call(m.t.Context(), a, a.candidate()); err == nil || fault.Is(confirmation, fault.Internal) || fault.Is(failure, fault.Internal) {
		m.t.Fatalf("a late worker got %v, %v and %v", confirmation, failure, err)
	}
}

func (m *rotationModel) rotateByHand() {
	in := secrets.RotateInput{Input: m.secret, Value: fmt.Sprint("v", m.random.Uint32())}
	if m.state == "running" && m.stored != "" {
		_ = testkit.Fails(m.t, fault.InvalidTransition, m.alice, secrets.Rotate.Call, in)
		return
	}
	m.passwords[m.served().Slot] = in.Value
	testkit.Do(m.t, m.alice, secrets.Rotate.Call, in)
	m.end("idle")
}

func (m *rotationModel) check(slots bool) {
	m.t.Helper()
	var totals [3]int64
	totals[slices.Index([]string{"idle", "running", "unknown"}, m.state)]++
	m.equal([]any{m.get().RotationStatus.State, m.totals(), slices.Contains(m.versions(), "candidate")}, []any{m.state, totals, m.stored != ""})
	served := m.served()
	if password := m.passwords[served.Slot]; password != served.Value && (slots || password != m.stored) {
		m.t.Fatalf("version %d does not work, and the rotation is %s", served.Version, m.state)
	}
}
