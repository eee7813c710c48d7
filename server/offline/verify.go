package offline

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/core/audit"
	"github.com/weir-store/weir/core/audit/chain"
	"github.com/weir-store/weir/core/compliance"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/internal/bytesize"
	"github.com/weir-store/weir/server/keyring"
	"github.com/weir-store/weir/storage/backup"
)

// Verification checks the files of a backup, restores it into a temporary folder, and checks the state.
type Verification struct {
	Chain *backup.Chain
	// Dir is the temporary folder. Run removes it.
	Dir string
	// Keyrings, if there are any, must open the sealed content.
	Keyrings []*keyring.Unlocked
	// KeysFrom has the same meaning as in a Restoration.
	KeysFrom     string
	WithoutFiles bool
	Progress     Progress
}

// Report is the result of a Verification.
type Report struct {
	Valid      bool          `json:"valid"`
	Damage     []string      `json:"damage"`
	Findings   []string      `json:"findings"`
	Trail      *chain.Report `json:"trail,omitempty"`
	Compliance *CheckReport  `json:"compliance,omitempty"`
	Chunks     *ChunkReport  `json:"chunks,omitempty"`
	// Opens reports whether the keyrings open the sealed content. Otherwise Unopened is the cause.
	Opens    *bool `json:"keyring_opens,omitempty"`
	Unopened error `json:"-"`
	// Opened counts the sampled versions that they opened.
	Opened int `json:"opened_versions,omitempty"`
	// KeysFrom is the newer backup from which a restore takes the keys. Warnings come from that restore, or concern the
	// keyring in the place. Unchecked names what a restore needs, but was not checked.
	KeysFrom  string   `json:"keys_from,omitempty"`
	Warnings  []string `json:"warnings,omitempty"`
	Unchecked []string `json:"unchecked,omitempty"`
	// Identical reports whether the restored state is the one in the manifest.
	Identical bool `json:"-"`
}

// Run returns damage as a part of the report. The error is about the keyrings, the depot or the temporary folder.
func (v *Verification) Run(ctx context.Context) (report *Report, err error) {
	defer func() { err = errors.Join(err, os.RemoveAll(v.Dir)) }()
	if err := MatchKeyrings(v.Chain.Last(), v.Keyrings); err != nil {
		return nil, err
	}
	report = &Report{Damage: []string{}, Findings: []string{}}
	bytes := int64(0)
	for _, m := range v.Chain.Manifests {
		bytes += m.Size()
	}
	found, err := v.Chain.Check(ctx, func(total int64) { v.transfer("read", bytes)(total) })
	for _, d := range found {
		report.Damage = append(report.Damage, d.Error())
	}
	if err != nil || len(found) > 0 {
		return report, err
	}
	heir, err := datadir.BeginRestore(filepath.Join(v.Dir, "node"), "verify")
	if err != nil {
		return nil, err
	}
	u, err := Unpack(ctx, v.Chain, heir.EngineDir(), readOnly, v.transfer("restored", bytes))
	if damage, ok := errors.AsType[*backup.Damage](err); ok {
		report.Damage = append(report.Damage, damage.Error())
		return report, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, u.Close()) }()
	if err := report.look(ctx, u, v.Progress); err != nil {
		return nil, err
	}
	stateIntact := len(report.Damage) == 0
	if err := report.readChunks(ctx, u, v); err != nil {
		return nil, err
	}
	if err := report.checkIndexes(ctx, v.Chain); err != nil {
		return nil, err
	}
	if err := report.checkStoredKeyring(ctx, v); err != nil {
		return nil, err
	}
	switch {
	case len(v.Keyrings) == 0:
		report.Unchecked = append(report.Unchecked, uncheckedKeys(u.Manifest))
	case stateIntact:
		err = report.restore(ctx, u, heir, v)
	}
	report.Valid = len(report.Damage) == 0
	return report, err
}

// checkIndexes warns of the damaged indexes of a chain, which only expiry needs.
func (r *Report) checkIndexes(ctx context.Context, c *backup.Chain) error {
	damaged, err := c.DamagedIndexes(ctx)
	for _, name := range damaged {
		r.Warnings = append(r.Warnings, name+" is damaged; a restore does not need it, but no chunks expire until this backup has expired")
	}
	return err
}

