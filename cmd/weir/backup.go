package main

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/storage/backup"
)

// addBackupVerbs completes the command weir backup.
func addBackupVerbs(c *cobra.Command, target *remote.Target) {
	c.Long = "A backup contains the whole store at one revision, including its history. It is created while the store\n" +
		"serves requests, in a folder or in a bucket of an S3-compatible service. It contains all data: protect it like\n" +
		"the data directories.\n\n" +
		"  1. weir backup create PLACE                  full backup\n" +
		"     weir backup create PLACE --incremental    changes since the newest backup in PLACE\n" +
		"  2. weir backup verify PLACE                  restores the backup into a temporary folder and checks it\n" +
		"  3. weir backup restore PLACE --data DIR --node-id n1 --keyring FILE\n\n" +
		"Nodes that run with --backup-to take backups on a schedule; weir backup health shows the result.\n\n" +
		"Encrypted data cannot be recovered without the keyring. If it has a wrapper or a recovery recipient, a schedule\n" +
		"or any backup of a sealed store keeps its encrypted file in PLACE. Otherwise copy DATA/keyring of any node to\n" +
		"another place than the backups, and again whenever it changes.\n\n" +
		places.Help
	c.AddCommand(newBackupCreate(target), newBackupList(target), newBackupVerify(target), newBackupRestore(target))
}

// transfer is a progress bar that shows an amount of data and its rate.
type transfer struct {
	*terminal.Bar
	verb  string
	whole int64
	begun time.Time
	done  int64
}

func newTransfer(verb string, whole int64) *transfer {
	return &transfer{terminal.NewBar(os.Stderr), verb, whole, time.Now(), 0}
}

// at sets the number of bytes done, by adds to it.
func (p *transfer) at(done int64) {
	p.done = done
	p.Show(done, p.whole, p.verb+" "+bytesize.Format(done)+rest(p.whole)+", "+p.rate())
}

func (p *transfer) by(more int64) { p.at(p.done + more) }

func (p *transfer) rate() string {
	seconds := max(time.Since(p.begun).Seconds(), 1e-3)
	return bytesize.Format(int64(float64(p.done)/seconds)) + "/s"
}

func rest(whole int64) string {
	if whole == 0 {
		return ""
	}
	return " of " + bytesize.Format(whole)
}

// exactArguments accepts exactly the named arguments.
func exactArguments(names ...string) cobra.PositionalArgs {
	return func(c *cobra.Command, args []string) error {
		if len(args) == len(names) {
			return nil
		}
		return &failure.UsageError{
			Problem: fmt.Sprintf("%s takes %s, but %d arguments were given", c.CommandPath(), strings.Join(names, " "), len(args)),
			Fix:     "see " + c.CommandPath() + " --help",
		}
	}
}

// backupSummary is a backup in the output of list and create.
type backupSummary struct {
	ID          string `json:"id"`
	State       string `json:"state"`
	CreatedAt   string `json:"created_at,omitempty"`
	Kind        string `json:"kind,omitempty"`
	Base        string `json:"base,omitempty"`
	Revision    uint64 `json:"revision,omitempty"`
	Entries     uint64 `json:"audit_sequence,omitempty"`
	Incarnation uint64 `json:"incarnation,omitempty"`
	Size        string `json:"size,omitempty"`
	Bytes       int64  `json:"bytes,omitempty"`
	Cluster     string `json:"cluster_id,omitempty"`
	// Chunks counts the chunks of files that the state refers to, and Copied those that were new to the place.
	Chunks  int64  `json:"chunks,omitempty"`
	Copied  int64  `json:"copied_chunks,omitempty"`
	Problem string `json:"problem,omitempty"`
	// Forked is set in a list if the backup belongs to a cluster that ran beside another one with the same ID.
	Forked bool `json:"forked,omitempty"`
}

const (
	whole       = "whole"
	incremental = "incremental"
	finished    = "finished"
	unfinished  = "unfinished"
	broken      = "broken"
	incomplete  = "incomplete"
)

