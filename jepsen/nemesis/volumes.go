package nemesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/internal/sleep"
	"github.com/weir-store/weir/jepsen/volume"
)

// mountVolumes creates a volume for each node.
func (s *site) mountVolumes() error {
	for i := range s.options.Nodes {
		v, err := volume.New(s.disk(i), s.options.Disk)
		if err != nil {
			return fmt.Errorf("nemesis: %w", err)
		}
		s.volumes = append(s.volumes, v)
	}

	s.means.Volume = func(i int) *volume.Volume { return s.volumes[i] }
	s.means.Fill = func(i int) error { return allocate(s.fillerFile(i)) }
	s.means.Free = func(i int) error { return os.Remove(s.fillerFile(i)) }
	return nil
}

// closeVolumes removes the volumes. Their files stay in the folder of the run.
func (s *site) closeVolumes() (all error) {
	for i, v := range s.volumes {
		all = errors.Join(all, s.keepFiles(i), v.Close())
	}

	s.volumes = nil
	return all
}

// keepFiles copies the disk of a node to a new directory. It uses cp, which keeps files sparse.
func (s *site) keepFiles(i int) error {
	kept := s.disk(i) + "-data-" + random(4)
	if out, err := exec.Command("cp", "-a", s.disk(i), kept).CombinedOutput(); err != nil {
		return fmt.Errorf("nemesis: keep the data of %s: %w: %s", nodeName(i), err, bytes.TrimSpace(out))
	}
	return nil
}

// freeze blocks the writes to the disks of nodes for the duration of the fault.
func (s *injector) freeze(ctx context.Context, nodes ...int) (err error) {
	for _, i := range nodes {
		err = errors.Join(err, s.Means().Volume(i).Freeze())
	}
	if err == nil {
		s.started(ctx, nodes...)
		s.last(ctx)
	}

	for _, i := range nodes {
		err = errors.Join(err, s.Means().Volume(i).Thaw())
	}
	return err
}

func freezeAll(ctx context.Context, s *injector) error {
	return s.freeze(ctx, s.random.Perm(len(s.Nodes()))...)
}

// cutPower ends nodes at the same moment, and loses their unsynced writes.
func (s *injector) cutPower(nodes ...int) error {
	for _, i := range nodes {
		select {
		case <-s.Gone(i):
			return fmt.Errorf("%s has exited by itself; see its log", s.Name(i))
		default:
		}

		if err := s.Signal(i, syscall.SIGSTOP); err != nil {
			return err
		}
	}

	var cuts errgroup.Group
	for _, i := range nodes {
		commit := s.random.IntN(2) == 0
		cuts.Go(func() error { return s.Means().Volume(i).CutPower(commit, func() error { return s.kill(i) }) })
	}
	return cuts.Wait()
}

// cutAndRestart cuts the power of nodes, and starts them after the fault. Every fourth start loses power again.
func (s *injector) cutAndRestart(ctx context.Context, nodes ...int) error {
	if err := s.cutPower(nodes...); err != nil {
		return err
	}
	s.started(ctx, nodes...)
	s.last(ctx)

	if s.random.IntN(4) == 0 {
		if err := s.cutStart(ctx, restartWrites, nodes...); err != nil {
			return err
		}
	}
	return s.start(nodes...)
}

func cutAll(ctx context.Context, s *injector) error {
	return s.cutAndRestart(ctx, s.random.Perm(len(s.Nodes()))...)
}

// About this many write requests reach the disk of a node until it is ready.
const (
	firstStartWrites = 140
	restartWrites    = 35
)

// startTimeout bounds the wait for the writes of a start.
const startTimeout = 10 * time.Second

// cutStart starts nodes, and cuts their power after a random number of the first one's writes, or once it is ready. A
// start writes in short bursts, which a random time would rarely hit.
func (s *injector) cutStart(ctx context.Context, most int, nodes ...int) error {
	disk := s.Means().Volume(nodes[0])
	writes, err := disk.Writes()
	if err != nil {
		return err
	}
	if err := s.start(nodes...); err != nil {
		return err
	}

	starting, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	go func() {
		_ = s.Ready(starting, nodes[0]) // cutPower reports a node that has exited
		cancel()
	}()

	for last := writes + s.random.IntN(most); writes <= last && sleep.For(starting, 100*time.Microsecond); {
		if writes, err = disk.Writes(); err != nil {
			return err
		}
	}
	return s.cutPower(nodes...)
}

// cutFirstStarts interrupts the forming of a cluster by Options.FirstCuts power cuts.
func (p *Processes) cutFirstStarts(ctx context.Context) error {
	s := &injector{Cluster: p, random: rand.New(rand.NewPCG(p.options.Seed, 0xF1))}
	for n := range p.options.FirstCuts {
		remaining := firstStartWrites / (n + 1) // each start continues the work of the one before
		if err := s.cutStart(ctx, remaining, s.random.Perm(p.options.Nodes)...); err != nil {
			return fmt.Errorf("nemesis: cut the power during the first start: %w", err)
		}
	}
	return nil
}
