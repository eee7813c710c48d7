package connectors

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/reconcile"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/audit/archive"
	"github.com/weir-store/weir/core/connector/wire"
	"github.com/weir-store/weir/core/urn"
)

func newVerify(target *remote.Target) *cobra.Command {
	var peerFile, peerKey, ownFile string
	c := &cobra.Command{
		Use: "verify ID", Short: "Check that the audit trails of both sides agree about a connector.", ValidArgsFunction: target.CompleteID(urn.PrefixConnector),
		Long: "Verify joins your audit trail with an export of the partner. It verifies both, and checks that each batch has its receipt\n" +
			"and acknowledgement, that no number is missing or used twice, and that each statement and checkpoint that one side\n" +
			"has recorded is in the trail of the other.\n\n" +
			"The exit status is 1 for a gap, an overlap, a mismatch or a fork. Entries that are in flight, abandoned, newer than the\n" +
			"other export, pruned, filtered or lost in a restore are only listed.\n\n" +
			"With --file the command calls no store, and ID is the ID or the link of the connector.",
		Example: "  weir connector verify con_... --peer partner.ndjson\n  weir connector verify con_... --file own.ndjson --peer partner.ndjson --peer-key partner.key",
	}
	f := c.Flags()
	f.StringVar(&peerFile, "peer", "", "the partner's output of weir audit export, whole or with --target-id of its connector; - reads the standard input (required)")
	f.StringVar(&peerKey, "peer-key", "", "the partner's log key, or a file with it (default: the pinned key; with --file the key in the export)")
	f.StringVar(&ownFile, "file", "", "your own export (default: the trail of the store)")
	c.RunE = func(c *cobra.Command, args []string) (err error) {
		name, own, peer := args[0], exportIn(c, "--file", ownFile), exportIn(c, "--peer", peerFile)
		switch {
		case peerFile == "":
			return &failure.UsageError{Key: "--peer", Problem: "must be set", Fix: "ask the partner for the output of weir audit export"}
		case ownFile == "-":
			return &failure.UsageError{Key: "--file", Problem: "is read twice, so it cannot be the standard input", Fix: "name a file"}
		case ownFile != "" && !wire.IsLink(name) && !urn.IsValid(urn.ID(name), urn.PrefixConnector):
			return &failure.UsageError{Key: "ID", Problem: "is not the ID or the link of a connector", Fix: "names work only without --file"}
		case f.Changed("peer-key"):
			if peer.Key, err = readKey(c, "--peer-key", peerKey); err != nil {
				return err
			}
		}
		if ownFile == "" {
			shown, err := fetch(c, target, name)
			if err != nil {
				return err
			}
			if shown.Partner == nil {
				return &failure.UsageError{Key: "ID", Problem: "has no partner yet", Fix: "wait until the invitation is accepted"}
			}
			spool, err := local.Scratch("")
			if err != nil {
				return err
			}
			defer func() { _ = spool.Close() }() // it was only needed for reading
			if own, err = download(c, target, spool); err != nil {
				return err
			}
			name, peer.Key = string(shown.ID), cmp.Or(peer.Key, shown.Partner.LogKey)
		}
		report, err := reconcile.Join(name, own, peer)
		if err != nil {
			return err
		}
		if err := show(c, target.Output, report, describeReport(report)); err != nil || report.Valid {
			return err
		}
		return errors.New("the trails do not agree; the report names the entries")
	}
	return c
}

// exportIn returns the export in a file, or in the standard input.
func exportIn(c *cobra.Command, flag, name string) reconcile.Source {
	return reconcile.Source{Flag: flag, Open: func() (io.ReadCloser, error) {
		if name == "-" {
			return io.NopCloser(c.InOrStdin()), nil
		}
		file, err := os.Open(name)
		if err != nil {
			return nil, &failure.UsageError{Key: flag, Problem: "can't be read: " + err.Error(), Fix: "name a file written by weir audit export"}
		}
		return file, nil
	}}
}

// download writes the trail of the store to a temporary file.
func download(c *cobra.Command, target *remote.Target, spool *os.File) (reconcile.Source, error) {
	source := reconcile.Source{Flag: "your trail", Open: func() (io.ReadCloser, error) {
		_, err := spool.Seek(0, io.SeekStart)
		return io.NopCloser(spool), err
	}}
	runner, _, err := target.Connect(false)
	if err != nil {
		return source, err
	}
	buffered := bufio.NewWriter(spool)
	if err := archive.Export(c.Context(), target.Patient(runner), 1, 0, buffered, nil); err != nil {
		return source, &failure.CallError{Err: err, Hint: "Reading the trail needs the permission audit.read. With --file, an export replaces it."}
	}
	return source, buffered.Flush()
}

// verdictOf states agreement only for signed entries, since anyone with the file can change the others.
func verdictOf(r *reconcile.Report) string {
	const remedy = "; a trail is signed every 10 s, so export it again"
	unsigned := count(r.Local.Unsigned+r.Remote.Unsigned, "entry", "entries")
	switch {
	case !r.Valid:
		return "the trails do NOT agree"
	case r.Local.Unsigned+r.Remote.Unsigned == 0:
		return "the trails agree"
	case r.Local.Unsigned == r.Local.Entries || r.Remote.Unsigned == r.Remote.Entries:
		return "unproven: no difference found, but no signature covers " + unsigned + remedy
	default:
		return "partly proven: no difference found, but no signature covers the newest " + unsigned + remedy
	}
}

func describeReport(r *reconcile.Report) string {
	traffic := func(t reconcile.Traffic) string {
		return fmt.Sprintf("%s in %s, with receipt and acknowledgement", count(t.Items, "item", "items"), count(t.Batches, "batch", "batches"))
	}
	key := "none in the export, so nothing in it is signed"
	if r.Remote.LogKey != "" {
		key = wire.Words(r.Remote.LogKey)
		if !r.Remote.Pinned {
			key += " (from the export itself: compare the words, or use --peer-key)"
		}
	}
	text := Table([][]string{
		{"verdict", verdictOf(r)},
		{"link", r.Link},
		{"your trail", describeExport(r.Local)},
		{"partner's trail", describeExport(r.Remote)},
		{"partner's key", key},
		{"sent", traffic(r.Sent)},
		{"received", traffic(r.Received)},
		{"matched", count(r.Statements, "statement", "statements") + ", " + count(r.Roots, "checkpoint", "checkpoints")},
	})
	if len(r.Findings) == 0 {
		return text
	}
	rows := [][]string{{"FINDING", "ITEMS", "TRAIL", "ENTRIES", "ACTION", "DETAIL"}}
	for _, f := range r.Findings {
		kind, items := f.Kind, "-"
		if f.Problem {
			kind = strings.ToUpper(kind)
		}
		if f.Epoch != 0 {
			items = fmt.Sprintf("%s %s of epoch %d", f.Direction, span(f.First, f.Last), f.Epoch)
		}
		rows = append(rows, []string{kind, items, sideName(f.Side), span(f.FirstEntry, f.LastEntry), f.Action, f.Detail})
	}
	return text + "\n" + Table(rows)
}

func describeExport(x reconcile.Export) string {
	text := "entries " + span(x.First, x.Last) + " of " + x.Origin
	if x.Filtered {
		text += ", filtered"
	}
	if x.Signed == 0 {
		return text + ", not signed yet"
	}
	return fmt.Sprintf("%s, signed up to %d", text, x.Signed)
}
