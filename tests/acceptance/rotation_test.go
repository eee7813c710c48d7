//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/skip"
)

const rotationPage = "secret-rotation.md"

var (
	rotations = flag.Int("rotations", 4, "with -postgres: the number of rotations without faults")
	allKills  = flag.Bool("all-kills", false, "with -postgres: kill each process at each step of a rotation")
)

func TestPostgresGuide(t *testing.T) {
	t.Parallel()
	db := startPostgres(t)
	skip.Without(t, "jq")
	runGuide(t, rotationPage, db.environment("rotator", "rotator")...)
}

// TestPostgresRotation runs the script of the guide while an application logs in all the time.
func TestPostgresRotation(t *testing.T) {
	t.Parallel()
	r := newRotationRig(t)
	stop := r.startApplication(t)
	for range *rotations {
		r.finish(t, r.begin(t))
	}
	logins, failed := stop()
	t.Logf("%d rotations, %d logins", *rotations, logins)
	if len(failed) > 0 {
		t.Fatalf("%d logins failed; the first: %v", len(failed), failed[0])
	}

	stop = r.startApplication(t)
	steps := []string{"before-candidate", "after-candidate", "after-password", "before-confirm", "after-confirm"}
	for i, victim := range []string{"leader", "database", "worker", "job"} {
		for j, step := range steps {
			if *allKills || j == min(i, 2) {
				t.Logf("killing the %s %s", victim, step)
				r.disturb(t, victim, step)
			}
		}
	}
	logins, failed = stop()
	t.Logf("%d logins, and %d attempts while the database was down", logins, len(failed))
	if i := slices.IndexFunc(failed, func(err error) bool { return strings.Contains(err.Error(), "authentication failed") }); i >= 0 {
		t.Errorf("a login was refused: %v", failed[i])
	}
	r.checkLogs(t)
}

// rotationRig is a cluster with a secret, the database that checks it, and the worker of the guide.
type rotationRig struct {
	*rig
	db     *postgres
	worker *process.Node
	// home has the script and the wrappers of its programs.
	home, secret string
	// inUse is the version with which the application has logged in last.
	inUse  atomic.Int64
	values sync.Map
}

// wrapper replaces a program of the script. It stops at the step for which a file exists, until the file held is removed.
// It fails there if that file is renamed to abort-PID.
const wrapper = `#!/bin/bash
pause() {
  if [[ -e $HOME/$1 ]]; then
    echo $$ > "$HOME/$1" && mv "$HOME/$1" "$HOME/held"
    while [[ -e $HOME/held ]]; do sleep 0.02; done
    [[ ! -e $HOME/abort-$$ ]] || exit 1
  fi
}
echo "$@" >> "$HOME/arguments"
step=$2
[[ $* == *'\password'* ]] && step=password
pause "before-$step"
%s "$@"
status=$?
pause "after-$step"
exit $status
`

func newRotationRig(t *testing.T) *rotationRig {
	t.Helper()
	r := &rotationRig{db: startPostgres(t), home: t.TempDir()}
	skip.Without(t, "jq")
	r.rig, r.worker = newRig(t, nemesis.Options{Binary: filepath.Join(dir, "weir")}), process.New("worker", "", filepath.Join(r.home, "output"))
	part := func(name string) string {
		return regexp.MustCompile("(?s)<<'" + name + "'\n(.*?\n)" + name + "\n").FindStringSubmatch(guide(t, rotationPage))[1]
	}
	if n := strings.Count(part("SCRIPT"), "\n"); n > 40 {
		t.Errorf("the script has %d lines, want at most 40", n)
	}
	for name, text := range map[string]string{
		"rotate.sh": part("SCRIPT"), "weir": fmt.Sprintf(wrapper, filepath.Join(dir, "weir")), "psql": fmt.Sprintf(wrapper, filepath.Join(r.db.bin, "psql")),
	} {
		succeeds(t, os.WriteFile(filepath.Join(r.home, name), []byte(text), 0o700))
	}
	succeeds(t, r.db.run(t.Context(), "rotator", "rotator", part("SQL")))
	r.secret = r.until(t, 201, 0, "POST", "/v1/secrets", `{"name":"db","value":"unset","rotation":{"queue":"postgres","every_days":30,"slots":["app_a","app_b"]}}`)["id"].(string)
	r.until(t, 201, 0, "POST", r.route("/refs"), `{"holder_id":"root"}`)
	r.startWorker(t)
	t.Cleanup(func() {
		succeeds(t, r.worker.Kill())
		if t.Failed() {
			t.Logf("the worker:\n%s\nthe database:\n%s", r.worker.Tail(), r.db.Tail())
		}
	})
	first := r.begin(t) // it replaces the placeholder
	r.await(t, func() bool { return r.job(t, first)["status"] == "completed" }, r.worker.Tail)
	return r
}

func (r *rotationRig) route(suffix string) string { return "/v1/secrets/" + r.secret + suffix }

func (r *rotationRig) startWorker(t *testing.T) {
	t.Helper()
	c := exec.Command(filepath.Join(dir, "weir"), "job", "work", "--queue", "postgres", "--name", "weir.rotate_secret", "--exec", "./rotate.sh", "--visibility-seconds", "3")
	asReader(t, rotationPage, c, append(r.db.environment("rotator", "rotator"), "SECRET_ID="+r.secret)...)
	// The wrappers come first in the path, and the cluster of the test replaces the node that the page logs in to.
	c.Dir, c.Env = r.home, append(c.Env, "HOME="+r.home, "PATH="+r.home+":"+os.Getenv("PATH"), "WEIR_SERVER="+strings.Join(r.Nodes(), ","), "WEIR_TOKEN="+r.Root)
	succeeds(t, r.worker.Start(c))
}

