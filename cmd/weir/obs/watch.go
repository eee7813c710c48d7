package obs

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/deploy"
)

// metricsTimeout is the timeout for the metrics of a node.
const metricsTimeout = 2 * time.Second

// newUp returns the command weir obs up.
func newUp(target *remote.Target) *cobra.Command {
	var dir string
	var metrics []string
	c := &cobra.Command{
		Use: "up", Short: "Start Prometheus and Grafana for a cluster, with alerts and dashboards",
		Long: "Up writes the configuration into a folder and starts both with Docker Compose, on loopback. Their images come from\n" +
			"a registry; PROMETHEUS_IMAGE and GRAFANA_IMAGE select other images, PROMETHEUS_PORT and GRAFANA_PORT other ports\n" +
			"than 9090 and 3000. Without Docker, the command explains how to start both with the same files, and ends with\n" +
			"status 1. Nodes with --ops-listen serve metrics only at that address: pass it with --metrics.",
		Example: "  weir obs up --server http://127.0.0.1:8420\n  weir obs up --metrics 10.0.0.1:8424,10.0.0.2:8424,10.0.0.3:8424",
	}
	target.Register(c)
	folderFlag(c, &dir)
	c.Flags().StringSliceVar(&metrics, "metrics", nil, "addresses with the metrics of the nodes, separated by commas (default: the servers)")
	c.RunE = func(c *cobra.Command, _ []string) error {
		e, err := target.Endpoint()
		if err != nil {
			return err
		}
		if len(metrics) > 0 {
			e.Servers = metrics
		}
		w := monitoring{dir: dir}
		if err := w.write(&e); err != nil {
			return err
		}
		if err := w.try(c, &e); err != nil {
			return err
		}
		if err := w.compose(c, "up", "-d"); err != nil {
			_, _ = fmt.Fprint(c.ErrOrStderr(), w.manualSteps()) // the error is returned anyway
			return err
		}
		_, err = fmt.Fprintf(c.OutOrStdout(), "dashboards  http://127.0.0.1:%s/dashboards\nalerts      http://127.0.0.1:%s/alerts\n\nTo stop both: weir obs down\n",
			cmp.Or(os.Getenv("GRAFANA_PORT"), "3000"), w.port())
		return err
	}
	return c
}

func newDown() *cobra.Command {
	var dir string
	c := &cobra.Command{
		Use: "down", Short: "Stop Prometheus and Grafana; their data is kept",
		Example: "  weir obs down",
	}
	folderFlag(c, &dir)
	c.RunE = func(c *cobra.Command, _ []string) error {
		if _, err := os.Stat(filepath.Join(dir, "targets.json")); err != nil {
			return &failure.UsageError{Key: "--dir", Problem: "has no files of weir obs up", Fix: "name the folder that was used with weir obs up"}
		}
		return (monitoring{dir: dir}).compose(c, "down")
	}
	return c
}

func folderFlag(c *cobra.Command, dir *string) {
	home, err := os.UserCacheDir()
	if err != nil {
		home = os.TempDir()
	}
	c.Flags().StringVar(dir, "dir", filepath.Join(home, "weir", "obs"), "folder for configuration and data")
}

// monitoring is a folder with the configuration and data of Prometheus and Grafana.
type monitoring struct{ dir string }

// targetGroup is an entry of a Prometheus target file.
type targetGroup struct {
	Targets []string          `json:"targets"`
	Labels  map[string]string `json:"labels"`
}

