package nemesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/sleep"
)

// Leader returns the node that is the leader. It waits for an election until the context ends.
func (p *Processes) Leader(ctx context.Context) (int, error) {
	for {
		for i, url := range p.urls {
			c, err := client.New([]string{url}, p.Root, client.Attempts(1), client.AttemptTimeout(time.Second), client.RoundTripper(p.means.Transport))
			if err != nil {
				return 0, fmt.Errorf("nemesis: %w", err)
			}
			if status, err := system.StatusQuery.Call(ctx, c, system.StatusInput{}); err == nil && status.LeaderID == p.Name(i) {
				return i, nil
			}
		}
		if !sleep.For(ctx, 50*ms) {
			return 0, errNoLeader
		}
	}
}

// PIDs returns the process IDs of the nodes other than the spare ones.
func (p *Processes) PIDs() (pids []int) {
	for _, n := range p.nodes[:p.options.Nodes] {
		pids = append(pids, n.PID())
	}
	return pids
}

// SetFlags replaces the additional flags of a node from its next start on. They take precedence
// over Options.Env and the settings of a Federation.
func (p *Processes) SetFlags(i int, flags ...string) {
	n := p.nodes[i]
	n.mu.Lock()
	defer n.mu.Unlock()
	n.flags = flags
}

// Restart kills a node if it runs, starts it, and waits until it is ready.
func (p *Processes) Restart(ctx context.Context, i int) error {
	if err := p.Kill(i); err != nil {
		return err
	}
	if err := p.Start(i); err != nil {
		return err
	}
	return p.Ready(ctx, i)
}

// SetClock sets the offset of the wall clock of all nodes, which running nodes apply within 50 ms.
// It replaces their other failpoints, and requires Options.Failpoints.
func (p *Processes) SetClock(offset time.Duration) (all error) {
	if p.means.Rules == nil {
		return errors.New("nemesis: a wrong clock requires " + noFailpoints)
	}
	for i := range p.nodes {
		all = errors.Join(all, p.means.Rules(i, "clock="+offset.String()))
	}
	return all
}

// Command returns a command of the weir program that calls this cluster as its first administrator.
// The nodes must be on the loopback interface or part of a Federation.
func (p *Processes) Command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, p.options.Binary, args...)
	cmd.Env = append(os.Environ(), "WEIR_SERVER="+strings.Join(p.urls[:p.options.Nodes], ","), "WEIR_TOKEN="+p.Root)
	if p.network != nil && p.nodes[0].api == nil {
		cmd.Err = errors.New("nemesis: other programs cannot reach these nodes")
	}
	return cmd
}

// Run runs Command and returns its standard output, also after an error.
func (p *Processes) Run(ctx context.Context, args ...string) ([]byte, error) {
	cmd := p.Command(ctx, args...)
	var problems bytes.Buffer
	cmd.Stderr = &problems
	out, err := cmd.Output()
	if err != nil {
		return out, fmt.Errorf("nemesis: weir %s: %w: %s", strings.Join(args, " "), err, bytes.TrimSpace(problems.Bytes()))
	}
	return out, nil
}

// Backup writes a backup into a folder.
func (p *Processes) Backup(ctx context.Context, place string) error {
	_, err := p.Run(ctx, "backup", "create", place)
	return err
}

// Restore kills all nodes, deletes their data, restores the newest backup in a folder on the first
// node, and lets the others join it. The new incarnation is paused until cluster.resume. Without
// flags for weir backup restore, it keeps the keyring.
func (p *Processes) Restore(ctx context.Context, place string, flags ...string) error {
	if len(flags) == 0 {
		keyring := filepath.Join(p.options.Dir, "keyring")
		content, err := os.ReadFile(filepath.Join(p.disk(0), "keyring"))
		if err == nil {
			err = os.WriteFile(keyring, content, 0o600)
		}
		if err != nil {
			return fmt.Errorf("nemesis: keep the keyring: %w", err)
		}
		flags = []string{"--keyring", keyring}
	}
	for i := range p.nodes {
		if err := errors.Join(p.Kill(i), os.RemoveAll(p.disk(i))); err != nil {
			return err
		}
	}
	if _, err := p.Run(ctx, append([]string{"backup", "restore", place, "--data", p.disk(0), "--node-id", p.Name(0)}, flags...)...); err != nil {
		return err
	}
	for i := range p.options.Nodes {
		if err := p.Restart(ctx, i); err != nil {
			return err
		}
	}
	return nil
}