func uncheckedKeys(m *backup.Manifest) string {
	if m.Sealed() {
		return "whether a keyring opens the objects, files and secrets, and whether the place has the newer keys that it may need"
	}
	return "whether a keyring opens the secrets, the bytes of files and the encrypted identifiers"
}

// restore takes the steps of a restore that depend on the keyring, and opens some content.
func (r *Report) restore(ctx context.Context, u *Unpacked, heir *datadir.Restore, v *Verification) error {
	restoration := &Restoration{Chain: v.Chain, Data: v.Dir, Keyrings: v.Keyrings, KeysFrom: v.KeysFrom, Now: time.Now}
	ring, out := *v.Keyrings[0], &Restored{ClusterID: u.Manifest.ClusterID}
	_, err := restoration.takeOver(ctx, u, heir, &ring, out)
	if errors.Is(err, ErrEpochKeys) {
		r.Opens, r.Unopened = new(false), err
		return nil
	}
	if err != nil {
		return err
	}
	r.Opens, r.KeysFrom, r.Warnings = new(true), out.KeysFrom, append(r.Warnings, out.Warnings...)
	return r.sample(ctx, u, ring.Keyring)
}

// transfer returns a function that adds bytes to the progress of a step.
func (v *Verification) transfer(verb string, whole int64) func(more int64) {
	done := int64(0)
	return func(more int64) {
		done += more
		v.Progress.show(done, whole, verb+" "+bytesize.Format(done)+" of "+bytesize.Format(whole))
	}
}

// readChunks checks the chunks of files. Those that were left out on purpose are a finding, not damage.
func (r *Report) readChunks(ctx context.Context, u *Unpacked, v *Verification) error {
	chunks, size, err := u.Files(ctx)
	if err != nil || chunks == 0 {
		return err
	}
	if v.WithoutFiles {
		r.Findings = append(r.Findings, fmt.Sprintf("%d chunks of files were not checked", chunks))
		return nil
	}
	r.Chunks, err = u.ReadChunks(ctx, v.Chain.Depot, nil, v.transfer("read", size))
	if err != nil || r.Chunks.Absent == 0 {
		return err
	}
	absent := fmt.Sprintf("%d of %d chunks of files are absent", r.Chunks.Absent, chunks)
	if u.Manifest.WithoutFiles() {
		r.Findings = append(r.Findings, absent+", because the backup was created with --without-files")
	} else {
		r.Damage = append(r.Damage, r.Chunks.Damage...)
		r.Damage = append(r.Damage, absent+"; they belong to "+ListIDs(r.Chunks.LostFiles)+"; the next full backup copies them again if a node has them")
	}
	return nil
}

// look checks the restored state.
func (r *Report) look(ctx context.Context, u *Unpacked, progress Progress) error {
	different, err := u.Compare(ctx)
	if err != nil {
		return err
	}
	r.Damage, r.Identical = append(r.Damage, different...), len(different) == 0
	trail, err := u.Trail(ctx, audit.Check{Progress: func(sequence uint64) {
		progress.show(int64(sequence), int64(u.Manifest.Sequence), fmt.Sprintf("%d entries of the trail", sequence))
	}})
	if state.IsDamage(err) {
		trail.Settle(&chain.Break{Reason: err.Error()}) // the checks name the row
	} else if err != nil {
		return err
	}
	held, err := u.Checks(ctx, progress)
	if err != nil {
		return err
	}
	r.add(&trail, &held)
	return nil
}

// add sorts the results of the checks into damage and findings.
func (r *Report) add(trail *chain.Report, checks *CheckReport) {
	switch {
	case trail.Verdict != chain.Broken:
	case trail.BrokenAt == 0:
		r.Damage = append(r.Damage, "the audit trail cannot be verified: "+trail.Reason)
	default:
		r.Damage = append(r.Damage, fmt.Sprintf("entry %d of the audit trail: %s", trail.BrokenAt, trail.Reason))
	}
	for _, x := range checks.Checks {
		violations, warnings := Problems(x)
		if compliance.IsIntegrityCheck(x.Check) {
			r.Damage, violations = append(r.Damage, violations...), nil
		}
		r.Findings = append(append(r.Findings, violations...), warnings...)
	}
	r.Trail, r.Compliance = trail, checks
}
