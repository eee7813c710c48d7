package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"runtime/debug"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
)

// backupReport is the result of a verification.
type backupReport struct {
	*offline.Report
	Backup   backupSummary  `json:"backup"`
	BuildsOn []string       `json:"builds_on"`
	Files    int            `json:"files"`
	Digest   string         `json:"state_digest"`
	Keyring  string         `json:"keyring_fingerprint"`
	Tables   []backup.Table `json:"tables"`
	sealed   bool
}

func newBackupVerify(target *remote.Target) *cobra.Command {
	var scratch, keysFrom string
	var choice backupChoice
	var withoutFiles bool
	var place places.Flags
	var copies keyrings.Copies
	c := &cobra.Command{
		Use: "verify PLACE", Short: "Restore a backup into a temporary folder and check it", Args: exactArguments("PLACE"),
		Long: "Verify reads every file of the backup and of the backups that it builds on, restores the state into a temporary\n" +
			"folder, and compares it with the manifest. Then it recomputes the hash chain and the Merkle tree of the audit\n" +
			"trail up to the signed checkpoint, and checks all invariants like weir compliance run. It calls no store and\n" +
			"removes the temporary folder, which needs as much space as the store. It also verifies the checksum of each chunk\n" +
			"of files, without copying it.\n\n" +
			"It finds the keyring as weir backup restore does with the same flags, takes the same steps, and opens 1,000\n" +
			"sampled versions of objects. For an older backup, that needs the space of the newest one too. If no flag names\n" +
			"a key and the keyring in PLACE does not open without one, the report names what was not checked.\n\n" +
			"Findings are about the content and configuration of the store, such as a description that looks like a key.\n" +
			"They are listed separately and are not damage.\n\n" +
			"The exit status is 0 if the backup is intact, 1 if it is damaged (the report names each file and the problem)\n" +
			"or the keyring does not open it, and 2 for a usage error.\n\n" + places.Help,
		Example: "  weir backup verify /backups/weir\n  weir backup verify /backups/weir --id 20260101T000000Z-r97-5e8848 --scratch /big/disk",
	}
	registerOutput(c, target)
	f := c.Flags()
	choice.register(c, "verify")
	f.StringVar(&keysFrom, "keys-from", "", keysFromUsage)
	f.StringVar(&scratch, "scratch", "", "parent of the temporary folder (default: the system's temporary folder)")
	f.BoolVar(&withoutFiles, "without-files", false, "do not read the bytes of files")
	copies.Register(c, "also check that this copy of the keyring opens the sealed content; may be repeated", "wrappers that open the copy")
	copies.RegisterIdentity(c)
	place.Register(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		depot, err := place.Open(args[0])
		if err != nil {
			return err
		}
		chain, err := choice.find(c.Context(), depot)
		if err != nil {
			return err
		}
		rings, err := copies.OpenFor(c.Context(), chain)
		if err != nil && copies.Given() { // otherwise the report names what was not checked
			return err
		}
		report, err := verifyBackup(c.Context(), offline.Verification{Chain: chain, Keyrings: rings, KeysFrom: keysFrom, WithoutFiles: withoutFiles}, scratch)
		if err != nil {
			return choice.explain(c.Context(), depot, keyrings.Explain(err))
		}
		err = target.Report(c, report, report.text())
		if err == nil && !report.Valid {
			err = fault.New(fault.BackupDamaged, "the backup is damaged; the report names the problem")
		}
		return cmp.Or(err, keyrings.Explain(report.Unopened))
	}
	return c
}

// verifyBackup runs a verification in a temporary folder.
func verifyBackup(ctx context.Context, v offline.Verification, scratch string) (_ *backupReport, err error) {
	m := v.Chain.Last()
	report := &backupReport{Backup: summaryOf(m), Digest: m.State.Digest, Tables: m.State.Tables, Keyring: m.Keyring, BuildsOn: []string{}, sealed: m.Sealed()}
	for _, x := range v.Chain.Manifests {
		report.Files += len(x.Files)
		if x != m {
			report.BuildsOn = append(report.BuildsOn, x.ID)
		}
	}
	if v.Dir, err = os.MkdirTemp(scratch, "weir-verify-"); err != nil {
		return nil, &failure.UsageError{Key: "--scratch", Problem: err.Error(), Fix: "name a writable folder"}
	}

	// The checks keep little in memory, so by default each collection would mostly scan the tables of the program.
	if os.Getenv("GOGC") == "" {
		defer debug.SetGCPercent(debug.SetGCPercent(200))
	}

	bar := terminal.NewBar(os.Stderr)
	defer bar.Clear()
	v.Progress = bar.Show
	report.Report, err = v.Run(ctx)
	return report, err
}

// text returns the report as text.
func (r *backupReport) text() string {
	var b strings.Builder
	rows := [][]string{
		{"BACKUP", r.Backup.ID},
		{"KIND", r.Backup.Kind},
		{"POSITION", fmt.Sprintf("revision %d, %d entries of the trail, incarnation %d", r.Backup.Revision, r.Backup.Entries, r.Backup.Incarnation)},
		{"CREATED AT", r.Backup.CreatedAt},
		{"FILES", fmt.Sprintf("%d, including the files of %d backups that it builds on", r.Files, len(r.BuildsOn))},
		{"KEYRING", r.Keyring + " (the ID of the keyring, which a rotation does not change)"},
	}
	if r.Trail != nil {
		rows = append(rows, []string{"STATE", "restored; identical to the state in the manifest"},
			[]string{"TRAIL", fmt.Sprintf("%s: %d entries, %d of them covered by a signed checkpoint", r.Trail.Verdict, r.Trail.Checked, r.Trail.Signed)})
		if !r.Identical {
			rows[len(rows)-2][1] = "restored; NOT identical to the state in the manifest"
		}
	}
	if r.Chunks != nil {
		rows = append(rows, []string{"CHUNKS", fmt.Sprintf("%d intact, %d absent", r.Chunks.Intact, r.Chunks.Absent)})
	}
	if r.KeysFrom != "" {
		rows = append(rows, []string{"KEYS FROM", r.KeysFrom})
	}
	if r.Opened > 0 {
		rows = append(rows, []string{"CONTENT", fmt.Sprintf("%d sampled versions opened", r.Opened)})
	}
	b.WriteString(output.Columns(rows))
	if r.Compliance != nil {
		b.WriteString("\n" + checksTable(r.Compliance))
	}
	b.WriteString(labeled("damage: ", r.Damage) + labeled("finding: ", r.Findings))
	b.WriteString(labeled("warning: ", r.Warnings) + labeled("not checked: ", r.Unchecked))
	verdict := "the backup can be restored"
	switch {
	case !r.Valid:
		verdict = "the backup is DAMAGED"
	case r.Unopened != nil:
		verdict = "the backup is intact, but this keyring does NOT open its sealed content"
	case r.sealed && len(r.Unchecked) > 0:
		verdict = "the backup is intact, but a restore also needs a keyring, which was NOT checked; add --keyring, --keyring-wrap or --identity"
	case r.Chunks != nil && r.Chunks.Absent > 0:
		verdict += ", but WITHOUT the bytes of files"
	case len(r.Findings) > 0:
		verdict += "; the findings are about the content of the store and do not affect a restore"
	}
	return b.String() + "\n" + verdict + "\n"
}
