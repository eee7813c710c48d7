//go:build e2e

package acceptance_test

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/skip"
)

const jobsPage = "jobs.md"

// startWorker starts a program with the token of a principal.
func (p person) startWorker(t *testing.T, program string, args ...string) *process.Node {
	t.Helper()
	w, c := process.New("worker", "", filepath.Join(t.TempDir(), "output")), exec.Command(program, args...)
	c.Dir = t.TempDir()
	c.Env = append(os.Environ(), "XDG_CONFIG_HOME="+c.Dir, "WEIR_SERVER="+cluster.Nodes()[1], "WEIR_TOKEN="+p.token)
	if err := w.Start(c); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = w.Kill() })
	return w
}

func (p person) work(t *testing.T, queue, command string, args ...string) *process.Node {
	t.Helper()
	return p.startWorker(t, filepath.Join(dir, "weir"), append([]string{"job", "work", "--queue", queue, "--exec", command}, args...)...)
}

// enqueue returns the route of a new job.
func (p person) enqueue(t *testing.T, queue string, members object) string {
	t.Helper()
	members["queue"], members["name"] = queue, "render"
	return "/v1/jobs/" + p.must(t, "POST", "/v1/jobs", members)["id"].(string)
}

func (p person) awaitJob(t *testing.T, route string, want object) {
	t.Helper()
	settle(t, func() string { return difference(p.must(t, "GET", route, nil), want) })
}

func TestA10_02WorkerOnTheCommandLine(t *testing.T) {
	shareCluster(t)
	t.Run("queued and scheduled jobs", func(t *testing.T) {
		t.Parallel()
		alice, queue := newcomer(t, "alice"), "q"+random()
		queued := alice.enqueue(t, queue, object{"payload": object{"title": "$(Größe)"}})
		schedule := alice.must(t, "POST", "/v1/schedules", object{"name": "s", "interval_seconds": 1, "job": object{"queue": queue, "name": "tick"}})
		defer alice.ask(t, "DELETE", "/v1/schedules/"+schedule["id"].(string), nil)
		w := newWorker(t).work(t, queue, "cat", "--max", "3")
		succeeds(t, w.Wait())
		expect(t, w.Tail(), "render  completed", "tick  completed", "tick  completed")
		matches(t, alice.must(t, "GET", queued, nil), object{"result": object{"title": "$(Größe)"}})
	})
	t.Run("exit statuses", func(t *testing.T) {
		t.Parallel()
		alice, queue := newcomer(t, "alice"), "q"+random()
		retried, dead, done := alice.enqueue(t, queue, object{"payload": 3}), alice.enqueue(t, queue, object{"payload": 100}), alice.enqueue(t, queue, object{"payload": 0})
		succeeds(t, alice.work(t, queue, `echo text; printf %5000s '' >&2; echo no ink >&2; exit "$(cat)"`, "--max", "3", "--concurrency", "2").Wait())
		matches(t, alice.must(t, "GET", retried, nil), object{"status": "queued", "attempts": 1, "error": object{"code": "exit-3", "text": "no ink"}})
		matches(t, alice.must(t, "GET", dead, nil), object{"status": "dead", "attempts": 1})
		matches(t, alice.must(t, "GET", done, nil), object{"status": "completed"})
	})
	t.Run("tokens", func(t *testing.T) {
		t.Parallel()
		alice, queue := newcomer(t, "alice"), "q"+random()
		note := alice.note(t, object{"title": "draft"})
		granted, plain := alice.enqueue(t, queue, object{"grant": []string{"object.read"}}), alice.enqueue(t, queue, object{})
		succeeds(t, newWorker(t).work(t, queue, filepath.Join(dir, "weir")+" object get "+note+" -o jsonpath=.data", "--max", "2").Wait())
		matches(t, alice.must(t, "GET", granted, nil), object{"result": object{"title": "draft"}})
		expect(t, alice.must(t, "GET", plain, nil)["error"].(object)["text"].(string), "no token was given")
	})
	t.Run("saved login", func(t *testing.T) {
		t.Parallel()
		alice, queue := newcomer(t, "alice"), "q"+random()
		schedule := alice.must(t, "POST", "/v1/schedules", object{"cron": "@yearly", "job": object{"queue": queue, "name": "tick"}})
		j := alice.must(t, "POST", "/v1/schedules/"+schedule["id"].(string)+"/trigger", nil)
		succeeds(t, alice.startWorker(t, "sh", "-c", `echo "$WEIR_TOKEN" > key && "$0" login --token-file key && export COPY="$WEIR_TOKEN" && unset WEIR_TOKEN &&
			"$0" job work --queue "$1" --max 1 --exec "echo \"for \$WEIR_JOB_SCHEDULED_FOR.\$COPY.\" >&2; $0 job list"`, filepath.Join(dir, "weir"), queue).Wait())
		failure := alice.must(t, "GET", "/v1/jobs/"+j["id"].(string), nil)["error"].(object)
		expect(t, failure["text"].(string), "for "+j["scheduled_for"].(string)+"..", "no token was given")
	})
}

