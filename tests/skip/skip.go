// Package skip skips tests that this machine cannot run, and notes the reason for the last line of .ci/run.
package skip

import (
	"errors"
	"os"
	"os/exec"
	"testing"
)

// Variable names the file to which the reasons are appended, one in each line.
const Variable = "TEST_WEIR_SKIPPED"

// Unsupported skips a test because the machine does not allow something, such as network namespaces. It does so in CI too.
func Unsupported(tb testing.TB, what string, cause any) {
	tb.Helper()
	if err := note("tests that need " + what); err != nil {
		tb.Fatal(err)
	}
	tb.Skipf("the test needs %s: %v", what, cause)
}

// Missing ends a test because a program is not installed. The test fails if the variable CI is set, and is skipped otherwise.
func Missing(tb testing.TB, program string, cause any) {
	tb.Helper()
	if os.Getenv("CI") != "" {
		tb.Fatalf("the test needs %s; install the Debian packages in .ci/run: %v", program, cause)
	}
	Unsupported(tb, program, cause)
}

// Without returns the path of a program, or calls Missing.
func Without(tb testing.TB, program string) string {
	tb.Helper()
	path, err := exec.LookPath(program)
	if err != nil {
		Missing(tb, program, err)
	}
	return path
}

func note(line string) error {
	name := os.Getenv(Variable)
	if name == "" {
		return nil
	}
	f, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		return err
	}
	_, err = f.WriteString(line + "\n")
	return errors.Join(err, f.Close())
}
