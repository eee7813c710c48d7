package secrets

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/scheduling/job"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
)

// Rotation contains the settings for rotating a secret together with an external system.
type Rotation struct {
	Queue     string   `cbor:"1,keyasint,omitempty" json:"queue,omitempty" op:"max=128" doc:"the queue of the job weir.rotate_secret; without it the secret is never changed automatically"`
	EveryDays int      `cbor:"2,keyasint,omitempty" json:"every_days,omitempty" op:"min=1,max=3650" doc:"the days between two rotations"`
	Slots     []string `cbor:"3,keyasint,omitempty" json:"slots,omitempty" op:"max=2" doc:"two accounts of the external system that take turns"`
}

const maxSlotName = 63

func (r *Rotation) check() *fault.Fault {
	switch {
	case r == nil:
		return nil
	case r.Queue == "" && r.EveryDays == 0 && len(r.Slots) == 0:
		return fault.Invalid("/rotation", "must contain queue, every_days or slots")
	case len(r.Slots) > 0 && (len(r.Slots) != 2 || r.Slots[0] == r.Slots[1] || !isSlotName(r.Slots[0]) || !isSlotName(r.Slots[1])):
		return fault.Invalid("/rotation/slots", "must be two different names of 1 to 63 letters, digits and the characters _ . @ -")
	case r.Queue != "":
		return job.CheckQueue("/rotation/queue", r.Queue)
	}
	return nil
}

func isSlotName(name string) bool {
	return name != "" && len(name) <= maxSlotName && !strings.ContainsFunc(name, func(r rune) bool {
		return (r < 'a' || r > 'z') && (r < 'A' || r > 'Z') && (r < '0' || r > '9') && !strings.ContainsRune("_.@-", r)
	})
}

// SlotOf returns the account of the external system that a version belongs to; empty without slots.
func (s *Row) SlotOf(v *Version) string {
	if v.Slot == "" && s.Rotation != nil && len(s.Rotation.Slots) > 0 {
		return s.Rotation.Slots[0]
	}
	return v.Slot
}

// DueAt returns the time from which the secret must be rotated; 0 if there is none.
func (s *Row) DueAt(v state.View) state.Time {
	days := s.MaxAgeDays(v)
	if s.Rotation != nil {
		days = stricter(days, s.Rotation.EveryDays)
	}
	if days == 0 || s.Archived {
		return 0
	}
	return s.LastRotatedAt + state.Time(days)*state.Day
}

// IsDue reports whether the secret must be rotated at a time.
func (s *Row) IsDue(v state.View, at state.Time) bool {
	due := s.DueAt(v)
	return due != 0 && due <= at
}

// RotationStatus is the current or last rotation of a secret with an external system.
type RotationStatus struct {
	SecretID urn.ID `json:"secret_id" doc:"ID of the secret"`
	State    string `json:"state" doc:"idle, running, or unknown if the external system may or may not have the candidate"`
	JobID    urn.ID `json:"job_id,omitempty" doc:"the job of the rotation"`
	Version  uint64 `json:"version,omitempty" doc:"number of the candidate"`
	Slot     string `json:"slot,omitempty" doc:"the account of the external system that the rotation changes"`
	Probe    bool   `json:"probe" doc:"whether the job first tries the candidate, because the previous outcome is unknown"`
}

// showWithRotation is Show for queries. Commands omit the rotation, which follows their change only after the handler.
func (s *Row) showWithRotation(v *op.View) StoredSecret {
	shown := s.Show(v)
	if !v.Past() {
		shown.RotationStatus = state.Wired[Wiring](v).RotationOf(v.Now, s)
	}
	return shown
}
