package jepsen

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/jepsen/nemesis"
)

// Restoration is the result of repeated restores from a backup with a continuing client.
type Restoration struct {
	Times int `json:"times"`
	// Restored is the number of completed restores.
	Restored int `json:"restored"`
	// Wrong contains violations.
	Wrong []string `json:"wrong"`
	Chain Chain    `json:"chain"`
}

// Passed reports whether all restores succeeded without violations.
func (r *Restoration) Passed() bool {
	return r.Restored == r.Times && len(r.Wrong) == 0 && r.Chain.Valid
}

// Restore creates a backup, writes more data, deletes all nodes, and restores the backup. Then the
// client uses revisions and versions of the lost data.
func Restore(ctx context.Context, c *Config, times int) (report *Restoration, err error) {
	c.On, c.Faults, c.Named = OnLoopback, []nemesis.Fault{nemesis.KillAll}, nil
	nodes, cluster, err := open(ctx, c)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, nodes.Close()) }()
	processes, _ := nodes.(*nemesis.Processes) // nodes on the loopback interface are processes
	report = &Restoration{Times: times, Chain: Chain{Valid: true}}
	for report.Restored < times {
		place := filepath.Join(c.Dir, fmt.Sprintf("backup-%d", report.Restored+1))
		wrong, err := restoreOnce(ctx, processes, place)
		if err != nil {
			return report, err
		}
		report.Wrong = append(report.Wrong, wrong...)
		if report.Chain, err = verifyNew(ctx, nodes, cluster, Chain{Valid: true}); err != nil {
			return report, err
		}
		report.Restored++
		c.say("%d of %d restored", report.Restored, times)
	}
	return report, nil
}

// restoreOnce runs one round with a backup in a folder, and returns its violations.
func restoreOnce(ctx context.Context, nodes *nemesis.Processes, place string) (wrong []string, err error) {
	all, err := reach(nodes, nodes.Nodes(), client.ReadYourWrites())
	if err != nil {
		return nil, err
	}
	before := all.WithToken(nodes.Root)
	o, err := objects.Create.Call(ctx, before, objects.CreateInput{Type: "restore", Data: op.JSON(`{"write":0}`)})
	if err != nil {
		return nil, fmt.Errorf("jepsen: make an object: %w", err)
	}
	if err := nodes.Backup(ctx, place); err != nil {
		return nil, err
	}
	for range 20 { // more than the restored cluster writes
		if o, err = objects.Update.Call(ctx, before, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{"lost":true}`)}); err != nil {
			return nil, fmt.Errorf("jepsen: write content to lose: %w", err)
		}
	}
	lost := before.Revision()
	if err := nodes.Restore(ctx, place); err != nil {
		return nil, err
	}
	waiting, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	if _, err := objects.Get.Call(waiting, before, objects.GetInput{ID: o.ID}); err != nil {
		wrong = append(wrong, fmt.Sprintf("a client that has read revision %d cannot read: %v", lost, err))
	}
	others, err := operate(nodes, nodes.Root)
	if err != nil {
		return nil, err
	}
	for now := uint64(0); now < o.Version; {
		other, err := objects.Update.Call(ctx, others, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{"kept":true}`)})
		if err != nil {
			return nil, fmt.Errorf("jepsen: write to the restored cluster: %w", err)
		}
		now = other.Version
	}
	_, err = objects.Update.Call(ctx, before, objects.UpdateInput{ID: o.ID, Data: op.JSON(`{"lost":true}`), Version: o.Version})
	if f, ok := fault.Of(err); !ok || f.Status() != http.StatusPreconditionFailed {
		wrong = append(wrong, fmt.Sprintf("version %d of lost content overwrites another: %v", o.Version, err))
	}
	return wrong, nil
}
