package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/connectors"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/cmd/weir/trail"
	"github.com/weir-store/weir/core"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/server/offline"
)

// errBroken is returned after the report of a broken trail has been printed.
var errBroken = fault.New(fault.TraceIntegrity, "the audit trail failed verification; the report names the entry")

func newVerify(target *remote.Target) *cobra.Command {
	var in audit.VerifyInput
	var file, key, data, statement string
	var each bool
	c := &cobra.Command{
		Use: audit.Verify.Verb, Short: "Verify the audit trail of a store, or an exported copy of it", Args: noArguments,
		Long: audit.Verify.Summary + "\n\nWith --file or --data the command verifies an export, or the data directory of a stopped node, without\n" +
			"calling a store. It recomputes the hash chain, the Merkle tree and the signed checkpoints, and changes\n" +
			"nothing. Exports may be compressed with gzip. The exit status is 1 if the trail is broken or the export is\n" +
			"incomplete; the report names the entry, or the missing part.\n\n" +
			"With --statement and --key it verifies what a partner has signed, also without a store: the output of weir\n" +
			"connector receipt or evidence, or the output of weir connector statements or identity in JSON. It also verifies\n" +
			"an entry that was downloaded from the console.",
		Example: "  weir audit verify\n  weir audit export --file trail.ndjson\n  weir audit verify --file trail.ndjson --key 'weir/…+…+…'\n  weir audit verify --data /var/lib/weir --bodies\n" +
			"  weir audit verify --statement receipt.json --key partner.key",
	}
	f := c.Flags()
	f.Uint64Var(&in.From, "from", 0, "first entry (default 1)")
	f.Uint64Var(&in.To, "to", 0, "last entry (default: the newest). With --file, the last entry that the export must contain")
	f.StringVar(&file, "file", "", "verify this export; - reads the standard input")
	f.BoolVar(&each, "each", false, "verify the copy of every node and compare the results")
	f.StringVar(&data, "data", "", "verify the data directory of a stopped node")
	f.BoolVar(&in.Bodies, "bodies", false, "also verify request bodies and the recorded states of objects against the hashes in the entries; exports do not contain them")
	f.StringVar(&key, "key", "", "trusted verifier key of the log, obtained from another source (default: the key in the export). With --statement also a file with the key")
	f.StringVar(&statement, "statement", "", "verify the statement of a connector or from the console in this file; - reads the standard input")
	requireValues(c, "file", "data", "key", "statement")
	c.RunE = func(c *cobra.Command, _ []string) error {
		if statement != "" {
			if file != "" || data != "" || each || in != (audit.VerifyInput{}) {
				return &failure.UsageError{Key: "--statement", Problem: "can be combined only with --key", Fix: "omit the other flags"}
			}
			return connectors.VerifyStatement(c, target.Output, statement, key)
		}
		if key != "" && file == "" {
			return &failure.UsageError{Key: "--key", Problem: "requires --file or --statement", Fix: "add one of them, or omit --key"}
		}
		if each {
			if file != "" || data != "" {
				return &failure.UsageError{Key: "--each", Problem: "cannot be combined with --file or --data", Fix: "omit one of them"}
			}
			return verifyEach(c, target, in)
		}
		report, err := func() (chain.Report, error) {
			switch {
			case file != "" && (data != "" || in.Bodies || in.From > 0):
				return chain.Report{}, &failure.UsageError{Key: "--file", Problem: "cannot be combined with --data, --bodies or --from", Fix: "omit one of them"}
			case file != "":
				return trail.VerifyFile("--file", file, c.InOrStdin(), chain.Export{VerifierKey: key, To: in.To})
			case data != "":
				return verifyStopped(c.Context(), data, audit.Check{From: in.From, To: in.To, Bodies: in.Bodies})
			}
			runner, _, err := target.Connect(false)
			if err != nil {
				return chain.Report{}, err
			}
			return audit.Verify.Call(c.Context(), target.Patient(runner), in)
		}()
		if err != nil {
			return err
		}
		if err := target.Print(c, report); err != nil {
			return err
		}
		switch {
		case report.Missing != "":
			return fmt.Errorf("the export is incomplete: it lacks %s; export the trail again", report.Missing)
		case file != "" && report.Reason == chain.Malformed:
			return fmt.Errorf("entry %d of the export is unreadable: the file is damaged or was edited; export the trail again", report.BrokenAt)
		case report.Verdict == chain.Broken:
			return errBroken
		}
		return nil
	}
	return c
}

