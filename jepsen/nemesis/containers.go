package nemesis

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"text/template"
	"time"

	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/lan"
)

// Containers is a cluster of nodes that Docker Compose runs on a bridge network. Clients connect to
// ports on the loopback interface. To cut a path, the packet filter of the receiving node drops
// packets.
type Containers struct {
	site
	// project is the unique Compose project name of the run.
	project string
	nodes   []*container
}

type container struct {
	name string

	mu sync.Mutex // guards gone
	// gone is closed when the container has exited.
	gone chan struct{}
}

// composeTemplate is the Compose file. Secrets come from the environment.
var composeTemplate = template.Must(template.New("compose.yaml").Parse(`version: "3.7"
services:
{{- range .Nodes}}
  {{.Name}}:
    image: {{$.Image}}
    container_name: {{$.Project}}-{{.Name}}
    user: "{{$.User}}"
    ports: ["{{.Port}}:8420"]
    volumes: ["{{.Disk}}:/data", "{{.Run}}:/run/weir"]
    environment:
      WEIR_NODE_ID: {{.Name}}
      WEIR_ADVERTISE: {{.Name}}
      WEIR_DATA: /data/node
      WEIR_LISTEN: 0.0.0.0:8420
      WEIR_CLUSTER_LISTEN: 0.0.0.0:8421
      WEIR_GOSSIP_LISTEN: 0.0.0.0:8422
      WEIR_JOIN: {{$.Join}}
      WEIR_BOOTSTRAP_EXPECT: "{{len $.Nodes}}"
      WEIR_ALLOW_PLAIN_HTTP: "true"
      WEIR_SHUTDOWN_DELAY: "0"
      WEIR_CLUSTER_KEY:
      WEIR_ROOT_KEY:
      WEIR_HOST_KEY:
{{- range $.Limits}}
      {{.}}
{{- end}}
{{- if $.Failpoints}}
      WEIR_FAILPOINTS_FILE: /run/weir/failpoints
{{- end}}
{{- end}}
`))

// LaunchContainers starts nodes that form a cluster, in containers of Options.Image, and waits
// until all are ready.
func LaunchContainers(ctx context.Context, o Options) (c *Containers, err error) {
	c = &Containers{site: newSite(o), project: "weir-jepsen-" + random(4)}
	defer func() {
		if err != nil {
			err = errors.Join(err, c.Close())
		}
	}()
	if err := c.compose(); err != nil {
		return c, err
	}
	if err := c.mountDisks(); err != nil {
		return c, err
	}
	for i := range c.nodes {
		for _, dir := range []string{c.disk(i), filepath.Dir(c.rules(i))} {
			if err := os.MkdirAll(dir, 0o700); err != nil {
				return c, fmt.Errorf("nemesis: %w", err)
			}
		}
		if c.options.Rules != "" {
			if err := replace(c.rules(i), c.options.Rules); err != nil {
				return c, err
			}
		}
	}
	if err := c.run(ctx, "up", "--detach"); err != nil {
		return c, err
	}
	for _, n := range c.nodes {
		n.gone = c.await(n.name)
	}
	c.equip()
	for i := range c.nodes {
		if err := c.Ready(ctx, i); err != nil {
			return c, err
		}
	}
	return c, nil
}

// compose writes the Compose file.
func (c *Containers) compose() error {
	type service struct{ Name, Port, Disk, Run string }
	var services []service
	var join []string
	ports, err := process.FreeAddresses(c.options.Nodes)
	if err != nil {
		return err
	}
	dir, err := filepath.Abs(c.options.Dir)
	if err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	c.options.Dir = dir
	for i, port := range ports {
		name := nodeName(i)
		c.nodes = append(c.nodes, &container{name: name})
		c.urls = append(c.urls, "http://"+port)
		services = append(services, service{name, port, c.disk(i), filepath.Dir(c.rules(i))})
		join = append(join, name+":8422")
	}
	limits := slicesx.Map(c.settings(), func(l string) string { return strings.Replace(l, "=", ": ", 1) })
	var text bytes.Buffer
	if err := composeTemplate.Execute(&text, map[string]any{
		"Nodes": services, "Project": c.project, "Image": c.options.Image, "Join": strings.Join(join, ","),
		"User": fmt.Sprintf("%d:%d", os.Getuid(), os.Getgid()), "Failpoints": c.options.Failpoints,
		"Limits": limits,
	}); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	if err := os.WriteFile(c.file(), text.Bytes(), 0o600); err != nil {
		return fmt.Errorf("nemesis: %w", err)
	}
	return nil
}

func (c *Containers) file() string { return filepath.Join(c.options.Dir, "compose.yaml") }

