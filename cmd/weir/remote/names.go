package remote

import (
	"context"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
)

// Finder returns a finder for the names that the calls to an endpoint can see, and after them for
// those that its token can see without a user and an organization. Stale lookups need no quorum.
func (t *Target) Finder(e Endpoint, stale bool) (*names.Finder, error) {
	e.Branch = "" // names are the same in a branch
	views := []Endpoint{e}
	if e.ActAs != "" || e.Org != "" {
		e.ActAs, e.Org = "", ""
		views = append(views, e)
	}
	var runners []op.Runner
	for _, view := range views {
		r, err := t.Dial(view)
		if err != nil {
			return nil, err
		}
		runners = append(runners, Adjusting(r, func(call *op.Call) { call.Stale = stale }))
	}
	return t.Kinds.Finder(t.literal(), runners...), nil
}

// ID returns the id for one reference in the calls to an endpoint.
func (t *Target) ID(ctx context.Context, e Endpoint, r names.Reference) (urn.ID, error) {
	finder, err := t.Finder(e, false)
	if err != nil {
		return "", err
	}
	ctx, cancel := t.Context(ctx)
	defer cancel()
	return finder.ID(ctx, r)
}

// literal reports whether a text that can be a custom id is never a name. This is the default in scripts.
func (t *Target) literal() bool {
	if byName, err := strconv.ParseBool(os.Getenv("WEIR_NAMES")); err == nil {
		return !byName
	}
	return t.command == nil || !terminal.Typed(t.command)
}

// resolve returns the endpoint with ids in place of the names of its user and organization.
func (t *Target) resolve(e Endpoint) (_ Endpoint, err error) {
	user, org := e.ActAs, e.Org
	e.ActAs, e.Org = "", ""
	find := func(flag string, text urn.ID, prefix string) (urn.ID, error) {
		if text == "" || text == op.Personal {
			return text, nil
		}
		return t.ID(context.Background(), e, names.Reference{Place: flag, Text: string(text), Prefixes: []string{prefix}})
	}
	if e.ActAs, err = find("--act-as", user, names.Principal); err == nil {
		e.Org, err = find("--org", org, urn.PrefixOrg)
	}
	return e, err
}

// findBranch returns the ID for the flag --branch. It refuses an empty text and a plain environment, with which calls would change live data.
func (t *Target) findBranch(e Endpoint) (urn.ID, error) {
	const flag = "--branch"
	switch {
	case !t.isSet("branch"):
		return "", nil
	case t.branch == "":
		return "", &failure.UsageError{Key: flag, Problem: "is empty", Fix: "name a branch, or omit the flag to work on live data"}
	}
	found, err := t.ID(context.Background(), e, names.Reference{Place: flag, Text: t.branch, Prefixes: []string{urn.PrefixEnvironment}})
	if err != nil {
		return "", err
	}
	id, f := urn.Normalize(urn.PrefixEnvironment, string(found))
	switch {
	case f != nil:
		return "", &failure.UsageError{Key: flag, Problem: "is not the name or the ID of a branch", Fix: "see weir environment list"}
	case !id.IsBranch():
		return "", &failure.UsageError{
			Key: flag, Problem: "is an environment, but not a branch",
			Fix: "use --environment-id for its objects, or create a branch with weir environment create --branch",
		}
	}
	return id, nil
}

const (
	// completionTimeout limits the time that a shell waits for completions.
	completionTimeout = 800 * time.Millisecond
	// maxCompletions is the number of ids that a shell is offered.
	maxCompletions = 100
)

// CompleteID completes the ids with one of the prefixes, and the names of these entities. It ignores
// errors, since a shell would print them into the command line.
func (t *Target) CompleteID(prefixes ...string) cobra.CompletionFunc {
	return func(c *cobra.Command, _ []string, text string) (found []cobra.Completion, _ cobra.ShellCompDirective) {
		t.Timeout = completionTimeout
		runner, _, err := t.Connect(false)
		if err != nil || len(prefixes) == 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		ctx, cancel := t.Context(c.Context())
		defer cancel()
		for e := range t.Kinds.All(ctx, runner, prefixes) {
			switch id, name := string(e.ID), output.Clean(e.Name); {
			case strings.HasPrefix(id, text):
				found = append(found, cobra.CompletionWithDesc(id, name))
			case strings.HasPrefix(name, text) && word().MatchString(name):
				found = append(found, cobra.CompletionWithDesc(name, id))
			}
			if len(found) == maxCompletions {
				break
			}
		}
		return found, cobra.ShellCompDirectiveNoFileComp
	}
}

// Offered returns the words of a vocabulary for a completion. Like CompleteID, it ignores errors.
func (t *Target) Offered(c *cobra.Command, words names.Vocabulary) []string {
	t.Timeout = completionTimeout
	runner, _, err := t.Connect(false)
	if err != nil {
		return nil
	}
	ctx, cancel := t.Context(c.Context())
	defer cancel()
	return slices.DeleteFunc(words(ctx, runner), func(text string) bool { return !word().MatchString(text) })
}

// word matches names without characters that a shell interprets. Other users choose them.
var word = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[\pL\pN][\pL\pN._-]*$`)
})
