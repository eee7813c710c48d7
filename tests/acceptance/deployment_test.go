//go:build e2e

package acceptance_test

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/jepsen/nemesis"
	"github.com/weir-store/weir/tests/loopback"
	"github.com/weir-store/weir/tests/skip"
)

var (
	withNginx      = flag.Bool("nginx", false, "run the deployments to a real nginx; needs nginx, jq and curl")
	deploymentRuns = flag.Int("deployments", 5, "the number of deployments during which a worker, the leader or both are killed")
)

func needNginx(t *testing.T) {
	t.Helper()
	if !*withNginx {
		t.Skip("run with -nginx")
	}
	startsNodes(t)
}

func TestA23_10DeploymentWaitsForASecondPerson(t *testing.T) {
	shareCluster(t)
	owner, bob := newcomer(t, "owner"), newcomer(t, "bob")
	scope := owner.scope(t, "")
	owner.add(t, scope, bob, "admin")
	owner.project(t, scope, owner.note(t, object{"html": "hello"}), "read")
	target := owner.must(t, "POST", "/v1/targets", object{"name": "web", "scope_id": scope, "gates": []object{{"name": "release", "role": "admin"}}})["id"].(string)
	made := owner.must(t, "POST", "/v1/targets/"+target+"/deployments", object{})
	matches(t, made, object{"status": "pending"})
	route := "/v1/deployments/" + made["id"].(string)
	owner.ask(t, "POST", route+"/approve", object{}).is(t, 403, "second-person-required")
	bob.must(t, "POST", route+"/approve", object{})
	file := filepath.Join(t.TempDir(), "input.json")
	if out, err := owner.cli(t, "deployment", "work", target, "--exec", "cat > "+file, "--max", "1"); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	input, err := os.ReadFile(file)
	noError(t, err)
	expect(t, string(input), `{"html":"hello"}`)
	matches(t, bob.must(t, "GET", route, nil), object{"status": "deployed"})
}

func TestNginxGuideOfDeployments(t *testing.T) {
	needNginx(t)
	runGuide(t, "deployments.md")
}

func TestNginxWalkthrough(t *testing.T) {
	needNginx(t)
	runGuide(t, "walkthrough.md")
}

// website is a target whose workers run the script of the guide, and an nginx that serves its files.
type website struct {
	*rig
	tb                        testing.TB
	folder, url, page, target string
	// steps is the number of places at which the script can be held.
	steps int
	// node is a node that runs.
	node int
}

func newWebsite(tb testing.TB) *website {
	tb.Helper()
	s := &website{rig: newRig(tb, nemesis.Options{Binary: filepath.Join(dir, "weir")}), tb: tb, folder: tb.TempDir()}
	scope := s.post(201, "/v1/scopes", `{"name":"Site"}`)
	s.page = s.post(201, "/v1/objects", `{"type":"page","data":{"html":"version 1"}}`)
	s.post(201, "/v1/scopes/"+scope+"/projections", `{"object_id":"`+s.page+`"}`)
	s.target = s.post(201, "/v1/targets", `{"name":"web","scope_id":"`+scope+`"}`)

	// After each line, the first process that finds the file holdN writes its ID to it and waits until it is removed.
	script := `#!/bin/sh
hold() { if mv "` + s.folder + `/hold$1" "` + s.folder + `/held" 2> /dev/null; then sh -c 'echo $$ > "$0"; while [ -e "$0" ]; do sleep 0.05; done' "` + s.folder + `/held"; fi; }
`
	for line := range strings.Lines(regexp.MustCompile(`(?s)#!/bin/sh\n(.*?)SCRIPT`).FindStringSubmatch(guide(tb, "deployments.md"))[1]) {
		script += fmt.Sprintf("%shold %d\n", line, s.steps)
		s.steps++
	}
	s.write("deploy.sh", script)

	address := free(tb, 1)[0]
	s.url = "http://" + address
	s.write("nginx.conf", "daemon off; master_process off; pid nginx.pid; events {}\nhttp { access_log off; client_body_temp_path tmp; proxy_temp_path tmp; "+
		"fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp; server { listen "+address+"; root site/current; } }\n")
	s.run(exec.Command(skip.Without(tb, "nginx"), "-p", s.folder, "-e", "stderr", "-c", "nginx.conf"))
	until(tb, "the start of nginx", func(ctx context.Context) bool {
		conn, err := loopback.Dial(ctx, "tcp", address)
		return err == nil && conn.Close() == nil
	})
	return s
}

