package setting

import (
	"regexp"
	"slices"
	"strings"

	"github.com/weir-store/weir/cmd/weir/failure"
)

// otherVariables matches variables with the prefix WEIR_ that are not settings: the variables of other commands,
// containers and tests, and those that Kubernetes sets for each service.
var otherVariables = regexp.MustCompile(`^WEIR_(CONFIG|CONTEXTS|CA_FILE|SERVER|TOKEN|ACT_AS|IMPERSONATION|ORG|NAMES|DOCS|IMAGE|OBS|PORT_[123]|SERVE_FLAGS|S3_.+|FAILPOINTS.*|ACCEPTANCE_.+` +
	`|(.+_)?SERVICE_(HOST|PORT(_.+)?)|(.+_)?PORT_\d+_(TCP|UDP|SCTP)(_.+)?)=|^WEIR_(.+_)?PORT=(tcp|udp|sctp)://`)

// misspelled returns an error for each variable with the prefix WEIR_ that is unknown.
func misspelled(environ []string) (list []*failure.UsageError) {
	for _, variable := range slices.Sorted(slices.Values(environ)) {
		name, _, _ := strings.Cut(variable, "=")
		if !strings.HasPrefix(name, "WEIR_") || otherVariables.MatchString(variable) || slices.ContainsFunc(all, func(s *Setting) bool { return s.Env() == name }) {
			continue
		}
		fix := "see weir serve --help for a list"
		if s := closest(strings.ToLower(strings.ReplaceAll(strings.TrimPrefix(name, "WEIR_"), "_", "-")), true); s != nil {
			fix = "did you mean " + s.Env() + "?"
		}
		list = append(list, &failure.UsageError{Key: name, Problem: "is not a setting", Fix: fix})
	}
	return list
}

// nearest suggests a setting for a misspelled name in the file.
func nearest(name string) string {
	if s := closest(name, false); s != nil {
		return "did you mean " + s.Name + "?"
	}
	return "see weir serve --help for a list"
}

// closest returns the setting most similar to a misspelled name, the shortest if there are several;
// nil if none is similar.
func closest(name string, secrets bool) (best *Setting) {
	score := max(0, min(2, len(name)-2)) // three pairs of letters, or all of a short name
	for _, s := range all {
		n := 0
		for i := range len(name) - 1 {
			if strings.Contains(s.Name, name[i:i+2]) {
				n++
			}
		}
		if (secrets || !s.Secret) && (n > score || best != nil && n == score && len(s.Name) < len(best.Name)) {
			best, score = s, n
		}
	}
	return best
}
