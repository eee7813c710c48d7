package sim

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"
)

// Schedule contains the faults of a cluster and the commands of its clients. It does not
// determine the order in which goroutines run.
type Schedule struct {
	Seed     uint64
	Nodes    int
	Faults   []Fault
	Commands []Command
}

// FaultKind is a type of fault.
type FaultKind string

// The faults. Instead of hosts, faults can name "leader" for the leader at their start, and
// "all".
const (
	Crash  FaultKind = "crash"  // the hosts lose power at the same time
	Stop   FaultKind = "stop"   // the hosts are shut down
	Part   FaultKind = "part"   // the hosts are disconnected from the others
	Bridge FaultKind = "bridge" // two halves of the cluster are connected only through the host
	Mute   FaultKind = "mute"   // messages from the hosts are delayed until the end of the fault
	Deaf   FaultKind = "deaf"   // messages to the hosts are delayed until the end of the fault
	Hold   FaultKind = "hold"   // both
	Late   FaultKind = "late"   // first messages to the hosts are delayed, then also messages from them, so that a former leader receives old responses
	Delay  FaultKind = "delay"  // all messages of the hosts are delayed by up to an amount
	Lossy  FaultKind = "lossy"  // a percentage of the hosts' packets is lost and retransmitted
	Slow   FaultKind = "slow"   // each sync of the hosts' disks takes an amount
	Clock  FaultKind = "clock"  // the hosts' wall clocks are off by an amount
	Churn  FaultKind = "churn"  // leadership is transferred to the hosts in turn
)

// Kinds are all faults.
var Kinds = []FaultKind{Crash, Stop, Part, Bridge, Mute, Deaf, Hold, Late, Delay, Lossy, Slow, Clock, Churn}

// Fault is a fault in a schedule.
type Fault struct {
	At, For time.Duration
	Kind    FaultKind
	Hosts   []string
	Amount  time.Duration
	Percent int
}

// CommandKind is a type of call.
type CommandKind string

// The commands. Each is about one object, or one reader of an object.
const (
	Read    CommandKind = "read"    // read an object
	Write   CommandKind = "write"   // write it if it still has the version last seen
	Put     CommandKind = "put"     // write it unconditionally, and retry on other nodes with the same key until the outcome is known
	See     CommandKind = "see"     // the reader reads their object
	Add     CommandKind = "add"     // the owner makes the reader a member of the scope
	Remove  CommandKind = "remove"  // the owner removes the reader from the scope
	Share   CommandKind = "share"   // the owner shares the object into the scope
	Unshare CommandKind = "unshare" // the owner ends the share
)

var commandKinds = []CommandKind{Read, Write, Put, See, Add, Remove, Share, Unshare}

// Command is a call of a client to a node.
type Command struct {
	At     time.Duration
	Client int
	Node   int
	Kind   CommandKind
	Part   int
}

// WriteTo writes the schedule as text, one line per step, sorted by time.
func (s *Schedule) WriteTo(w io.Writer) (int64, error) {
	type line struct {
		at   time.Duration
		text string
	}
	var lines []line
	for _, f := range s.Faults {
		lines = append(lines, line{f.At, f.String()})
	}
	for _, c := range s.Commands {
		lines = append(lines, line{c.At, c.String()})
	}
	slices.SortStableFunc(lines, func(a, b line) int { return cmp.Compare(a.at, b.at) })
	var b strings.Builder
	fmt.Fprintf(&b, "seed %d\nnodes %d\n", s.Seed, s.Nodes)
	for _, l := range lines {
		b.WriteString(l.text + "\n")
	}
	n, err := io.WriteString(w, b.String())
	return int64(n), err
}

// String returns the line of the fault in a schedule.
func (f Fault) String() string {
	text := fmt.Sprintf("at %v for %v %s %s", f.At, f.For, f.Kind, strings.Join(f.Hosts, ","))
	if f.Amount != 0 {
		text += " by " + f.Amount.String()
	}
	if f.Percent != 0 {
		text += fmt.Sprintf(" percent %d", f.Percent)
	}
	return text
}

// String returns the line of the command in a schedule.
func (c Command) String() string {
	return fmt.Sprintf("at %v client %d node %d %s %d", c.At, c.Client, c.Node, c.Kind, c.Part)
}

// Parse parses the output of WriteTo. It skips empty lines and comments, which begin with #.
func Parse(r io.Reader) (*Schedule, error) {
	s := &Schedule{}
	lines := bufio.NewScanner(r)
	for n := 1; lines.Scan(); n++ {
		words := strings.Fields(lines.Text())
		if len(words) == 0 || strings.HasPrefix(words[0], "#") {
			continue
		}
		if err := s.add(words); err != nil {
			return nil, fmt.Errorf("sim: line %d of the schedule: %w", n, err)
		}
	}
	if s.Nodes < 1 || s.Nodes > 9 {
		return nil, fmt.Errorf("sim: a schedule must have 1 to 9 nodes, not %d", s.Nodes)
	}
	known := []string{leading, all}
	for i := range s.Nodes {
		known = append(known, name(i))
	}
	for _, f := range s.Faults {
		for _, h := range f.Hosts {
			if !slices.Contains(known, h) {
				return nil, fmt.Errorf("sim: unknown host %s: %s", h, f)
			}
		}
	}
	for _, c := range s.Commands {
		if c.Node < 1 || c.Node > s.Nodes || c.Part < 0 || c.Part >= Parts || c.Client < 0 || !slices.Contains(commandKinds, c.Kind) {
			return nil, fmt.Errorf("sim: unknown node, part, client or command: %s", c)
		}
	}
	return s, lines.Err()
}

func (s *Schedule) add(words []string) (err error) {
	fields := map[string]string{}
	rest := words
	for len(rest) >= 2 && slices.Contains([]string{"seed", "nodes", "at", "for", "client", "node"}, rest[0]) {
		fields[rest[0]], rest = rest[1], rest[2:]
	}
	number := func(name string) (n int) {
		if text, ok := fields[name]; ok && err == nil {
			n, err = strconv.Atoi(text)
		}
		return n
	}
	length := func(text string) (d time.Duration) {
		if err == nil {
			d, err = time.ParseDuration(text)
		}
		return d
	}
	if text, ok := fields["seed"]; ok {
		s.Seed, err = strconv.ParseUint(text, 10, 64)
		return err
	}
	if _, ok := fields["nodes"]; ok {
		s.Nodes = number("nodes")
		return err
	}
	if len(rest) < 2 {
		return fmt.Errorf("%q is not a step", strings.Join(words, " "))
	}
	if _, ok := fields["client"]; ok {
		c := Command{At: length(fields["at"]), Client: number("client"), Node: number("node"), Kind: CommandKind(rest[0])}
		if err == nil {
			c.Part, err = strconv.Atoi(rest[1])
		}
		s.Commands = append(s.Commands, c)
		return err
	}
	f := Fault{At: length(fields["at"]), For: length(fields["for"]), Kind: FaultKind(rest[0]), Hosts: strings.Split(rest[1], ",")}
	if !slices.Contains(Kinds, f.Kind) {
		return fmt.Errorf("unknown fault %s", f.Kind)
	}
	for rest = rest[2:]; len(rest) >= 2; rest = rest[2:] {
		switch {
		case rest[0] == "by":
			f.Amount = length(rest[1])
		case rest[0] == "percent" && err == nil:
			f.Percent, err = strconv.Atoi(rest[1])
		}
	}
	s.Faults = append(s.Faults, f)
	return err
}