func (s *website) write(name, text string) {
	s.tb.Helper()
	succeeds(s.tb, os.WriteFile(filepath.Join(s.folder, name), []byte(text), 0o700))
}

func (s *website) run(c *exec.Cmd) *process.Node {
	s.tb.Helper()
	p := process.New(filepath.Base(c.Path), "", filepath.Join(s.tb.TempDir(), "output"))
	c.Dir = s.folder
	succeeds(s.tb, p.Start(c))
	s.tb.Cleanup(func() { succeeds(s.tb, p.Kill()) })
	return p
}

func (s *website) work(program string, leaseSeconds int) *process.Node {
	s.tb.Helper()
	c := exec.Command(filepath.Join(dir, "weir"), "deployment", "work", s.target, "--exec", program, "--visibility-seconds", strconv.Itoa(leaseSeconds))
	c.Env = append(os.Environ(), "XDG_CONFIG_HOME="+s.folder, "WEIR_SERVER="+strings.Join(s.Nodes(), ","), "WEIR_TOKEN="+s.Root)
	return s.run(c)
}

func (s *website) post(status int, path, body string) string {
	s.tb.Helper()
	return s.until(s.tb, status, s.node, "POST", path, body)["id"].(string)
}

func (s *website) get(path string) object {
	s.tb.Helper()
	return s.until(s.tb, 200, s.node, "GET", path, "")
}

// deploy changes the page and creates a deployment.
func (s *website) deploy() string {
	s.tb.Helper()
	version := s.get("/v1/objects/" + s.page)["version"].(float64) + 1
	s.until(s.tb, 200, s.node, "PUT", "/v1/objects/"+s.page, fmt.Sprintf(`{"data":{"html":"version %v"}}`, version))
	return s.post(201, "/v1/targets/"+s.target+"/deployments", `{}`)
}

// hold makes the script wait after a step.
func (s *website) hold(step int) { s.write("hold"+strconv.Itoa(step), "") }

// held waits until the script is held, and returns the process that it has started for that.
func (s *website) held() (pid int) {
	s.tb.Helper()
	until(s.tb, "the step of the script", func(context.Context) bool {
		text, _ := os.ReadFile(filepath.Join(s.folder, "held")) // missing until then
		pid, _ = strconv.Atoi(strings.TrimSpace(string(text)))
		return pid > 0
	})
	return pid
}

func (s *website) release() {
	s.tb.Helper()
	succeeds(s.tb, os.Remove(filepath.Join(s.folder, "held")))
}

func (s *website) awaitEnd(pid int) {
	s.tb.Helper()
	until(s.tb, "the end of the script", func(context.Context) bool {
		status, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
		return err != nil || strings.Contains(string(status), "zombie")
	})
}

// settle waits until the target is not busy. Unless it is dirty, nginx must serve its current deployment.
func (s *website) settle() (clean bool) {
	s.tb.Helper()
	var target object
	s.await(s.tb, func() bool {
		target = s.get("/v1/targets/" + s.target)
		return target["running_deployment_id"] == nil
	}, func() string { return fmt.Sprint("the target stays busy: ", target) })
	if target["dirty"] == true {
		return false
	}
	fixed := s.get("/v1/deployments/" + target["current_deployment_id"].(string))["objects"].([]any)[0].(object)
	want := s.get(fmt.Sprint("/v1/objects/", s.page, "?version=", fixed["version"]))["data"].(object)["html"]
	resp, err := web.Get(s.url)
	succeeds(s.tb, err)
	page, err := io.ReadAll(resp.Body)
	succeeds(s.tb, err)
	succeeds(s.tb, resp.Body.Close())
	if strings.TrimSpace(string(page)) != want {
		s.tb.Fatalf("nginx serves %q, but the current deployment has %q", page, want)
	}
	return true
}

