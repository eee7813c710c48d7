package dx

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// check is a command that must succeed before a version goes into production.
type check struct {
	args  []string
	shows string
}

// newCI returns the hidden command weir dx ci.
func newCI() *cobra.Command {
	var run bool
	var against, config string
	c := &cobra.Command{
		Use: "ci", Hidden: true, Short: "List or run the checks that a version must pass before production",
		Long: "Ci lists checks, each a command of this program. With --run it runs them in order and ends with status 1 if one\n" +
			"fails. They need no source code, network or store: three nodes run on this machine for a minute. To check changes\n" +
			"of Weir itself, use .ci/run in its source code.",
		Example: "  weir dx ci\n  weir dx ci --run --against openapi-of-today.json --config /etc/weir/weir.conf",
	}
	c.Flags().BoolVar(&run, "run", false, "run the checks")
	c.Flags().StringVar(&against, "against", "", "OpenAPI document of the version in use, to check that its clients keep working")
	c.Flags().StringVar(&config, "config", "", "configuration file that the nodes will use")
	c.RunE = func(c *cobra.Command, _ []string) error {
		checks := []check{{[]string{"dx", "openapi", "lint"}, "the OpenAPI document is valid"}}
		if against != "" {
			checks = append(checks, check{[]string{"dx", "openapi", "diff", against}, "clients of the version in use keep working"})
		}
		if config != "" {
			checks = append(checks, check{[]string{"config", "check", "--config", config}, "the configuration is valid"})
		}
		checks = append(checks, check{[]string{"tour"}, "three nodes survive the loss of one, and a backup can be restored"})
		if run {
			return runAll(c, checks)
		}
		var lines []string
		for _, k := range checks {
			lines = append(lines, "weir "+strings.Join(k.args, " "), "    "+k.shows)
		}
		return report(c, lines, nil)
	}
	return c
}

// runAll runs all checks, even if some fail, and prints the output of failed ones.
func runAll(c *cobra.Command, checks []check) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	failed := 0
	for _, k := range checks {
		began, result := time.Now(), "passed"
		run := exec.CommandContext(c.Context(), program, k.args...)
		said, err := run.CombinedOutput()
		if c.Context().Err() != nil {
			return c.Context().Err()
		}
		if err != nil {
			failed++
			result = "FAILED"
		}
		if _, err := fmt.Fprintf(c.OutOrStdout(), "%s  weir %s  (%.1f s)\n", result, strings.Join(k.args, " "), time.Since(began).Seconds()); err != nil {
			return err
		}
		if err != nil {
			if _, err := fmt.Fprintf(c.OutOrStdout(), "%s\n", bytes.TrimSpace(said)); err != nil {
				return err
			}
		}
	}
	if failed > 0 {
		return fmt.Errorf("%d of %d checks failed", failed, len(checks))
	}
	return nil
}
