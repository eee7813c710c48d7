package nemesis

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/core/slicesx"
)

// Fault is a kind of fault.
type Fault string

// All faults. The table harms describes them.
const (
	KillLeader   Fault = "kill-leader"
	KillFollower Fault = "kill-follower"
	KillMinority Fault = "kill-minority"
	KillAll      Fault = "kill-all"
	RestartAll   Fault = "restart-all"
	TornTail     Fault = "torn-tail"

	PauseLeader   Fault = "pause-leader"
	PauseFollower Fault = "pause-follower"
	PauseAll      Fault = "pause-all"

	IsolateLeader Fault = "isolate-leader"
	Halves        Fault = "halves"
	Bridge        Fault = "bridge"
	Ring          Fault = "ring"
	OneWay        Fault = "one-way"
	Flapping      Fault = "flapping"

	LossyLinks Fault = "lossy-links"
	SlowLinks  Fault = "slow-links"

	SlowDisk   Fault = "slow-disk"
	DiskErrors Fault = "disk-errors"
	DiskFull   Fault = "disk-full"

	PowerCut    Fault = "power-cut"
	PowerLeader Fault = "power-leader"

	FreezeLeader   Fault = "freeze-leader"
	FreezeFollower Fault = "freeze-follower"
	FreezeAll      Fault = "freeze-all"

	EmptyFiles Fault = "empty-files"
	FlipBytes  Fault = "flip-bytes"

	ClockStep   Fault = "clock-step"
	ClockStrobe Fault = "clock-strobe"

	Readdress Fault = "readdress"
	StaleDNS  Fault = "stale-dns"

	LeaderChurn Fault = "leader-churn"
	ReplaceNode Fault = "replace-node"

	Upgrade       Fault = "upgrade"
	MixedVersions Fault = "mixed-versions"
)

// faultSpec defines a fault. Its function injects the fault, keeps it for the chosen duration, and
// undoes it even if the context has ended.
type faultSpec struct {
	fault Fault
	// group is a name for several faults.
	group string
	// says is the description.
	says string
	// needs describes the requirement, and has reports whether it is met.
	needs string
	has   func(*Means) bool
	// least and most limit the duration.
	least, most time.Duration
	do          func(ctx context.Context, s *injector) error
}

const (
	noLinks      = "a separate network for each node: Linux, and root or containers"
	noSlowLinks  = "a separate network for each node with delayed packets: Linux and root"
	noFailpoints = "a program built with -tags failpoints"
	noDisk       = "a small disk for each node: Linux and root"
	noVolumes    = "a loop device for each node: Linux, root, mkfs.ext4, and one cluster of processes"
	noMoves      = "nodes that run as processes"
	noHosts      = "a hosts file for all nodes: Linux, root and processes"
	noMembers    = "changes of the cluster's membership"
	noPrevious   = "a previous version: --previous REVISION"
)

func (m *Means) cuts() bool       { return m.Cut != nil }
func (m *Means) slows() bool      { return m.Slow != nil }
func (m *Means) failpoints() bool { return m.Rules != nil }
func (m *Means) fills() bool      { return m.Fill != nil }
func (m *Means) volumes() bool    { return m.Volume != nil }
func (m *Means) versions() bool   { return m.Version != nil }
func (m *Means) moves() bool      { return m.Readdress != nil }
func (m *Means) names() bool      { return m.Resolve != nil }
func (m *Means) transfers() bool  { return m.Transfer != nil }
func (m *Means) removes() bool    { return m.Remove != nil }

const ms = time.Millisecond

