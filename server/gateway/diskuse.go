package gateway

import (
	"github.com/weir-store/weir/cluster/disk"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/fsm/entry"
)

// DiskUse returns the function by which a leader with a full disk classifies commands.
// A command is disk.Growth if one of its operations needs space. Internal commands are
// disk.Relief unless marked Growth: without them no read could be recorded in the audit
// trail, and so none could be answered.
func DiskUse(catalog *op.Catalog) func(command []byte) disk.Weight {
	return func(command []byte) disk.Weight {
		c, err := entry.DecodeCommand(command)
		if err != nil {
			return disk.Growth
		}
		for _, item := range c.Items {
			if o, ok := catalog.Lookup(item.Op); !ok || o.Growth || !c.Relieves(o) && !o.Internal {
				return disk.Growth
			}
		}
		return disk.Relief
	}
}
