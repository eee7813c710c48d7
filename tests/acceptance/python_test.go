//go:build e2e

package acceptance_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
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

	"github.com/weir-store/weir/tests/built"
	"github.com/weir-store/weir/tests/loopback"
)

const applicationsPage = "applications.md"

// pythonPath returns the variable PATH of a reader whose python3 has the frameworks.
func pythonPath(t *testing.T) string {
	t.Helper()
	return "PATH=" + strings.Join([]string{dir, filepath.Dir(built.Python(t)), os.Getenv("PATH")}, string(filepath.ListSeparator))
}

// pythonClient returns the variable PYTHONPATH for a generated client.
func pythonClient(t *testing.T) string {
	t.Helper()
	folder := t.TempDir()
	if out, err := exec.CommandContext(t.Context(), filepath.Join(dir, "weir"), "sdk", "python", "--dir", folder).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return "PYTHONPATH=" + folder
}

func TestApplicationsGuide(t *testing.T) {
	startsNodes(t)
	runGuide(t, applicationsPage, pythonPath(t))
}

func TestPythonGuide(t *testing.T) {
	shareCluster(t)
	var source strings.Builder
	for _, example := range regexp.MustCompile("(?s)```python\n(.*?)```").FindAllStringSubmatch(guide(t, "python.md"), -1) {
		source.WriteString(example[1])
	}
	c := asReader(t, "python.md", exec.CommandContext(t.Context(), built.Python(t), "-c", source.String()),
		"WEIR_SERVER="+cluster.Nodes()[0], "WEIR_TOKEN="+newcomer(t, "alice").token)
	c.Env = append(c.Env, pythonClient(t))
	out, err := c.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	expect(t, string(out), "object.created\n{'title': 'draft'}\n2 versions\nb'hello'\n{'title': 'final'}\nversion-conflict\n0 tasks\n{'title': 'Write the guide'}\n")
}

// 64 clients write through each application while the leader is killed. The applications and two streams were connected to it.
func TestPythonSurvivesLeaderKill(t *testing.T) {
	python := built.Python(t)
	if ranInChild(t) {
		return
	}
	victim := awaitLeader(t)
	alice, nodes := newcomer(t, "alice"), cluster.Nodes()
	c := exec.CommandContext(t.Context(), python, "testdata/failover.py")
	c.Env = []string{pythonClient(t), "WEIR_TOKEN=" + alice.token, "WEIR_SERVER=" + strings.Join(slices.Concat(nodes[victim:], nodes[:victim]), ",")}
	c.Stderr = t.Output()
	stdout, err := c.StdoutPipe()
	if err == nil {
		err = c.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Wait() }) // the end of the test kills it
	output := bufio.NewReader(stdout)
	urls, err := output.ReadString('\n')
	if err != nil {
		t.Fatal(err)
	}

	written := writeAcrossKill(t, strings.Fields(urls), alice.token, victim)
	if err := cluster.Start(victim); err != nil {
		t.Fatal(err)
	}
	if err := cluster.Ready(t.Context(), victim); err != nil {
		t.Fatal(err)
	}
	if got := alice.must(t, "GET", "/v1/objects/count?type=note", nil); int(num(got["count"])) != len(written) {
		t.Errorf("%v objects exist after %d requests", got["count"], len(written))
	}
	alice.must(t, "POST", "/v1/objects", object{"type": "last", "data": object{}})
	for _, stream := range []string{"Stream", "AsyncStream"} {
		line, err := output.ReadString('\n')
		if got := slices.Sorted(strings.FieldsSeq(line)); err != nil || !slices.Equal(got, written) {
			t.Errorf("%s has %d events for %d objects, or other ones: %v", stream, len(got), len(written), err)
		}
	}
}

// writeAcrossKill kills a node while all applications are busy, and returns the sorted IDs in their responses.
func writeAcrossKill(t *testing.T, urls []string, token string, victim int) (written []string) {
	t.Helper()
	var (
		mu            sync.Mutex
		killed        atomic.Bool
		warm, clients sync.WaitGroup
	)
	browser := loopback.NewClient(loopback.Transport(nil))
	write := func(url string) {
		id, err := postNote(t, browser, url, token)
		if err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		written = append(written, id)
	}
	for _, url := range slices.Repeat(urls, 64) {
		warm.Add(1)
		clients.Go(func() {
			write(url)
			warm.Done()
			for !killed.Load() && !t.Failed() {
				write(url)
			}
			write(url)
		})
	}
	warm.Wait()
	if err := cluster.Kill(victim); err != nil {
		t.Error(err)
	}
	killed.Store(true)
	clients.Wait()
	slices.Sort(written)
	return written
}

func postNote(t *testing.T, browser *http.Client, url, token string) (string, error) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url+"/notes", nil)
	if err != nil {
		return "", err
	}
	r.Header.Set("Authorization", "Bearer "+token)
	r.Close = true // the servers close idle connections early
	response, err := browser.Do(r)
	if err != nil {
		return "", err
	}
	body, err := io.ReadAll(response.Body)
	_ = response.Body.Close() // it was read
	var note struct{ ID string }
	if err != nil || response.StatusCode != http.StatusOK || json.Unmarshal(body, &note) != nil {
		return "", fmt.Errorf("%s: %s %.300s", url, response.Status, body)
	}
	return note.ID, nil
}