// verifyEach compares the copies of the trail on all nodes.
func verifyEach(c *cobra.Command, target *remote.Target, in audit.VerifyInput) error {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return err
	}
	ctx, cancel := target.Context(c.Context())
	defer cancel()
	status, err := system.StatusQuery.Call(ctx, runner, system.StatusInput{})
	if err != nil {
		return err
	}
	var nodes []trail.Node
	for _, n := range status.Nodes {
		alone := endpoint
		alone.Servers = []string{n.URL}
		runner, err := target.Dial(alone)
		if err != nil {
			return err
		}
		nodes = append(nodes, trail.Node{ID: n.ID, Runner: runner})
	}
	comparison, err := trail.Compare(ctx, nodes, in)
	if err != nil {
		return err
	}
	if err := target.Print(c, comparison); err != nil {
		return err
	}
	if !comparison.Valid {
		return errBroken
	}
	return nil
}

// verifyStopped verifies the trail in the data directory of a stopped node.
func verifyStopped(ctx context.Context, data string, check audit.Check) (report chain.Report, err error) {
	if check.To != 0 && check.From > check.To {
		return report, &failure.UsageError{Key: "--to", Problem: "is before --from", Fix: "use a range that ends at or after --from"}
	}
	err = offline.Stopped(ctx, data, func(v state.View, look func(uint64, func(state.View))) error {
		head, err := state.LoadHead(v)
		if err != nil {
			return err
		}
		bar := terminal.NewBar(os.Stderr)
		defer bar.Clear()
		check.Progress = func(sequence uint64) {
			bar.Show(int64(sequence), int64(head.Sequence), fmt.Sprintf("%d entries", sequence))
		}
		check.Catalog, check.Look = core.NewCatalog(), look
		report, err = check.Run(v)
		return err
	})
	return report, err
}

func newExport(target *remote.Target) *cobra.Command {
	var in audit.ExportInput
	var file string
	c := &cobra.Command{
		Use: audit.Export.Verb, Short: "Export the audit trail to a file that can be verified offline", Args: noArguments,
		Long: audit.Export.Summary + "\n\nThe export contains the entries, the newest signed checkpoint and the public key of the log. The file is\n" +
			"created once the export is complete; an interrupted export leaves no file.",
		Example: "  weir audit export --file trail.ndjson\n  weir audit export --format csv --file trail.csv\n  weir audit export --actor-id alice --file alice.ndjson",
	}
	f := c.Flags()
	f.Uint64Var(&in.From, "from", 1, "first entry")
	f.Uint64Var(&in.To, "to", 0, "last entry (default: the newest)")
	f.StringVar(&in.Format, "format", "", "ndjson, which can be verified, or csv for spreadsheets (default ndjson)")
	f.StringVar((*string)(&in.ActorID), "actor-id", "", "only entries by this principal")
	f.StringVar((*string)(&in.TargetID), "target-id", "", "only entries about this target")
	f.StringVar((*string)(&in.ScopeID), "scope-id", "", "only entries in this scope")
	f.StringVar(&in.Action, "action", "", "only entries with this action; separate several with commas")
	f.StringVar(&file, "file", "-", "output file, which must not exist; - writes to the standard output")
	requireValues(c, "actor-id", "target-id", "scope-id", "action")
	c.RunE = func(c *cobra.Command, _ []string) error {
		for _, filter := range []string{string(in.ActorID), string(in.TargetID), string(in.ScopeID), in.Action} {
			if !utf8.ValidString(filter) { // JSON would replace invalid characters, and the filter would match nothing
				return &failure.UsageError{Problem: "a filter is not valid UTF-8", Fix: "check the character set of the terminal (LANG)"}
			}
		}
		runner, endpoint, err := target.Connect(false)
		if err != nil {
			return err
		}
		actor := names.Reference{Place: "--actor-id", Text: string(in.ActorID), Prefixes: []string{names.Principal}, Free: true}
		if in.ActorID, err = target.ID(c.Context(), endpoint, actor); err != nil {
			return err
		}
		scope := names.Reference{Place: "--scope-id", Text: string(in.ScopeID), Prefixes: target.Kinds.PrefixesOf("scope"), Free: true}
		if in.ScopeID, err = target.ID(c.Context(), endpoint, scope); err != nil {
			return err
		}
		export := func(out io.Writer) error {
			buffered := bufio.NewWriter(out)
			bar := terminal.NewBar(os.Stderr)
			progress := func(sequence uint64) { bar.Show(0, 0, fmt.Sprintf("exported up to entry %d", sequence)) }
			// The export takes many calls; the timeout applies to each.
			in.From = max(in.From, 1)
			err := archive.Pick(c.Context(), target.Patient(runner), in, buffered, progress)
			bar.Clear()
			return errors.Join(err, buffered.Flush())
		}
		if file == "-" {
			return export(c.OutOrStdout())
		}
		return trail.WriteNew("--file", file, export)
	}
	return c
}