// run runs docker compose or docker-compose.
func (c *Containers) run(ctx context.Context, args ...string) error {
	command := []string{"docker", "compose"}
	if exec.CommandContext(ctx, "docker", "compose", "version").Run() != nil {
		command = []string{"docker-compose"}
	}
	command = append(append(command, "--project-name", c.project, "--file", c.file()), args...)
	cmd := exec.CommandContext(ctx, command[0], command[1:]...)
	cmd.Env = append(os.Environ(), "WEIR_CLUSTER_KEY="+c.clusterKey, "WEIR_ROOT_KEY="+c.Root, "WEIR_HOST_KEY="+c.Host)
	return runCommand(cmd)
}

// docker runs a docker command on the container of a node.
func (c *Containers) docker(i int, args ...string) error {
	return runCommand(exec.Command("docker", append(args, c.project+"-"+c.nodes[i].name)...))
}

// runCommand runs a command, and returns its output as part of an error.
func runCommand(cmd *exec.Cmd) error {
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("nemesis: %s: %w: %s", strings.Join(cmd.Args, " "), err, bytes.TrimSpace(out))
	}
	return nil
}

// await returns a channel that is closed when a container has exited.
func (c *Containers) await(name string) chan struct{} {
	gone := make(chan struct{})
	cmd := exec.Command("docker", "wait", c.project+"-"+name)
	killWithParent(cmd)
	go func() {
		_ = cmd.Run() // returns when the container exits or is removed
		close(gone)
	}()
	return gone
}

// Start implements Cluster.
func (c *Containers) Start(i int) error {
	if err := c.docker(i, "start"); err != nil {
		return err
	}
	n := c.nodes[i]
	n.mu.Lock()
	defer n.mu.Unlock()
	n.gone = c.await(n.name)
	return nil
}

// Signal implements Cluster. It also uses signals for pauses, because docker pause times out on a
// busy machine.
func (c *Containers) Signal(i int, s syscall.Signal) error {
	select {
	case <-c.Gone(i):
		return nil
	default:
	}
	err := c.docker(i, "kill", "--signal", strconv.Itoa(int(s)))
	if s != syscall.SIGKILL {
		return err
	}
	select {
	case <-c.Gone(i):
		return nil
	case <-time.After(exitTimeout):
		return errors.Join(fmt.Errorf("nemesis: %s is still running after SIGKILL", c.nodes[i].name), err)
	}
}

// Gone implements Cluster.
func (c *Containers) Gone(i int) <-chan struct{} {
	n := c.nodes[i]
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.gone
}

// Ready implements Cluster.
func (c *Containers) Ready(ctx context.Context, i int) error {
	if err := process.AwaitReady(ctx, c.means.Transport, c.urls[i], c.Gone(i)); err != nil {
		return fmt.Errorf("nemesis: %s: %w; see %s", c.nodes[i].name, err, c.log(i))
	}
	return nil
}

// equip sets the available means. Changing the packet filter requires root.
func (c *Containers) equip() {
	c.site.equip()
	if os.Getuid() != 0 {
		return
	}
	c.means.Cut = c.cut
	c.means.Heal = func() error {
		for i := range c.nodes {
			if err := c.filter(i, "--flush", "INPUT"); err != nil {
				return err
			}
		}
		return nil
	}
}

// cut makes the receiver drop packets from the sender.
func (c *Containers) cut(from, to int, p lan.Path) error {
	address, err := c.inspect(from, "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}")
	if err != nil {
		return err
	}
	rule := []string{"INPUT", "--source", address, "--jump", "DROP"}
	switch {
	case p == whole:
		return c.filter(to, append([]string{"--delete"}, rule...)...)
	case p.Loss > 0:
		rule = append(rule, "--match", "statistic", "--mode", "random", "--probability", strconv.FormatFloat(p.Loss, 'f', 3, 64))
	}
	return c.filter(to, append([]string{"--append"}, rule...)...)
}

// filter changes the packet filter of a node.
func (c *Containers) filter(i int, args ...string) error {
	pid, err := c.inspect(i, "{{.State.Pid}}")
	if err != nil {
		return err
	}
	return runCommand(exec.Command("nsenter", append([]string{"--net=/proc/" + pid + "/ns/net", "iptables", "--wait"}, args...)...))
}

// inspect returns information about the container of a node.
func (c *Containers) inspect(i int, format string) (string, error) {
	out, err := exec.Command("docker", "inspect", "--format", format, c.project+"-"+c.nodes[i].name).Output()
	if err != nil {
		return "", fmt.Errorf("nemesis: inspect %s: %w", c.nodes[i].name, err)
	}
	return strings.TrimSpace(string(out)), nil
}

// Close implements Cluster. It saves the output of the nodes as logs.
func (c *Containers) Close() error {
	var all error
	for i := range c.nodes {
		out, err := exec.Command("docker", "logs", c.project+"-"+c.nodes[i].name).CombinedOutput()
		if err == nil {
			err = os.WriteFile(c.log(i), out, 0o600)
		}
		all = errors.Join(all, err)
	}
	ctx, cancel := context.WithTimeout(context.Background(), exitTimeout)
	defer cancel()
	return errors.Join(all, c.run(ctx, "down", "--volumes", "--timeout", "1"), c.unmountDisks())
}
