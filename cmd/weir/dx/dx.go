// Package dx implements weir dx, which checks a version before an upgrade.
package dx

import (
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/buildinfo"
	"github.com/weir-store/weir/internal/textfile"
	"github.com/weir-store/weir/transport/openapi"
	"github.com/weir-store/weir/transport/openapi/contract"
)

// Command returns the command weir dx.
func Command(sets []*op.Set, target *remote.Target) *cobra.Command {
	c := &cobra.Command{
		Use: "dx", Short: "Check a version before an upgrade",
		Long: "For developers of clients and operators who upgrade a cluster.",
	}
	documents := &cobra.Command{Use: "openapi", Short: "Compare and check OpenAPI documents"}
	documents.AddCommand(
		&cobra.Command{
			Use: "diff OLD [NEW]", Short: "List the changes between two OpenAPI documents that break clients", Args: fileArguments(1, 2),
			Long: "Diff compares two documents in JSON; - reads the standard input. NEW defaults to the document of this program. The\n" +
				"exit status is 1 if a change breaks clients: a removed route, parameter, field or type, or a new requirement.\n" +
				"Additions do not count.",
			Example: "  curl -s http://127.0.0.1:8420/openapi.json | weir dx openapi diff -",
			RunE: func(c *cobra.Command, args []string) error {
				was, err := read(c, sets, args[0])
				if err != nil {
					return err
				}
				now, err := read(c, sets, append(args, "")[1])
				if err != nil {
					return err
				}
				broken := contract.Breaks(was.Facts(), now.Facts())
				return report(c, broken, fmt.Errorf("%d changes break clients of the older document", len(broken)))
			},
		},
		&cobra.Command{
			Use: "lint [FILE]", Short: "List the problems of an OpenAPI document (default: this program's document)", Args: fileArguments(0, 1),
			Long: "Lint finds operations without a unique name, changes without an idempotency key, lists without pages, responses\n" +
				"that contradict their status, and ambiguous paths. The exit status is 1 if it finds a problem.",
			Example: "  weir dx openapi lint openapi.json",
			RunE: func(c *cobra.Command, args []string) error {
				d, err := read(c, sets, append(args, "")[0])
				if err != nil {
					return err
				}
				found := d.Findings()
				return report(c, found, fmt.Errorf("the document has %d problems", len(found)))
			},
		},
	)
	c.AddCommand(documents, newMigrations(target), newChangelog(), newCI())
	return c
}

// fileArguments accepts least to most arguments.
func fileArguments(least, most int) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) < least || len(args) > most {
			return &failure.UsageError{Key: c.Use, Problem: "has too few or too many files", Fix: "see " + c.CommandPath() + " --help"}
		}
		return nil
	}
}

// report prints lines, and returns err if there are any.
func report(c *cobra.Command, lines []string, err error) error {
	for _, line := range lines {
		if _, err := fmt.Fprintln(c.OutOrStdout(), line); err != nil {
			return err
		}
	}
	if len(lines) > 0 {
		return err
	}
	return nil
}

// read parses a document from a file or the standard input; the document of this program if name is
// empty.
func read(c *cobra.Command, sets []*op.Set, name string) (*contract.Document, error) {
	var raw []byte
	var err error
	switch name {
	case "":
		if raw, err = openapi.Document(sets, buildinfo.Version()); err != nil {
			return nil, err
		}
	case "-":
		raw, err = io.ReadAll(c.InOrStdin())
	default:
		raw, err = os.ReadFile(name)
	}
	text := ""
	if err == nil {
		text, err = textfile.Decode(raw)
	}
	if err == nil {
		var d *contract.Document
		if d, err = contract.Read([]byte(text)); err == nil {
			return d, nil
		}
	}
	return nil, &failure.UsageError{Key: name, Problem: strings.TrimPrefix(err.Error(), "contract: "), Fix: "name an OpenAPI document in JSON, as nodes serve it at /openapi.json"}
}
