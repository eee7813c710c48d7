package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/backup"
)

// backupReport is the result of a verification.
type backupReport struct {
	Valid      bool                 `json:"valid"`
	Backup     backupSummary        `json:"backup"`
	BuildsOn   []string             `json:"builds_on"`
	Files      int                  `json:"files"`
	Digest     string               `json:"state_digest"`
	Keyring    string               `json:"keyring_fingerprint"`
	Damage     []string             `json:"damage"`
	Findings   []string             `json:"findings"`
	Trail      *chain.Report        `json:"trail,omitempty"`
	Compliance *checkReport         `json:"compliance,omitempty"`
	Tables     []backup.Table       `json:"tables"`
	Chunks     *offline.ChunkReport `json:"chunks,omitempty"`
	// Opens reports whether --keyring opens the sealed content. Otherwise unopened is the cause.
	Opens    *bool `json:"keyring_opens,omitempty"`
	unopened error
	// identical reports whether the restored state is the one in the manifest.
	identical bool
}

func newBackupVerify(target *remote.Target) *cobra.Command {
	var id, scratch string
	var revision uint64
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
			"Findings are about the content and configuration of the store, such as a description that looks like a key.\n" +
			"They are listed separately and are not damage.\n\n" +
			"The exit status is 0 if the backup is intact, 1 if it is damaged (the report names each file and the problem)\n" +
			"or --keyring lacks one of its epoch keys, and 2 for a usage error.\n\n" + places.Help,
		Example: "  weir backup verify /backups/weir\n  weir backup verify /backups/weir --id 20260101T000000Z-r97-5e8848 --scratch /big/disk",
	}
	registerOutput(c, target)
	f := c.Flags()
	f.StringVar(&id, "id", "", "id of the backup (default: the newest)")
	requireValues(c, "id")
	f.Uint64Var(&revision, "revision", 0, "verify the newest backup up to this revision")
	f.StringVar(&scratch, "scratch", "", "parent of the temporary folder (default: the system's temporary folder)")
	f.BoolVar(&withoutFiles, "without-files", false, "do not read the bytes of files")
	copies.Register(c, "also check that this copy of the keyring opens the sealed content; may be repeated", "wrappers that open the copy")
	place.Register(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		depot, err := place.Open(args[0])
		if err != nil {
			return err
		}
		chain, err := selectBackup(c.Context(), depot, id, revision)
		if err != nil {
			return err
		}
		rings, err := copies.Open(c.Context())
		if err != nil {
			return err
		}
		report, err := verifyBackup(c.Context(), chain, scratch, rings, withoutFiles)
		if err != nil {
			return keyrings.Explain(err)
		}
		err = target.Report(c, report, report.text())
		if err == nil && !report.Valid {
			err = fault.New(fault.BackupDamaged, "the backup is damaged; the report names the problem")
		}
		return cmp.Or(err, keyrings.Explain(report.unopened))
	}
	return c
}

// verifyBackup checks the files of a backup, restores it into a temporary folder, and checks the
// state. Damage is part of the report; the error is about the depot or the temporary folder.
func verifyBackup(ctx context.Context, c *backup.Chain, scratchIn string, rings []*keyring.Unlocked, withoutFiles bool) (report *backupReport, err error) {
	m := c.Last()
	if err := offline.MatchKeyrings(m, rings); err != nil {
		return nil, err
	}
	report = &backupReport{
		Backup: summaryOf(m), Damage: []string{}, Digest: m.State.Digest, Tables: m.State.Tables, Keyring: m.Keyring,
		BuildsOn: []string{}, Findings: []string{},
	}
	bytes := int64(0)
	for i, x := range c.Manifests {
		report.Files += len(x.Files)
		bytes += x.Size()
		if i < len(c.Manifests)-1 {
			report.BuildsOn = append(report.BuildsOn, x.ID)
		}
	}
	bar := newTransfer("read", bytes)
	found, err := c.Check(ctx, bar.at)
	bar.Clear()
	if err != nil {
		return nil, err
	}
	for _, d := range found {
		report.Damage = append(report.Damage, d.Error())
	}
	if len(found) > 0 {
		return report, nil
	}
	scratch, err := os.MkdirTemp(scratchIn, "weir-verify-")
	if err != nil {
		return nil, &failure.UsageError{Key: "--scratch", Problem: err.Error(), Fix: "name a writable folder"}
	}
	defer discard(scratch, &err)
	bar = newTransfer("restored", bytes)
	unpacked, err := offline.Unpack(ctx, c, filepath.Join(scratch, "state"), bar.by)
	bar.Clear()
	if damage, ok := errors.AsType[*backup.Damage](err); ok {
		report.Damage = append(report.Damage, damage.Error())
		return report, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, unpacked.Close()) }()
	if len(rings) > 0 {
		_, report.unopened = unpacked.CompleteKeyring(rings)
		report.Opens = new(report.unopened == nil)
	}
	if err := report.readChunks(ctx, unpacked, c.Depot, withoutFiles); err != nil {
		return nil, err
	}
	err = report.look(ctx, unpacked)
	return report, err
}

