package main

import (
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cluster/datadir"
	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/keyrings"
	"github.com/weir-store/weir/cmd/weir/places"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/server/offline"
	"github.com/weir-store/weir/storage/blobfs"
)

const restoreHelp = "Restore writes the backup into an empty directory. The node that starts there forms a new cluster of one in a\n" +
	"new incarnation. Revisions and the audit trail continue from the backup; the trail gets a new name and key, and\n" +
	"its first entry refers to the last signed checkpoint. Further nodes join with empty directories. Stop all nodes\n" +
	"of the old cluster, and use a new cluster key.\n\n" +
	"Such a restore replaces the old cluster: partners of connectors follow it, and webhooks get its events. For staging\n" +
	"or a test beside the running cluster, use --as-copy. The copy has a new cluster ID and new keys for its trail and\n" +
	"for partners. Its connectors end without notice to the partners. Webhooks, e-mail, witnesses, rotations of secrets\n" +
	"and identity providers are off until you configure them again; weir cluster inherited lists them. Pending messages\n" +
	"and jobs are skipped.\n\n" +
	"If a restored cluster and its original have both written to PLACE, the backups have forked. The restore then\n" +
	"names the candidates, and you select one with --id.\n\n" +
	"Everything after the backup is lost: data, API keys and revocations. A restore ends all sessions, but API keys\n" +
	"and passwords that were valid at the time of the backup are valid again. If any was revoked since, or if you are\n" +
	"unsure, use --revoke-all: only a new administrator key in DATA/root.key is valid then. Users reset their\n" +
	"passwords by e-mail, and services need new keys.\n\n" +
	"Without --keyring, the restore uses the encrypted keyring in PLACE, which --identity or --keyring-wrap opens. An\n" +
	"older backup of a sealed store gets its keys and the list of erasures from the newest backup in PLACE: the current\n" +
	"keyring opens it, purged objects stay purged, and the erasures run again.\n\n" +
	"The restored cluster sends no e-mails and calls no external services until weir cluster resume, because the old\n" +
	"cluster may have sent the same before.\n\n" +
	"The bytes of files go to the data directory, or with --files to an empty prefix of a bucket, wherever the old\n" +
	"cluster had them. Start all nodes with the same --files. If chunks are missing or damaged, all other data is\n" +
	"restored and the exit status is 1.\n\n" +
	"Run weir backup verify first. After an interrupted restore the directory contains a folder named restoring and\n" +
	"no node starts there: empty the directory and the prefix, and restore again.\n\n"

const keysFromUsage = "id of the backup that provides the keys and erasures (default: the newest); the restored backup itself returns what was purged since, " +
	"but needs the keyring of its time"

func newBackupRestore(target *remote.Target) *cobra.Command {
	var files string
	var choice backupChoice
	var copies keyrings.Copies
	var without bool
	var place places.Flags
	r := offline.Restoration{Now: time.Now}
	c := &cobra.Command{
		Use: "restore PLACE", Short: "Create the data directory of a first node from a backup", Args: exactArguments("PLACE"),
		Long: restoreHelp + places.Help,
		Example: "  weir backup restore /backups/weir --data /var/lib/weir --node-id n1 --keyring /safe/keyring\n" +
			"  weir backup restore /backups/weir --data /var/lib/weir --node-id n1 --identity recovery.key\n" +
			"  weir backup restore /backups/weir --data /var/lib/weir --node-id n1 --at 2026-03-01T12:00:00Z\n" +
			"  weir serve --node-id n1 --data /var/lib/weir --bootstrap-expect 1 ...\n" +
			"  weir backup restore /backups/weir --data /var/lib/staging --node-id s1 --keyring /safe/keyring --as-copy",
	}
	registerOutput(c, target)
	f := c.Flags()
	f.StringVar(&r.Data, "data", "", "empty directory to restore into, the data directory of the node")
	f.StringVar(&r.NodeID, "node-id", "", "name of the node")
	choice.register(c, "restore")
	copies.Register(c, "copy of the cluster's keyring (DATA/keyring of any node); repeat it for a backup from during a rotation",
		"wrappers that open the copy, or encrypt a plain or new keyring")
	f.BoolVar(&without, "new-keyring", false, "create a new keyring because the old one is lost; secrets and the bytes of files are lost then, and sealed identifiers and invitations no longer match")
	copies.RegisterIdentity(c)
	f.BoolVar(&r.LoseContent, "yes", false, "confirm that --new-keyring or --without-epoch-keys loses all content of a sealed store")
	f.StringVar(&r.KeysFrom, "keys-from", "", keysFromUsage)
	f.BoolVar(&r.WithoutEpochKeys, "without-epoch-keys", false, "accept a keyring that lacks the epoch keys of the backup; secrets, the bytes of files and other sealed content are lost then")
	f.BoolVar(&r.RevokeAll, "revoke-all", false, "revoke all API keys and passwords in the backup, and write a new administrator key to DATA/root.key")
	f.BoolVar(&r.AsCopy, "as-copy", false, "create another cluster that can run beside the original, and calls none of its partners, webhooks and other services")
	f.StringVar(&files, "files", blobfs.Local, "backend for the bytes of files: local, or s3://BUCKET/PREFIX with an empty prefix")
	f.BoolVar(&r.WithoutFiles, "without-files", false, "do not copy the bytes of files; reading them fails then")
	place.Register(c)
	c.RunE = func(c *cobra.Command, args []string) error {
		if err := restoreUsage(r.Data, r.NodeID, len(copies.Paths) > 0 || copies.Identity != "", without); err != nil {
			return err
		}
		depot, err := place.Open(args[0])
		if err != nil {
			return err
		}
		if r.Bucket, err = place.OpenFiles(files); err != nil {
			return err
		}
		if r.Wrappers, err = copies.Wrappers(); err != nil {
			return err
		}
		if r.Chain, err = choice.find(c.Context(), depot); err != nil {
			return err
		}
		if !without {
			if r.Keyrings, err = copies.OpenFor(c.Context(), r.Chain); err != nil {
				return err
			}
		}
		return choice.explain(c.Context(), depot, runRestore(c, target, &r))
	}
	return c
}