func TestWorkerStopsItsCommands(t *testing.T) {
	shareCluster(t)
	t.Run("timeout", func(t *testing.T) {
		t.Parallel()
		alice, queue := newcomer(t, "alice"), "q"+random()
		route := alice.enqueue(t, queue, object{"timeout_seconds": 2})
		succeeds(t, alice.work(t, queue, `trap 'exit 0' TERM; echo page 7 >&2; sleep 600 & wait`, "--max", "1").Wait())
		matches(t, alice.must(t, "GET", route, nil), object{"status": "queued", "attempts": 1, "error": object{"code": "timeout", "text": "page 7"}})
	})
	t.Run("grace period", func(t *testing.T) {
		t.Parallel()
		alice, queue, file := newcomer(t, "alice"), "q"+random(), filepath.Join(t.TempDir(), "done")
		quick, slow := alice.enqueue(t, queue, object{"payload": 1}), alice.enqueue(t, queue, object{"payload": 2})
		w := alice.work(t, queue, `trap '' TERM; echo started >&2; n=$(cat); until [ -e "`+file+`$n" ]; do sleep 0.1; done`, "--concurrency", "2", "--grace-seconds", "600")
		until(t, "the start of the commands", func(context.Context) bool { return strings.Count(w.Tail(), "started") == 2 })
		succeeds(t, w.Signal(syscall.SIGTERM))
		until(t, "the grace period", func(context.Context) bool { return strings.Contains(w.Tail(), "stopping") })
		succeeds(t, os.WriteFile(file+"1", nil, 0o600))
		alice.awaitJob(t, quick, object{"status": "completed"})
		succeeds(t, w.Stop())
		matches(t, alice.must(t, "GET", slow, nil), object{"status": "queued", "attempts": 0})
	})
	for name, c := range map[string]struct {
		end  func(*process.Node) error
		want object
	}{
		"SIGTERM": {(*process.Node).Stop, object{"status": "queued", "attempts": 0}},
		"SIGKILL": {(*process.Node).Kill, object{"status": "queued", "attempts": 1, "expired_leases": 1}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			alice, queue, pid := newcomer(t, "alice"), "q"+random(), 0
			route := alice.enqueue(t, queue, object{"visibility_seconds": map[string]int{"SIGTERM": 60, "SIGKILL": 3}[name]})
			w := alice.work(t, queue, "echo $$ >&2; exec sleep 600", "--grace-seconds", "0")
			until(t, "the start of the command", func(context.Context) bool {
				pid, _ = strconv.Atoi(strings.TrimSpace(w.Tail()))
				return pid > 0
			})
			succeeds(t, c.end(w))
			alice.awaitJob(t, route, c.want)
			if status, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status"); err == nil && !strings.Contains(string(status), "zombie") {
				t.Errorf("the command still runs:\n%s", status)
			}
		})
	}
}

func TestWorkersOfTheJobsGuide(t *testing.T) {
	shareCluster(t)
	source := func(language string) string {
		return regexp.MustCompile("(?s)```" + language + "\n(.*?)```").FindStringSubmatch(guide(t, jobsPage))[1]
	}
	if n := strings.Count(source("python"), "\n"); n > 30 {
		t.Errorf("the Python worker has %d lines, want at most 30", n)
	}
	for name, command := range map[string]func(*testing.T) *exec.Cmd{
		"Python": func(t *testing.T) *exec.Cmd {
			return exec.Command(skip.Without(t, "python3"), save(t, "main.py", source("python")))
		},
		"Go": func(t *testing.T) *exec.Cmd { return compile(t, save(t, "main.go", source("go"))) },
	} {
		t.Run(name, func(t *testing.T) {
			alice, w := newcomer(t, "alice"), process.New("worker", "", filepath.Join(t.TempDir(), "output"))
			succeeds(t, w.Start(asReader(t, jobsPage, command(t), "WEIR_SERVER="+cluster.Nodes()[1], "WEIR_TOKEN="+alice.token)))
			t.Cleanup(func() { succeeds(t, w.Kill()) })
			alice.awaitJob(t, alice.enqueue(t, "reports", object{}), object{"status": "completed", "result": object{"pages": 12}})
		})
	}
}
