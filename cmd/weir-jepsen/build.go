package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/weir-store/weir/jepsen"
)

const program = "github.com/weir-store/weir/cmd/weir"

var errNoSource = errors.New("cannot build weir without Go and the source; run this command in a checkout of Weir")

// withPrograms creates the folder and builds the programs of a run, and calls run. It removes a temporary folder after a success.
func withPrograms(ctx context.Context, c *jepsen.Config, o options, run func() error) (err error) {
	if !slices.Contains(jepsen.Places(), c.On) {
		return fmt.Errorf("--on is one of %s", strings.Join(jepsen.Places(), ", "))
	}
	if err := checkPrograms(ctx, c, o); err != nil {
		return err
	}
	temporary := c.Dir == ""
	if temporary {
		c.Dir, err = os.MkdirTemp("", "weir-jepsen-")
	} else {
		err = os.MkdirAll(c.Dir, 0o700)
	}
	if err != nil {
		return err
	}
	if c.Binary == "" {
		if c.Binary, err = build(ctx, c, o.mutant); err != nil {
			return err
		}
	}
	if o.previous != "" {
		if c.Previous, err = previousProgram(ctx, c, o.previous); err != nil {
			return err
		}
	}
	if c.On == jepsen.OnContainers {
		err = withImage(ctx, c, run)
	} else {
		err = run()
	}
	if err != nil || !temporary {
		return err
	}
	return os.RemoveAll(c.Dir)
}

// checkPrograms returns an error if a program of the run is neither given nor can be built.
func checkPrograms(ctx context.Context, c *jepsen.Config, o options) error {
	if c.Binary != "" {
		if _, err := exec.LookPath(c.Binary); err != nil {
			return fmt.Errorf("--binary: %w", err)
		}
	}
	_, noSource := sources(ctx)
	if noSource == nil {
		return nil
	}
	if o.mutant != "" || c.On == jepsen.OnContainers {
		return noSource
	}
	if c.Binary == "" {
		install := strings.Join(slices.Concat([]string{"go install"}, tags(c), []string{program + "@latest"}), " ")
		return fmt.Errorf("%w, or name the program to test with --binary PATH\nto get one for this run: %s", noSource, install)
	}
	if _, err := findProgram(o.previous); o.previous != "" && err != nil {
		return fmt.Errorf("%w, or give --previous the path of a program", noSource)
	}
	return nil
}

// findProgram returns the absolute path of an executable file.
func findProgram(file string) (string, error) {
	path, err := filepath.Abs(file)
	if err != nil {
		return "", err
	}
	return exec.LookPath(path)
}

// build compiles weir, with failpoints if a fault needs them, and with a planted defect if one is
// named.
func build(ctx context.Context, c *jepsen.Config, mutant string) (string, error) {
	binary := filepath.Join(c.Dir, "weir")
	args := append([]string{"-o", binary}, tags(c)...)
	if mutant != "" {
		m, err := find(mutant)
		if err != nil {
			return "", err
		}
		overlay, err := m.plant(ctx, c.Dir)
		if err != nil {
			return "", err
		}
		args = append(args, "-overlay", overlay)
	}
	return binary, compile(ctx, "", append(args, program)...)
}

// withImage builds a container image as described by deploy/Dockerfile, calls run, and removes the image.
func withImage(ctx context.Context, c *jepsen.Config, run func() error) error {
	root, err := sources(ctx)
	if err != nil {
		return err
	}

	inside := filepath.Join(c.Dir, "image")
	if err := os.MkdirAll(filepath.Join(inside, "data"), 0o700); err != nil {
		return err
	}

	raw, err := os.ReadFile(c.Binary)
	if err != nil {
		return err
	}

	if err := os.WriteFile(filepath.Join(inside, "weir"), raw, 0o700); err != nil {
		return err
	}

	if err := addLicenses(ctx, root, inside); err != nil {
		return err
	}

	c.Image = fmt.Sprintf("weir-jepsen:%d-%d", os.Getpid(), time.Now().Unix())
	docker := func(ctx context.Context, args ...string) error {
		if out, err := exec.CommandContext(ctx, "docker", args...).CombinedOutput(); err != nil {
			return fmt.Errorf("docker %s: %w: %s", args[0], err, bytes.TrimSpace(out))
		}
		return nil
	}

	if err := docker(ctx, "build", "--file", filepath.Join(root, "deploy", "Dockerfile"), "--tag", c.Image, inside); err != nil {
		return err
	}

	return errors.Join(run(), docker(context.WithoutCancel(ctx), "image", "rm", "--force", c.Image))
}

// addLicenses adds the licences of the program in a folder, as make image does.
func addLicenses(ctx context.Context, root, dir string) error {
	script := filepath.Join(root, "deploy", "licenses.sh")
	collect := exec.CommandContext(ctx, script, filepath.Join(dir, "weir"), filepath.Join(dir, "licenses"))
	if out, err := collect.CombinedOutput(); err != nil {
		return fmt.Errorf("collect the licences: %w: %s", err, bytes.TrimSpace(out))
	}

	own, err := os.ReadFile(filepath.Join(root, "LICENSE"))
	if err != nil {
		return err
	}

	return os.WriteFile(filepath.Join(dir, "LICENSE"), own, 0o644)
}

// sources returns the folder of this module.
func sources(ctx context.Context) (string, error) {
	out, err := exec.CommandContext(ctx, "go", "list", "-m", "-f", "{{.Dir}}", "github.com/weir-store/weir").Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		err = errors.New(string(bytes.TrimSpace(exit.Stderr)))
	}
	root := string(bytes.TrimSpace(out))
	switch {
	case err != nil && !strings.Contains(err.Error(), "go.mod file not found"): // the usual cause needs no details
		return "", fmt.Errorf("%w\n%w", err, errNoSource)
	case root == "":
		return "", errNoSource
	}
	return root, nil
}

func tags(c *jepsen.Config) []string {
	if c.Failpoints() {
		return []string{"-tags", "failpoints"}
	}
	return nil
}

// previousProgram compiles weir at a revision, in a separate checkout, unless the revision is the path of a program.
func previousProgram(ctx context.Context, c *jepsen.Config, revision string) (string, error) {
	if found, err := findProgram(revision); err == nil {
		return found, nil
	}
	binary, tree := filepath.Join(c.Dir, "weir-previous"), filepath.Join(c.Dir, "previous")
	if out, err := exec.CommandContext(ctx, "git", "worktree", "add", "--quiet", "--detach", tree, revision).CombinedOutput(); err != nil {
		return "", fmt.Errorf("check out %s: %w: %s", revision, err, bytes.TrimSpace(out))
	}
	err := compile(ctx, tree, append(append([]string{"-o", binary}, tags(c)...), "./cmd/weir")...)
	remove := exec.CommandContext(context.WithoutCancel(ctx), "git", "worktree", "remove", "--force", tree)
	if out, failed := remove.CombinedOutput(); failed != nil && err == nil {
		err = fmt.Errorf("remove the checkout of %s: %w: %s", revision, failed, bytes.TrimSpace(out))
	}
	return binary, err
}

// compile runs go build with the flags of deploy/release.sh. So the faults hit the program as it is released, and both share their
// compiled packages.
func compile(ctx context.Context, dir string, args ...string) error {
	release := []string{"build", "-trimpath", "-gcflags=all=-dwarf=false"}
	cmd := exec.CommandContext(ctx, "go", append(release, args...)...)
	cmd.Dir, cmd.Stderr = dir, os.Stderr
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0") // the image contains no C library
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("build weir: %w", err)
	}
	return nil
}
