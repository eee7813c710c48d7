// Package obs implements weir obs: it runs Prometheus and Grafana, and writes deployment files.
package obs

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/setting"
	"github.com/weir-store/weir/deploy"
)

// Command returns the command weir obs.
func Command(target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "obs", Short: "Monitor a cluster and generate deployment files",
		Long: "The generated files match the metrics of this version. Existing files are replaced only with --force.",
	}
	c.AddCommand(
		newUp(target), newDown(),
		group("dashboards", "Dashboards for Grafana", exporter("dashboards", "Write the dashboards into a folder", "grafana")),
		group("alerts", "Recording rules and alerts for Prometheus", exporter("alerts", "Write the rules into a folder", "prometheus")),
		group(
			"scaffold", "Generate deployment files",
			imageWriter("compose DIR", "Write a Docker Compose file: three nodes on one machine", "  weir obs scaffold compose .", "compose.yaml"),
			imageWriter("k8s DIR", "Write Kubernetes manifests: three nodes with persistent volumes", "  weir obs scaffold k8s manifests --image registry.example.org/weir:1.0", "kubernetes"),
			writer("helm DIR", "Write the Helm chart", "  weir obs scaffold helm chart", "helm/weir"),
			writer("systemd DIR", "Write a systemd unit and its configuration file", "  weir obs scaffold systemd /etc/weir", "systemd"),
		),
	)
	return c
}

func group(name, short string, below ...*cobra.Command) *cobra.Command {
	c := &cobra.Command{Use: name, Short: short}
	c.AddCommand(below...)
	return c
}

func exporter(name, short, from string) *cobra.Command {
	return writer("export DIR", short, "  weir obs "+name+" export monitoring", from)
}

// builtImage is the image in the deployment files. It exists only on machines where make image was
// run.
const builtImage = "weir:dev"

// reference matches the name of an image.
var reference = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._:/@-]*$`)

// imageWriter returns a command that writes files and replaces the image in them.
func imageWriter(use, short, example, from string) *cobra.Command {
	var image string
	c := writer(use, short, example, from, func(text []byte) ([]byte, error) {
		if !reference.MatchString(image) {
			return nil, &failure.UsageError{Key: "--image", Problem: "is not an image name", Fix: "write it as registry.example.org/weir:1.0"}
		}
		return bytes.ReplaceAll(text, []byte(builtImage), []byte(image)), nil
	})
	c.Flags().StringVar(&image, "image", builtImage, "container image of the nodes, available to all machines of the cluster")
	return c
}

// writer returns a command that writes a file or a folder after applying the edits.
func writer(use, short, example, from string, edits ...func(text []byte) ([]byte, error)) *cobra.Command {
	force := false
	c := &cobra.Command{Use: use, Short: short, Example: example}
	c.Flags().BoolVar(&force, "force", false, "replace existing files")
	c.RunE = func(c *cobra.Command, args []string) error {
		files, err := contents(from)
		if err != nil {
			return err
		}
		for _, f := range files {
			for _, edit := range edits {
				if f.text, err = edit(f.text); err != nil {
					return err
				}
			}
			to := filepath.Join(args[0], f.name)
			if err := write(to, f.text, force); errors.Is(err, fs.ErrExist) {
				return &failure.UsageError{Key: to, Problem: "already exists", Fix: "name another folder, or use --force to replace the file"}
			} else if err != nil {
				return &failure.UsageError{Key: "DIR", Problem: err.Error(), Fix: "name a writable folder"}
			}
			if _, err := fmt.Fprintln(c.OutOrStdout(), to); err != nil {
				return err
			}
		}
		return nil
	}
	return c
}

type file struct {
	name string
	text []byte
}

// contents returns the embedded files at a path.
func contents(from string) (files []file, err error) {
	err = fs.WalkDir(deploy.Files, from, func(at string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := deploy.Files.ReadFile(at)
		files = append(files, file{strings.TrimPrefix(at, from+"/"), text})
		return err
	})
	if from == "systemd" { // the unit refers to it
		files = append(files, file{"weir.conf", []byte(setting.Sample())})
	}
	return files, err
}

func write(to string, text []byte, force bool) error {
	if err := os.MkdirAll(filepath.Dir(to), 0o755); err != nil {
		return err
	}
	how := os.O_CREATE | os.O_WRONLY | os.O_EXCL
	if force {
		how = os.O_CREATE | os.O_WRONLY | os.O_TRUNC
	}
	f, err := os.OpenFile(to, how, 0o644)
	if err != nil {
		return err
	}
	_, err = f.Write(text)
	return errors.Join(err, f.Close())
}