// runRestore restores a backup and prints the result.
func runRestore(c *cobra.Command, target *remote.Target, r *offline.Restoration) error {
	size, last := int64(0), r.Chain.Last()
	for _, m := range r.Chain.Manifests {
		size += m.Size()
	}
	if last.Chunks != nil && !r.WithoutFiles {
		size = 0 // only the state has the sizes of files
	}
	bar := newTransfer("restored", size)
	r.Progress = bar.by

	var restored *offline.Restored
	err := dataowner.Create(r.Data, c.ErrOrStderr(), func() (err error) {
		restored, err = r.Run(c.Context())
		return err
	})
	bar.Clear()
	switch {
	case errors.Is(err, datadir.ErrOccupied):
		return &failure.UsageError{Key: "--data", Problem: err.Error(), Fix: "name another directory"}
	case errors.Is(err, offline.ErrPrefixInUse):
		return &failure.UsageError{Key: "--files", Problem: err.Error(), Fix: "name a new prefix"}
	case errors.Is(err, offline.ErrContentLost):
		return &failure.UsageError{Problem: err.Error(), Fix: "restore with the keyring, or with --identity if the place has it; to give up the content, add --yes"}
	case err != nil:
		return keyrings.Explain(err)
	}
	warnings := labeled("warning: ", restored.Warnings)
	if target.Output.ForPeople() {
		restored.Warnings = nil
	}
	if err = target.Print(c, restored); err == nil && target.Output.ForPeople() {
		_, err = fmt.Fprint(c.ErrOrStderr(), warnings, afterRestore(r))
	}
	if err == nil && restored.AbsentChunks > 0 && !r.WithoutFiles && !last.WithoutFiles() {
		return fault.New(fault.BackupDamaged, "the node can start, but %d chunks are missing or damaged, so these cannot be read: %s",
			restored.AbsentChunks, offline.ListIDs(restored.LostFiles))
	}
	return err
}

// afterRestore returns the next steps of the operator.
func afterRestore(r *offline.Restoration) string {
	files := ""
	if r.Bucket != nil {
		files = " --files " + r.Bucket.String()
	}
	serve := fmt.Sprintf("next: weir serve --node-id %s --data %s%s --bootstrap-expect 1 ..., with a new cluster key\n", r.NodeID, r.Data, files)
	if user, known := dataowner.UserOf(r.Data); known && user.UID == 0 {
		serve = "note: the files belong to root; for another user, run: chown -R USER: " + r.Data + "/\n" + serve
	}
	if r.AsCopy {
		return serve + "then: run weir cluster resume; weir cluster inherited lists what stays off in this copy\n"
	}
	return "note: this cluster replaces the original, and takes over its partners and webhooks when it is resumed;\n" +
		"      if the original keeps running, empty the directory and restore with --as-copy\n" +
		serve + "then: review the restored data (weir audit entries --order=-sequence), and run weir cluster resume\n"
}

func restoreUsage(data, id string, given, without bool) error {
	switch {
	case data == "":
		return &failure.UsageError{Key: "--data", Problem: "is missing", Fix: "name an empty directory"}
	case id == "":
		return &failure.UsageError{Key: "--node-id", Problem: "is missing", Fix: "name the node, such as n1"}
	case given && without:
		return &failure.UsageError{Key: "--new-keyring", Problem: "cannot be combined with --keyring or --identity", Fix: "omit one of them"}
	}
	return nil
}