func summaryOf(m *backup.Manifest) backupSummary {
	l := backupSummary{
		ID: m.ID, State: finished, CreatedAt: m.CreatedAt, Kind: whole, Revision: m.Revision, Entries: m.Sequence,
		Incarnation: m.Incarnation, Size: bytesize.Format(m.Size()), Bytes: m.Size(), Cluster: m.ClusterID,
	}
	if m.Incremental() {
		l.Kind, l.Base = incremental, m.Base.ID
	}
	if c := m.Chunks; c != nil {
		l.Chunks, l.Copied = c.Count, c.Copied
		if c.Omitted {
			l.Problem = "created without the bytes of files"
		} else if c.Missing > 0 {
			l.State, l.Problem = incomplete, fmt.Sprintf("%d chunks of files could not be copied", c.Missing)
		}
	}
	return l
}

func newBackupList(target *remote.Target) *cobra.Command {
	var place places.Flags
	c := &cobra.Command{
		Use: "list PLACE", Short: "List the backups in a place", Args: exactArguments("PLACE"),
		Long: "List shows the backups in PLACE, oldest first, including unfinished backups and backups with a damaged\n" +
			"manifest. A backup is broken if one of its files, or of the backups that it builds on, is missing or has the\n" +
			"wrong size. List reads only the manifests; weir backup verify reads all files.\n\n" + places.Help,
		Example: "  weir backup list /backups/weir\n  weir backup list s3://weir-backups/prod --output json",
	}
	registerOutput(c, target)
	place.Register(c)
	printList := target.Lister(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		depot, err := place.Open(args[0])
		if err != nil {
			return err
		}
		all, err := backup.List(c.Context(), depot)
		if errors.Is(err, fs.ErrNotExist) {
			return &failure.UsageError{Problem: fmt.Sprintf("%s does not exist", depot), Fix: "name a place used with weir backup create"}
		}
		if err != nil {
			return err
		}
		damage, err := backup.Broken(c.Context(), depot, all)
		if err != nil {
			return err
		}

		forked, err := warnOfForks(all)
		if err != nil {
			return err
		}

		lines := struct {
			Items []backupSummary `json:"items"`
		}{[]backupSummary{}}
		for _, l := range all {
			switch {
			case l.Err != nil:
				lines.Items = append(lines.Items, backupSummary{ID: l.ID, State: l.Err.Error()})
			case l.Manifest == nil:
				lines.Items = append(lines.Items, backupSummary{ID: l.ID, State: unfinished})
			default:
				s := summaryOf(l.Manifest)
				s.Forked = forked[l.ID]
				if d := damage[l.ID]; d != nil {
					s.State, s.Problem = broken, d.Error()
				}
				lines.Items = append(lines.Items, s)
			}
		}
		return printList(lines)
	}
	return c
}

// warnOfForks prints a warning for each cluster whose backups have forked, and returns the IDs of those on any side.
func warnOfForks(all []backup.Listed) (map[string]bool, error) {
	forked, checked := map[string]bool{}, map[string]bool{}
	for _, l := range all {
		if l.Manifest == nil || checked[l.Manifest.ClusterID] {
			continue
		}
		checked[l.Manifest.ClusterID] = true

		newest := backup.Newest(all, func(m *backup.Manifest) bool { return m.ClusterID == l.Manifest.ClusterID })
		diverged := backup.Diverged(all, newest)
		if len(diverged) == 0 {
			continue
		}

		for _, m := range backup.Finished(all, newest.ClusterID) {
			forked[m.ID] = m.Incarnation == newest.Incarnation || slices.Contains(diverged, m)
		}

		fork := backup.NewForkError(all, newest, diverged, backup.Limit{})
		if err := warn("%v; a restore needs --id", fork); err != nil {
			return nil, err
		}
	}

	return forked, nil
}

// registerOutput adds the flag --output to commands that do not call a store.
func registerOutput(c *cobra.Command, target *remote.Target) {
	c.Flags().VarP(&target.Output, "output", "o", output.Usage)
}
