package buildinfo

import (
	"runtime/debug"
	"testing"
)

func TestCommitOf(t *testing.T) {
	const revision = "0123456789abcdef0123456789abcdef01234567"
	for name, row := range map[string]struct{ module, revision, modified, want string }{
		"a checkout":                     {"v0.0.0-20270102172213-0123456789ab", revision, "false", "0123456789ab"},
		"a checkout with changes":        {"v0.0.0-20270102172213-0123456789ab+dirty", revision, "true", "0123456789ab.dirty"},
		"a checkout of a tag":            {"v0.12.0", revision, "false", "0123456789ab"},
		"installed at a commit":          {"v0.0.0-20270102172213-0123456789ab", "", "", "0123456789ab"},
		"installed at a commit past tag": {"v0.12.1-0.20270102172213-0123456789ab", "", "", "0123456789ab"},
		"installed at a tag":             {"v0.12.0", "", "", ""},
		"without version control":        {"(devel)", "", "", ""},
	} {
		info := &debug.BuildInfo{
			Main:     debug.Module{Version: row.module},
			Settings: []debug.BuildSetting{{Key: "vcs.revision", Value: row.revision}, {Key: "vcs.modified", Value: row.modified}},
		}
		if got := commitOf(info); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