// write creates the configuration, and replaces the configuration of earlier runs.
func (w *monitoring) write(e *remote.Endpoint) error {
	var nodes []targetGroup
	for i, text := range e.Servers {
		if !strings.Contains(text, "://") {
			text = "http://" + text
		}
		u, err := url.Parse(text)
		if err != nil || u.Host == "" {
			return &failure.UsageError{Key: "--metrics", Problem: fmt.Sprintf("%.80q is not an address of a node", text), Fix: "write HOST:PORT, or https://HOST:PORT"}
		}
		e.Servers[i] = u.Scheme + "://" + u.Host
		nodes = append(nodes, targetGroup{[]string{u.Host}, map[string]string{"__scheme__": u.Scheme}})
	}
	targets, err := json.MarshalIndent(nodes, "", "  ")
	if err != nil {
		return err
	}
	files := map[string][]byte{"targets.json": targets}
	for at, from := range map[string]string{
		"compose.yaml": "monitoring/compose.yaml", "prometheus.yml": "monitoring/prometheus.yml", "weir.rules.yml": "prometheus/weir.rules.yml",
		"grafana/datasources/weir.yaml": "monitoring/grafana/datasources/weir.yaml", "grafana/dashboards/weir.yaml": "monitoring/grafana/dashboards/weir.yaml",
	} {
		if files[at], err = deploy.Files.ReadFile(from); err != nil {
			return err
		}
	}
	boards, err := contents("grafana")
	if err != nil {
		return err
	}
	for _, f := range boards {
		files["dashboards/"+f.name] = f.text
	}
	if e.CAFile != "" {
		if files["ca.pem"], err = os.ReadFile(e.CAFile); err != nil {
			return &failure.UsageError{Key: "--ca-file", Problem: "can't be read: " + err.Error(), Fix: "name a file of certificates"}
		}
		files["prometheus.yml"] = append(files["prometheus.yml"], "    tls_config: {ca_file: ca.pem}\n"...)
	}
	if w.dir, err = filepath.Abs(w.dir); err != nil {
		return err
	}
	for name, text := range files {
		if err := write(filepath.Join(w.dir, name), text, true); err != nil {
			return &failure.UsageError{Key: "--dir", Problem: err.Error(), Fix: "name a writable folder"}
		}
	}
	return nil
}

// try warns about nodes without metrics, whose dashboards would stay empty.
func (w *monitoring) try(c *cobra.Command, e *remote.Endpoint) error {
	trust, err := e.TLS()
	if err != nil {
		return err
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}, Timeout: metricsTimeout}
	for _, server := range e.Servers {
		if problem := metricsProblem(c.Context(), client, server+"/metrics"); problem != "" {
			if _, err := fmt.Fprintf(c.ErrOrStderr(), "%s/metrics %s\n", server, problem); err != nil {
				return err
			}
		}
	}
	return nil
}

// metricsProblem returns the problem with a metrics page; empty if there is none.
func metricsProblem(ctx context.Context, client *http.Client, page string) string {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, page, http.NoBody)
	if err != nil {
		return err.Error()
	}
	answer, err := client.Do(r)
	if err != nil {
		return "is unreachable; Prometheus will keep trying"
	}
	_ = answer.Body.Close() // only the status matters
	if answer.StatusCode != http.StatusOK {
		return "does not exist: if the node runs with --ops-listen, pass that address with --metrics"
	}
	return ""
}

// compose runs docker compose or docker-compose.
func (w monitoring) compose(c *cobra.Command, args ...string) error {
	command := []string{"docker", "compose"}
	if exec.CommandContext(c.Context(), "docker", "compose", "version").Run() != nil {
		command = []string{"docker-compose"}
	}
	if _, err := exec.LookPath(command[0]); err != nil {
		return errors.New("docker compose and docker-compose are not installed")
	}
	args = append(append(command[1:], "--project-name", "weir-obs", "--file", filepath.Join(w.dir, "compose.yaml")), args...)
	run := exec.CommandContext(c.Context(), command[0], args...)
	run.Stdout, run.Stderr = c.ErrOrStderr(), c.ErrOrStderr()
	if err := run.Run(); err != nil {
		return fmt.Errorf("%s failed: %w", strings.Join(command, " "), err)
	}
	return nil
}

func (w monitoring) port() string { return cmp.Or(os.Getenv("PROMETHEUS_PORT"), "9090") }

// manualSteps explains how to start both programs without Docker.
func (w monitoring) manualSteps() string {
	return fmt.Sprintf("Without Docker, install Prometheus and Grafana, and start them with the files in %[1]s:\n\n"+
		"  prometheus --config.file=%[1]s/prometheus.yml --storage.tsdb.path=%[1]s/data --web.listen-address=127.0.0.1:%[2]s\n"+
		"  WEIR_OBS=%[1]s PROMETHEUS_URL=http://127.0.0.1:%[2]s GF_PATHS_PROVISIONING=%[1]s/grafana \\\n"+
		"    grafana server --homepath /usr/share/grafana\n\n", w.dir, w.port())
}