// startApplication resolves the secret and logs in, until stop is called.
func (r *rotationRig) startApplication(t *testing.T) (stop func() (logins int, failed []error)) {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	var logins int
	var failed []error
	running.Go(func() {
		for i := 0; ctx.Err() == nil; i++ {
			status, out := r.ask(i%3, "POST", "/v1/secrets/resolve", `{"name":"db"}`)
			if status != http.StatusOK {
				continue // the node is down, or has no leader
			}
			r.values.Store(out["value"], true)
			if err := r.db.run(context.WithoutCancel(ctx), out["slot"].(string), out["value"].(string), "SELECT 1"); err != nil {
				failed = append(failed, err)
			} else {
				logins++
				r.inUse.Store(int64(out["version"].(float64)))
			}
		}
	})
	stop = func() (int, []error) {
		cancel()
		running.Wait()
		return logins, failed
	}
	t.Cleanup(func() { stop() })
	return stop
}

// begin starts a rotation, and returns it. It also works if the answer is lost in an election.
func (r *rotationRig) begin(t *testing.T) (started object) {
	t.Helper()
	previous := r.status(t)["job_id"]
	settle(t, func() string {
		code, out := r.ask(0, "POST", r.route("/rotation"), `{}`)
		if started = r.status(t); started["job_id"] == previous {
			return fmt.Sprint("no rotation starts: ", code, out)
		}
		return ""
	})
	return started
}

// status returns the current or last rotation.
func (r *rotationRig) status(t *testing.T) object {
	t.Helper()
	return r.until(t, 200, 0, "GET", r.route(""), "")["rotation_status"].(object)
}

// finish waits until the application uses the version of a rotation, and its job has ended. If the outcome is unknown, it starts
// the rotation again, as an operator would.
func (r *rotationRig) finish(t *testing.T, rotation object) {
	t.Helper()
	version := rotation["version"].(float64)
	settle(t, func() string {
		if r.status(t)["state"] == "unknown" {
			rotation = r.begin(t)
			matches(t, rotation, object{"version": int(version), "probe": true})
		}
		if j := r.job(t, rotation); j["finished_at"] == nil || r.inUse.Load() != int64(version) {
			return fmt.Sprintf("the application uses version %d, want %v; the job is %v", r.inUse.Load(), version, j)
		}
		return ""
	})
}

func (r *rotationRig) job(t *testing.T, rotation object) object {
	t.Helper()
	return r.until(t, 200, 0, "GET", "/v1/jobs/"+rotation["job_id"].(string), "")
}

// disturb runs one rotation, in which a process is killed or the job is cancelled at a step.
func (r *rotationRig) disturb(t *testing.T, victim, step string) {
	t.Helper()
	succeeds(t, os.WriteFile(filepath.Join(r.home, step), nil, 0o600))
	rotation, held, pid := r.begin(t), filepath.Join(r.home, "held"), ""
	r.await(t, func() bool {
		text, _ := os.ReadFile(held) // missing before the step
		pid = strings.TrimSpace(string(text))
		return pid != ""
	}, func() string { return "the script did not reach the step " + step })
	release := func() { succeeds(t, os.Remove(held)) }
	abort := func() { succeeds(t, os.Rename(held, filepath.Join(r.home, "abort-"+pid))) }
	awaitJob := func(member string) {
		r.await(t, func() bool {
			j := r.job(t, rotation)
			return j[member] != nil || j["finished_at"] != nil
		}, func() string { return "the job has no " + member })
	}
	switch victim {
	case "leader":
		leader := r.leader(t)
		succeeds(t, r.Kill(leader))
		release()
		succeeds(t, r.Start(leader))
		succeeds(t, r.Ready(t.Context(), leader))
	case "database":
		succeeds(t, r.db.Kill())
		release()
		awaitJob("error")
		r.db.start(t)
	case "worker":
		succeeds(t, r.worker.Kill())
		abort()
		r.startWorker(t)
	case "job":
		r.ask(0, "POST", "/v1/jobs/"+rotation["job_id"].(string)+"/cancel", `{}`) // the state shows the effect
		abort()
		awaitJob("finished_at")
		r.checkUnknown(t, step, rotation["version"].(float64))
	}
	r.finish(t, rotation)
}

// checkUnknown verifies that a job that ended at a step has left both versions, unless an attempt has confirmed the candidate.
func (r *rotationRig) checkUnknown(t *testing.T, step string, candidate float64) {
	t.Helper()
	state, states := r.status(t)["state"], map[any]any{}
	for _, v := range r.until(t, 200, 0, "GET", r.route("/versions?limit=200"), "")["items"].([]any) {
		states[v.(object)["version"]] = v.(object)["state"]
	}
	kept := states[candidate-1] == "active" && (states[candidate] == "candidate" || step == "before-candidate")
	t.Log("the rotation is", state)
	if (state != "unknown" || !kept) && (state != "idle" || states[candidate] != "active") {
		t.Errorf("the versions are %v", states)
	}
}

// checkLogs searches the output of the database and the worker, and the arguments of programs, for the passwords.
func (r *rotationRig) checkLogs(t *testing.T) {
	t.Helper()
	for _, file := range []string{r.db.Log, r.worker.Log, filepath.Join(r.home, "arguments")} {
		text, err := os.ReadFile(file)
		succeeds(t, err)
		for value := range r.values.Range {
			if strings.Contains(string(text), value.(string)) {
				t.Errorf("%s contains a password", file)
			}
		}
	}
}