// faultSpecs defines all faults.
var faultSpecs = []faultSpec{
	{KillLeader, "kills", "SIGKILL of the leader, which restarts later with its data", "", nil, 200 * ms, 2700 * ms, on((*injector).leader, (*injector).killAndRestart)},
	{KillFollower, "kills", "SIGKILL of a follower, which restarts later with its data", "", nil, 200 * ms, 2700 * ms, on((*injector).follower, (*injector).killAndRestart)},
	{KillMinority, "kills", "SIGKILL of a minority, possibly including the leader", "", nil, 200 * ms, 2700 * ms, killMinority},
	{KillAll, "kills", "SIGKILL of all nodes at once", "", nil, 0, 1000 * ms, killAll},
	{RestartAll, "kills", "a rolling restart: SIGTERM to one node after the other", "", nil, 0, 300 * ms, restartAll},
	{TornTail, "kills", "SIGKILL of a node, then unsynced ends of its files are cut off or overwritten", "", nil, 0, 1000 * ms, tornTail},

	{PauseLeader, "pauses", "SIGSTOP and SIGCONT of the leader", "", nil, 100 * ms, 4000 * ms, on((*injector).leader, (*injector).pause)},
	{PauseFollower, "pauses", "SIGSTOP and SIGCONT of a follower", "", nil, 100 * ms, 4000 * ms, on((*injector).follower, (*injector).pause)},
	{PauseAll, "pauses", "SIGSTOP of all nodes in turn, with overlaps", "", nil, 100 * ms, 3000 * ms, pauseAll},

	{IsolateLeader, "partitions", "the leader is isolated from all other nodes", noLinks, (*Means).cuts, 1500 * ms, 5000 * ms, isolateLeader},
	{Halves, "partitions", "the nodes are split at random into a majority and a minority", noLinks, (*Means).cuts, 1500 * ms, 5000 * ms, halves},
	{Bridge, "partitions", "two halves are isolated from each other, and one node reaches both", noLinks, (*Means).cuts, 1500 * ms, 5000 * ms, bridge},
	{Ring, "partitions", "each node reaches a different majority; of three nodes each receives only from the one before", noLinks, (*Means).cuts, 1500 * ms, 5000 * ms, ring},
	{OneWay, "partitions", "the leader receives nothing, or nothing from it arrives", noLinks, (*Means).cuts, 1500 * ms, 5000 * ms, oneWay},
	{Flapping, "partitions", "the leader is isolated and reconnected every 100 ms", noLinks, (*Means).cuts, 1500 * ms, 5000 * ms, flapping},

	{LossyLinks, "links", "5% to 30% of the packets between nodes are lost", noLinks, (*Means).cuts, 2000 * ms, 6000 * ms, lossyLinks},
	{SlowLinks, "links", "packets between nodes are delayed by 10 to 300 ms, with 50% jitter", noSlowLinks, (*Means).slows, 2000 * ms, 6000 * ms, slowLinks},

	{SlowDisk, "disks", "each log write of one node takes 50 ms to 1 s", noFailpoints, (*Means).failpoints, 2000 * ms, 6000 * ms, slowDisk},
	{DiskErrors, "disks", "log writes of one node fail with an I/O error; then it is killed and restarted without the fault", noFailpoints, (*Means).failpoints, 500 * ms, 3000 * ms, diskErrors},
	{DiskFull, "disks", "the disk of one node is full, and then has space again", noDisk, (*Means).fills, 2000 * ms, 6000 * ms, diskFull},

	{
		PowerCut, "power", "all nodes lose power and their unsynced writes, sometimes again while they restart",
		noVolumes, (*Means).volumes, 0, 100 * ms, cutAll,
	},
	{
		PowerLeader, "power", "the same for the leader alone",
		noVolumes, (*Means).volumes, 200 * ms, 2700 * ms, on((*injector).leader, (*injector).cutAndRestart),
	},

	{
		FreezeLeader, "freezes", "all writes to the disk of the leader hang, as after fsfreeze",
		noVolumes, (*Means).volumes, 11000 * ms, 14000 * ms, on((*injector).leader, (*injector).freeze),
	},
	{
		FreezeFollower, "freezes", "all writes to the disk of a follower hang",
		noVolumes, (*Means).volumes, 2000 * ms, 8000 * ms, on((*injector).follower, (*injector).freeze),
	},
	{
		FreezeAll, "freezes", "all writes to the disks of all nodes hang",
		noVolumes, (*Means).volumes, 2000 * ms, 8000 * ms, freezeAll,
	},

	{EmptyFiles, "chunks", "the folder with the chunks of files is removed from a running node", "", nil, 200 * ms, 1500 * ms, emptyFiles},
	{FlipBytes, "chunks", "one byte is flipped in each of up to 500 chunks of a running node", "", nil, 500 * ms, 2000 * ms, flipBytes},

	{ClockStep, "clocks", "the clock of each node jumps by a different offset of up to an hour, and back", noFailpoints, (*Means).failpoints, 1000 * ms, 5000 * ms, clockStep},
	{ClockStrobe, "clocks", "the clock of one node jumps back and forth by 200 ms, ten times a second", noFailpoints, (*Means).failpoints, 1000 * ms, 5000 * ms, clockStrobe},

	{Readdress, "addresses", "SIGKILL of all nodes, which restart with new cluster and gossip addresses", noMoves, (*Means).moves, 0, 1000 * ms, readdress},
	{StaleDNS, "addresses", "SIGKILL of a node, which restarts while its name also resolves to an unused address", noHosts, (*Means).names, 1000 * ms, 5000 * ms, staleDNS},

	{LeaderChurn, "members", "leadership is transferred every 300 ms", noMembers, (*Means).transfers, 2000 * ms, 6000 * ms, leaderChurn},
	{ReplaceNode, "members", "a node is removed, its disk erased, and it joins as a new node", noMembers, (*Means).removes, 0, 1500 * ms, replaceNode},

	{Upgrade, "versions", "a rolling upgrade from the previous version to this one", noPrevious, (*Means).versions, 500 * ms, 3000 * ms, upgrade},
	{MixedVersions, "versions", "one node is restarted with the other version, older or newer; one keeps the previous version", noPrevious, (*Means).versions, 500 * ms, 3000 * ms, mixedVersions},
}