// readChunks checks the chunks of files. Those that were left out on purpose are a finding, not damage.
func (r *backupReport) readChunks(ctx context.Context, u *offline.Unpacked, depot backup.Depot, skip bool) error {
	chunks, size, err := u.Files(ctx)
	if err != nil || chunks == 0 {
		return err
	}
	if skip {
		r.Findings = append(r.Findings, fmt.Sprintf("%d chunks of files were not checked", chunks))
		return nil
	}
	bar := newTransfer("read", size)
	r.Chunks, err = u.ReadChunks(ctx, depot, nil, bar.by)
	bar.Clear()
	if err != nil || r.Chunks.Absent == 0 {
		return err
	}
	absent := fmt.Sprintf("%d of %d chunks of files are absent", r.Chunks.Absent, chunks)
	if u.Manifest.WithoutFiles() {
		r.Findings = append(r.Findings, absent+", because the backup was created with --without-files")
	} else {
		r.Damage = append(append(r.Damage, r.Chunks.Damage...), absent+"; delete the damaged ones, and weir backup create copies them again")
	}
	return nil
}

// look checks the restored state.
func (r *backupReport) look(ctx context.Context, u *offline.Unpacked) error {
	different, err := u.Compare(ctx)
	if err != nil {
		return err
	}
	r.Damage, r.identical = append(r.Damage, different...), len(different) == 0
	bar := terminal.NewBar(os.Stderr)
	trail, err := u.Trail(ctx, audit.Check{Progress: func(sequence uint64) {
		bar.Show(int64(sequence), int64(u.Manifest.Sequence), fmt.Sprintf("%d entries of the trail", sequence))
	}})
	bar.Clear()
	if err != nil {
		return err
	}
	held, err := runChecks(ctx, u.Runner(), "")
	if err != nil {
		return err
	}
	r.add(&trail, &held)
	return nil
}

// add sorts the results of the checks into damage and findings.
func (r *backupReport) add(trail *chain.Report, checks *checkReport) {
	if trail.Verdict == chain.Broken {
		r.Damage = append(r.Damage, fmt.Sprintf("entry %d of the audit trail: %s", trail.BrokenAt, trail.Reason))
	}
	for _, x := range checks.Checks {
		violations, warnings := problems(x)
		if compliance.IsIntegrityCheck(x.Check) {
			r.Damage, violations = append(r.Damage, violations...), nil
		}
		r.Findings = append(append(r.Findings, violations...), warnings...)
	}
	r.Trail, r.Compliance, r.Valid = trail, checks, len(r.Damage) == 0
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
		{"KEYRING", r.Keyring + " (fingerprint; keep the keyring elsewhere)"},
	}
	if r.Trail != nil {
		rows = append(rows, []string{"STATE", "restored; identical to the state in the manifest"},
			[]string{"TRAIL", fmt.Sprintf("%s: %d entries, %d of them covered by a signed checkpoint", r.Trail.Verdict, r.Trail.Checked, r.Trail.Signed)})
		if !r.identical {
			rows[len(rows)-2][1] = "restored; NOT identical to the state in the manifest"
		}
	}
	if r.Chunks != nil {
		rows = append(rows, []string{"CHUNKS", fmt.Sprintf("%d intact, %d absent", r.Chunks.Intact, r.Chunks.Absent)})
	}
	b.WriteString(output.Columns(rows))
	if r.Compliance != nil {
		b.WriteString("\n" + r.Compliance.table())
	}
	b.WriteString(labeled("damage: ", r.Damage) + labeled("finding: ", r.Findings))
	verdict := "the backup can be restored"
	switch {
	case !r.Valid:
		verdict = "the backup is DAMAGED"
	case r.unopened != nil:
		verdict = "the backup is intact, but this keyring does NOT open its sealed content"
	case r.Chunks != nil && r.Chunks.Absent > 0:
		verdict += ", but WITHOUT the bytes of files"
	case len(r.Findings) > 0:
		verdict += "; the findings are about the content of the store and do not affect a restore"
	}
	return b.String() + "\n" + verdict + "\n"
}
