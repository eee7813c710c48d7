package nemesis

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/volume"
)

// site contains what all kinds of clusters have in common: the files of each node, and the faults
// that use them.
type site struct {
	options    Options
	Root, Host string
	clusterKey string
	means      Means
	urls       []string
	volumes    []*volume.Volume
}

func newSite(o Options) site {
	return site{options: o, Root: cmp.Or(o.Root, process.Token()), Host: cmp.Or(o.Host, process.Token()), clusterKey: cmp.Or(o.ClusterKey, random(32))}
}

func nodeName(i int) string { return fmt.Sprintf("n%d", i+1) }

// Nodes implements Cluster.
func (s *site) Nodes() []string { return slices.Clone(s.urls) }

// Name implements Cluster.
func (s *site) Name(i int) string { return nodeName(i) }

// Index returns the node with an id; -1 if there is none.
func (s *site) Index(name string) int {
	for i := range s.urls {
		if nodeName(i) == name {
			return i
		}
	}
	return -1
}

// disk returns the directory on which the disk of a node is mounted. It contains the data
// directory.
func (s *site) disk(i int) string { return filepath.Join(s.options.Dir, nodeName(i)) }

// log returns the path of a node's log.
func (s *site) log(i int) string { return filepath.Join(s.options.Dir, nodeName(i)+".log") }

// rules returns the path of a node's failpoint rules. The file has its own directory.
func (s *site) rules(i int) string {
	return filepath.Join(s.options.Dir, nodeName(i)+".run", "failpoints")
}

// fillerFile returns the path of the file that fills the disk of a node.
func (s *site) fillerFile(i int) string { return filepath.Join(s.disk(i), "ballast") }

// Means implements Cluster.
func (s *site) Means() *Means { return &s.means }

// equip sets the means that use files.
func (s *site) equip() {
	m := &s.means
	m.Data = s.disk
	if s.options.Failpoints {
		m.Rules = func(i int, rules string) error { return replace(s.rules(i), rules) }
	}
	if s.options.Disk > 0 {
		m.Fill = func(i int) error { return fill(s.fillerFile(i)) }
		m.Free = func(i int) error { return errors.Join(os.Remove(s.fillerFile(i)), resize(s.disk(i), s.options.Disk)) }
	}
}

// mountDisks mounts a small disk for each node if Options.Disk is set.
func (s *site) mountDisks() error {
	if s.options.Volumes {
		return s.mountVolumes()
	}
	if s.options.Disk == 0 {
		return nil
	}
	for i := range s.options.Nodes {
		if err := mount(s.disk(i), s.options.Disk); err != nil {
			return fmt.Errorf("nemesis: %w", err)
		}
	}
	return nil
}

// settings returns the environment variables for all nodes.
func (s *site) settings() (env []string) {
	env = slices.Clone(s.options.Env)
	if s.options.LogStore != "" {
		env = append(env, "WEIR_LOG_STORE="+s.options.LogStore)
	}
	if s.options.Disk == 0 {
		// The nodes share the disk of the machine. A large disk can be far from full with less than the default share free.
		return append([]string{"WEIR_MIN_FREE_SHARE=0", "WEIR_RESERVE_BYTES=1048576"}, env...)
	}
	return append(env,
		fmt.Sprintf("WEIR_MIN_FREE_BYTES=%d", s.options.Disk/16),
		fmt.Sprintf("WEIR_RESERVE_BYTES=%d", s.options.Disk/16),
	)
}

func (s *site) unmountDisks() (all error) {
	if s.options.Volumes {
		return s.closeVolumes()
	}
	if s.options.Disk == 0 {
		return nil
	}
	for i := range s.options.Nodes {
		all = errors.Join(all, unmount(s.disk(i)))
	}
	return all
}

// replace changes a file atomically, because the nodes read it continuously.
func replace(file, content string) error {
	if err := os.WriteFile(file+".new", []byte(content), 0o600); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	return os.Rename(file+".new", file)
}

// remainingSpace is the free space that fill leaves. The storage engine uses memory-mapped files, and
// writing to a new page on a full disk would kill the process, which is not the intended fault.
const remainingSpace = 256 << 10

// maxFiller limits the file that fills a disk. The disks are in memory, and a long run has disks of many gigabytes.
const maxFiller = 512 << 20

// fill creates a file that uses the free space at the time of the call. The node may free reserved
// space in the meantime. A disk with much free space is made smaller first.
func fill(file string) error {
	var disk unix.Statfs_t
	if err := unix.Statfs(filepath.Dir(file), &disk); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	free := int64(disk.Bavail) * disk.Bsize
	if free > maxFiller {
		if err := resize(filepath.Dir(file), int64(disk.Blocks)*disk.Bsize-free+maxFiller); err != nil {
			return err
		}
		return fill(file)
	}
	f, err := os.Create(file)
	if err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	piece := make([]byte, 1<<20)
	for left := free - remainingSpace; left > 0; left -= int64(len(piece)) {
		if _, err := f.Write(piece[:min(left, int64(len(piece)))]); errors.Is(err, syscall.ENOSPC) {
			break // the node has used the space
		} else if err != nil {
			return errors.Join(fmt.Errorf("nemesis: %w", err), f.Close())
		}
	}
	return f.Close()
}