func (f Fault) faultSpec() faultSpec {
	return faultSpecs[slices.IndexFunc(faultSpecs, func(h faultSpec) bool { return h.fault == f })]
}

// Group returns the name of the fault's group.
func (f Fault) Group() string { return f.faultSpec().group }

// Says returns the description.
func (f Fault) Says() string { return f.faultSpec().says }

// Needs returns the requirement of the fault; empty for none.
func (f Fault) Needs() string { return f.faultSpec().needs }

// Failpoints reports whether the fault requires a program with failpoints.
func (f Fault) Failpoints() bool { return f.faultSpec().needs == noFailpoints }

// Disk reports whether the fault requires a separate disk for each node.
func (f Fault) Disk() bool { return f.faultSpec().needs == noDisk }

// Volumes reports whether the fault requires disks on loop devices.
func (f Fault) Volumes() bool { return f.faultSpec().needs == noVolumes }

// Hosts reports whether the fault requires nodes with names.
func (f Fault) Hosts() bool { return f.faultSpec().needs == noHosts }

// Faults returns all faults.
func Faults() []Fault {
	return slicesx.Map(faultSpecs, func(h faultSpec) Fault { return h.fault })
}

// Needs returns the requirements of all faults.
func Needs() (all []string) {
	for _, h := range faultSpecs {
		if h.needs != "" && !slices.Contains(all, h.needs) {
			all = append(all, h.needs)
		}
	}
	return all
}

// Smoke returns the faults of a short run.
func Smoke() []Fault {
	return []Fault{KillLeader, KillFollower, PauseLeader, IsolateLeader, OneWay, LossyLinks}
}

// Groups returns the names of all groups.
func Groups() []string {
	groups := []string{"all", "smoke"}
	for _, h := range faultSpecs {
		if !slices.Contains(groups, h.group) {
			groups = append(groups, h.group)
		}
	}
	return groups
}

// Choose returns the faults with the given names and those in the given groups. named contains only
// the faults that were selected by name.
func Choose(names []string) (chosen, named []Fault, err error) {
	add := func(faults ...Fault) {
		for _, f := range faults {
			if !slices.Contains(chosen, f) {
				chosen = append(chosen, f)
			}
		}
	}
	for _, name := range names {
		switch {
		case name == "all":
			add(Faults()...)
		case name == "smoke":
			add(Smoke()...)
		case slices.Contains(Groups(), name):
			for _, h := range faultSpecs {
				if h.group == name {
					add(h.fault)
				}
			}
		case slices.Contains(Faults(), Fault(name)):
			add(Fault(name))
			named = append(named, Fault(name))
		default:
			return nil, nil, fmt.Errorf("nemesis: %s is neither a fault nor a group; the faults are %s, and the groups %s",
				name, strings.Join(slicesx.Strings(Faults()), ", "), strings.Join(Groups(), ", "))
		}
	}
	return chosen, named, nil
}

// Possible splits faults by whether a cluster supports them.
func Possible(c Cluster, faults []Fault) (can, cannot []Fault) {
	for _, f := range faults {
		if h := f.faultSpec(); h.has == nil || h.has(c.Means()) {
			can = append(can, f)
		} else {
			cannot = append(cannot, f)
		}
	}
	return can, cannot
}
