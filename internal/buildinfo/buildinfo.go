// Package buildinfo returns the version of the program.
package buildinfo

import (
	"regexp"
	"runtime/debug"
)

// Release is the number of this release, or of the one in development. Its second part is the newest feature level;
// see docs/compatibility.md.
const Release = "0.13.0"

// commit is set by the linker; see the Makefile.
var commit string

// commitDigits is the length of an abbreviated commit, as in the versions of Go modules.
const commitDigits = 12

// pseudoVersion matches the end of the version that go install gives to a commit without a tag.
var pseudoVersion = regexp.MustCompile(`\d{14}-([0-9a-f]{12})$`)

// Commit returns the abbreviated commit of the build, followed by ".dirty" if the checkout had changes. It is empty if the build
// did not record one.
func Commit() string {
	if commit != "" {
		return commit
	}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return ""
	}
	return commitOf(info)
}

func commitOf(info *debug.BuildInfo) string {
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	if revision := settings["vcs.revision"]; revision != "" {
		revision = revision[:min(len(revision), commitDigits)]
		if settings["vcs.modified"] == "true" {
			return revision + ".dirty"
		}
		return revision
	}
	if m := pseudoVersion.FindStringSubmatch(info.Main.Version); m != nil {
		return m[1]
	}
	return ""
}

// Version returns the release as a semantic version, with the commit as its build metadata: 0.12.0+37af8c27d1e4.
func Version() string {
	if c := Commit(); c != "" {
		return Release + "+" + c
	}
	return Release
}
