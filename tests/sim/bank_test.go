package sim

import (
	"testing"
	"time"

	"github.com/weir-store/weir/jepsen/workload"
)

func TestTransfersKeepTheSumWhileLeadersDie(t *testing.T) {
	onThreeNodes(t, func(t *testing.T, w *simulation, c *workload.Cluster) {
		r := runWhileLeadersDie(t, w, c, &workload.Bank{Clients: 24}, 12*time.Second)
		if len(r.Wrong) > 0 || r.OK < 200 || r.Refused == 0 || r.Undos == 0 || r.Merges == 0 {
			t.Errorf("%+v", r)
		}
	})
}
