// Package plugins contains the commands of weir plugin and weir listing that work with files, or make more than one call.
package plugins

import (
	"crypto/sha256"
	"fmt"
	"regexp"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
)

// Commands returns the verbs of weir plugin that are not plain calls.
func Commands(target *remote.Target) []*cobra.Command {
	return []*cobra.Command{newStarter(target), newTest(target), newInstall(target), newRuns(target), newRetry(target)}
}

// Listings returns the verbs of weir listing that are not plain calls.
func Listings(target *remote.Target) []*cobra.Command {
	return []*cobra.Command{newPublish(target), newListingInstall(target), newUpdate(target), newDownload(target), newVerify(target)}
}

// followUp returns the runner for the second command of a verb. Its idempotency key follows from the first one, so that a retry repeats both.
func followUp(r op.Runner, first *op.Call, ifMatch uint64) op.Runner {
	key := fmt.Sprintf("%x", sha256.Sum256([]byte(first.IdempotencyKey)))
	return remote.Adjusting(r, func(call *op.Call) { call.RequestID, call.IdempotencyKey, call.IfMatch = first.RequestID, key, ifMatch })
}

var plainWord = regexp.MustCompile(`^[\w./:@-]+$`)

// quote returns a text as one word of a shell.
func quote(text string) string {
	if plainWord.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(output.Clean(text), "'", `'\''`) + "'"
}
