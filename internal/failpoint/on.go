//go:build failpoints

package failpoint

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"
)

// Enabled reports whether the program has fail points.
const Enabled = true

// Environment variables with the rules.
const (
	rulesVariable = "WEIR_FAILPOINTS"
	fileVariable  = "WEIR_FAILPOINTS_FILE"
)

// readEvery is the interval for reading the file with rules.
const readEvery = 50 * time.Millisecond

var control struct {
	mu     sync.Mutex // guards all below
	rules  map[Point][]rule
	skew   time.Duration
	text   string
	passed map[Point]int
	once   sync.Once
}

// rule is an action for some hits of a point.
type rule struct {
	from, to int // the range of hits, starting at 1; to is 0 without an upper bound
	crash    bool
	sleep    time.Duration
	err      error
}

// Hit marks the place of a fail point. It returns the error that a test wants the step to fail
// with.
func (p Point) Hit() error {
	control.once.Do(begin)
	control.mu.Lock()
	control.passed[p]++
	n := control.passed[p]
	var due []rule
	for _, r := range control.rules[p] {
		if n >= r.from && (r.to == 0 || n <= r.to) {
			due = append(due, r)
		}
	}
	control.mu.Unlock()
	for _, r := range due {
		if r.crash {
			fmt.Fprintln(os.Stderr, "failpoint: crash at", p)
			_ = syscall.Kill(syscall.Getpid(), syscall.SIGKILL) // like a power failure: nothing is flushed or closed
			select {}
		}
		time.Sleep(r.sleep)
		if r.err != nil {
			return fmt.Errorf("failpoint %s: %w", p, r.err)
		}
	}
	return nil
}

// Skew returns the offset of this process's wall clock.
func Skew() time.Duration {
	control.once.Do(begin)
	control.mu.Lock()
	defer control.mu.Unlock()
	return control.skew
}

// begin reads the rules. If they are in a file, it reads the file repeatedly.
func begin() {
	control.passed = map[Point]int{}
	file := os.Getenv(fileVariable)
	if file == "" {
		load(os.Getenv(rulesVariable))
		return
	}
	look := func() {
		text, err := os.ReadFile(file)
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			panic(err)
		}
		load(string(text))
	}
	look()
	go func() {
		for range time.Tick(readEvery) {
			look()
		}
	}()
}

// load replaces the rules. Hits are counted from then on, so that a rule added to a running
// process applies to the next hits.
func load(text string) {
	control.mu.Lock()
	defer control.mu.Unlock()
	if text == control.text && control.rules != nil {
		return
	}
	rules, skew, err := parse(text)
	if err != nil {
		panic(err)
	}
	control.text, control.rules, control.skew = text, rules, skew
	clear(control.passed)
}

func parse(text string) (rules map[Point][]rule, skew time.Duration, err error) {
	rules = map[Point][]rule{}
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ';' || r == '\n' }) {
		part = strings.TrimSpace(part)
		if part == "" {
			continue
		}
		name, what, ok := strings.Cut(part, "=")
		if !ok {
			return nil, 0, fmt.Errorf("failpoint: %q is not a rule", part)
		}
		if name == "clock" {
			if skew, err = time.ParseDuration(what); err != nil {
				return nil, 0, fmt.Errorf("failpoint: %q: %w", part, err)
			}
			continue
		}
		// A rule for an unknown point would silently have no effect.
		if !slices.Contains(declared, Point(name)) {
			return nil, 0, fmt.Errorf("failpoint: unknown point %s; the points are %v", name, All())
		}
		r, err := parseRule(what)
		if err != nil {
			return nil, 0, fmt.Errorf("failpoint: %q: %w", part, err)
		}
		rules[Point(name)] = append(rules[Point(name)], r)
	}
	return rules, skew, nil
}

func parseRule(what string) (r rule, err error) {
	r.from = 1
	if at := strings.LastIndexByte(what, '@'); at >= 0 {
		number, onward := strings.CutSuffix(what[at+1:], "+")
		if r.from, err = strconv.Atoi(number); err != nil {
			return r, err
		}
		if !onward {
			r.to = r.from
		}
		what = what[:at]
	}
	name, argument, _ := strings.Cut(strings.TrimSuffix(what, ")"), "(")
	switch name {
	case "crash":
		r.crash = true
	case "sleep":
		r.sleep, err = time.ParseDuration(argument)
	case "error":
		r.err = known(argument)
	default:
		err = errors.New("the action must be crash, sleep or error")
	}
	return r, err
}

// known returns the operating system error with a text, if callers check for it.
func known(text string) error {
	for _, e := range []syscall.Errno{syscall.ENOSPC, syscall.EIO, syscall.EROFS, syscall.EDQUOT} {
		if e.Error() == text {
			return e
		}
	}
	return errors.New(text)
}

// All returns the points of the program, sorted.
func All() []Point { return slices.Sorted(slices.Values(declared)) }