func TestNginxServesTheCurrentDeployment(t *testing.T) {
	needNginx(t)
	const lease = 2
	s := newWebsite(t)
	worker := s.work("./deploy.sh", lease)
	for range 2 {
		s.deploy()
		s.settle()
	}
	clean := 0
	for i := range *deploymentRuns {
		// The number of steps is not a multiple of 3, so 3 passes over them combine each step with each victim.
		step, killsWorker, killsLeader := s.steps-1-2*i%s.steps, i%3 != 1, i%3 != 0
		s.settle()
		s.hold(step)
		if i%5 == 4 {
			s.post(201, "/v1/targets/"+s.target+"/rollback", `{}`)
		} else {
			s.deploy()
		}
		pid, leader := s.held(), s.leader(t)
		if killsLeader {
			succeeds(t, s.Kill(leader))
			s.node = (leader + 1) % 3
		}
		if killsWorker {
			succeeds(t, worker.Kill())
			s.awaitEnd(pid)
			worker = s.work("./deploy.sh", lease)
		}
		s.release()
		if s.settle() {
			clean++
		}
		if killsLeader {
			succeeds(t, s.Start(leader))
			succeeds(t, s.Ready(t.Context(), leader))
		}
	}
	t.Logf("%d of %d deployments succeeded and were compared with the page", clean, *deploymentRuns)
	if 2*clean < *deploymentRuns {
		t.Error("most deployments failed")
	}
}

func TestNginxWithOneRunAtATime(t *testing.T) {
	needNginx(t)
	s := newWebsite(t)

	// Two starts at once on two nodes.
	s.until(t, 200, 0, "PATCH", "/v1/targets/"+s.target, `{"locked":true}`)
	ids := []string{s.deploy(), s.deploy()}
	s.until(t, 200, 0, "PATCH", "/v1/targets/"+s.target, `{"locked":false}`)
	outcomes := make([]string, len(ids))
	var starts sync.WaitGroup
	for i, id := range ids {
		starts.Go(func() {
			for range 20 {
				status, out := s.ask(i, "POST", "/v1/deployments/"+id+"/start", "")
				outcomes[i] = fmt.Sprint(status, " ", out["code"])
				if out["code"] != "no-leader" {
					return
				}
			}
		})
	}
	starts.Wait()
	slices.Sort(outcomes)
	if !slices.Equal(outcomes, []string{"200 <nil>", "409 target-busy"}) {
		t.Fatalf("the starts have the outcomes %q", outcomes)
	}

	// A worker hangs, and its script continues after a later deployment.
	s.hold(2)
	stale := s.work("./deploy.sh; echo $? > status", 10)
	s.held()
	succeeds(t, stale.Signal(syscall.SIGSTOP))
	s.post(200, "/v1/deployments/"+s.get("/v1/targets/" + s.target)["running_deployment_id"].(string)+"/cancel", "")
	worker := s.work("./deploy.sh", 2)
	s.deploy()
	s.settle()
	s.release()
	until(t, "the refusal of the old number", func(context.Context) bool {
		status, _ := os.ReadFile(filepath.Join(s.folder, "status")) // missing until then
		return string(status) == "100\n"
	})
	if !s.settle() {
		t.Fatal("the target is dirty")
	}

	// A worker that has lost its lease kills its script.
	s.hold(s.steps - 2)
	id := s.deploy()
	pid := s.held()
	succeeds(t, worker.Signal(syscall.SIGSTOP))
	job := "/v1/jobs/" + s.get("/v1/deployments/" + id)["job_id"].(string)
	until(t, "the end of the lease", func(context.Context) bool { return s.get(job)["status"] == "queued" })
	succeeds(t, worker.Signal(syscall.SIGCONT))
	s.awaitEnd(pid)
	s.release()
	s.settle()

	// A failed rollback leaves the target dirty, and the next one repeats it.
	succeeds(t, worker.Kill())
	failing := s.work("./deploy.sh; exit 100", 20)
	s.post(201, "/v1/targets/"+s.target+"/rollback", `{}`)
	if s.settle() {
		t.Fatal("the target is not dirty")
	}
	succeeds(t, failing.Stop())
	s.work("./deploy.sh", 20)
	s.post(201, "/v1/targets/"+s.target+"/rollback", `{}`)
	if !s.settle() {
		t.Fatal("the target is dirty")
	}
}
