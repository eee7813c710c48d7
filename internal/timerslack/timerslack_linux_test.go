package timerslack

import (
	"errors"
	"os/exec"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"
)

// slackOfChild returns the slack with which a child of this thread starts.
func slackOfChild(t *testing.T) time.Duration {
	t.Helper()
	out, err := exec.CommandContext(t.Context(), "cat", "/proc/self/timerslack_ns").Output()
	if err != nil {
		t.Fatal(err)
	}
	slack, err := strconv.Atoi(strings.TrimSpace(string(out)))
	if err != nil {
		t.Fatal(err)
	}
	return time.Duration(slack)
}

// newThread returns a function that reports the slack of another thread, which lives until then.
func newThread(t *testing.T) func() time.Duration {
	t.Helper()
	turn, result := make(chan struct{}), make(chan time.Duration)
	go func() {
		runtime.LockOSThread()
		turn <- struct{}{}
		<-turn
		slack, err := ofThread()
		if err != nil {
			t.Error(err)
		}
		result <- slack
	}()
	<-turn
	return func() time.Duration {
		turn <- struct{}{}
		return <-result
	}
}

func TestSlackReachesAllThreadsAndNoChild(t *testing.T) {
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	before := slackOfChild(t)
	slack := before + time.Millisecond
	threads := []func() time.Duration{newThread(t), newThread(t)}
	if err := Set(slack); err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := Set(before); err != nil {
			t.Error(err)
		}
	}()
	failure := errors.New("the program is missing")
	err := Without(func() error {
		if got := slackOfChild(t); got != before {
			t.Errorf("a child has the slack %v, want %v", got, before)
		}
		for range 20 { // more than are idle
			threads = append(threads, newThread(t))
		}
		return failure
	})
	if !errors.Is(err, failure) {
		t.Errorf("Without returns %v", err)
	}
	for i, thread := range threads {
		if got := thread(); got != slack {
			t.Errorf("thread %d has the slack %v, want %v", i, got, slack)
		}
	}
	if got := slackOfChild(t); got != slack {
		t.Errorf("the thread has the slack %v after Without, want %v", got, slack)
	}
}
