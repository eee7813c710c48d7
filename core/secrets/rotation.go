package secrets

import (
	"strings"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/scheduling/job"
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
		return invalid("rotation", "must contain queue, every_days or slots")
	case len(r.Slots) > 0 && (len(r.Slots) != 2 || r.Slots[0] == r.Slots[1] || !isSlotName(r.Slots[0]) || !isSlotName(r.Slots[1])):
		return invalid("rotation/slots", "must be two different names of 1 to 63 letters, digits and the characters _ . @ -")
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
