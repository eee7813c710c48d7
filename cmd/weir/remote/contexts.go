package remote

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/textfile"
)

// Contexts is a file with the endpoints that a user has logged in to. Only the user can read it.
type Contexts struct {
	Path string
	// off is set if the environment has disabled contexts. Path is then empty.
	off bool
}

type contextFile struct {
	Current  string              `json:"current"`
	Contexts map[string]Endpoint `json:"contexts"`
}

// DefaultContexts returns the file in the user's configuration directory. Without such a directory
// no contexts can be saved, and neither with WEIR_CONTEXTS=false.
func DefaultContexts() Contexts {
	if on, err := strconv.ParseBool(os.Getenv("WEIR_CONTEXTS")); err == nil && !on {
		return Contexts{off: true}
	}
	dir, err := os.UserConfigDir()
	if err != nil {
		return Contexts{}
	}
	return Contexts{Path: filepath.Join(dir, "weir", "contexts.json")}
}

func (c Contexts) read() (contextFile, error) {
	f := contextFile{Contexts: map[string]Endpoint{}}
	if c.Path == "" {
		return f, nil
	}
	text, err := os.ReadFile(c.Path)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err != nil {
		return f, fmt.Errorf("read contexts: %w", err)
	}
	plain, err := textfile.Decode(text)
	if err != nil {
		return f, &failure.UsageError{Key: c.Path, Problem: err.Error(), Fix: "or remove it and log in again"}
	}
	if _, refused := canon.Parse([]byte(plain)); refused != nil { // such as a duplicate name
		return f, &failure.UsageError{Key: c.Path, Problem: refused.Detail, Fix: "correct it, or remove it and log in again"}
	}
	if err := json.Unmarshal([]byte(plain), &f); err != nil {
		return f, &failure.UsageError{Key: c.Path, Problem: "is not a file of contexts", Fix: "remove it and log in again"}
	}
	for name, e := range f.Contexts {
		e.Token = strings.TrimSpace(e.Token)
		if e.Session != nil {
			e.Session.context = name
		}
		f.Contexts[name] = e
	}
	return f, nil
}

// Load returns the context with a name, or the current one if the name is empty. Without a current
// one it returns an empty endpoint.
func (c Contexts) Load(name string) (Endpoint, error) {
	_, e, err := c.Selected(name)
	return e, err
}

// Selected returns the name and the endpoint of a context: the current one if the name is empty. The
// name is empty if there is none.
func (c Contexts) Selected(name string) (string, Endpoint, error) {
	f, err := c.read()
	if err != nil {
		return "", Endpoint{}, err
	}
	name = cmp.Or(name, f.Current)
	e, ok := f.Contexts[name]
	if c.off && name != "" {
		return "", e, errOff()
	}
	if !ok && name != "" {
		return "", e, unknown(name)
	}
	return name, e, nil
}

// Save stores a context and makes it the current one.
func (c Contexts) Save(name string, e Endpoint) error {
	return c.update(func(f *contextFile) error {
		f.Current, f.Contexts[name] = name, e
		return nil
	})
}

// Use makes a context the current one.
func (c Contexts) Use(name string) error {
	return c.update(func(f *contextFile) error {
		if _, ok := f.Contexts[name]; !ok {
			return unknown(name)
		}
		f.Current = name
		return nil
	})
}

// Remove deletes a context and its token.
func (c Contexts) Remove(name string) error {
	return c.update(func(f *contextFile) error {
		if _, ok := f.Contexts[name]; !ok {
			return unknown(name)
		}
		delete(f.Contexts, name)
		if f.Current == name {
			f.Current = ""
		}
		return nil
	})
}

// update changes the file while no other process does.
func (c Contexts) update(change func(*contextFile) error) (err error) {
	if c.off {
		return errOff()
	}
	if c.Path == "" {
		return &failure.UsageError{Problem: "the folder for contexts is unknown", Fix: "set HOME"}
	}
	if err := os.MkdirAll(filepath.Dir(c.Path), 0o700); err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	lock, err := os.OpenFile(c.Path+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	defer func() { err = errors.Join(err, lock.Close()) }() // this also ends the lock
	if err := unix.Flock(int(lock.Fd()), unix.LOCK_EX); err != nil {
		return fmt.Errorf("lock contexts: %w", err)
	}
	f, err := c.read()
	if err != nil {
		return err
	}
	if err := change(&f); err != nil {
		return err
	}
	text, err := json.MarshalIndent(f, "", "  ")
	if err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	if err := atomicfile.Write(c.Path, append(text, '\n'), 0o600); err != nil {
		return fmt.Errorf("write contexts: %w", err)
	}
	return nil
}

// Named is a context without its token.
type Named struct {
	Name    string   `json:"name"`
	Current bool     `json:"current"`
	Servers []string `json:"servers"`
}

// List returns the contexts, sorted by name.
func (c Contexts) List() ([]Named, error) {
	f, err := c.read()
	if err != nil {
		return nil, err
	}
	list := []Named{}
	for _, name := range slices.Sorted(maps.Keys(f.Contexts)) {
		list = append(list, Named{name, name == f.Current, f.Contexts[name].Servers})
	}
	return list, nil
}

func errOff() error {
	return &failure.UsageError{Key: "WEIR_CONTEXTS", Problem: "disables saved logins", Fix: "use WEIR_TOKEN or --token-file instead"}
}

func unknown(name string) error {
	return &failure.UsageError{Key: name, Problem: "is not a context", Fix: "run weir context list, or create it with weir login"}
}
