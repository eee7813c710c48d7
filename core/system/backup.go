package system

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/op"
)

// BackupInput selects the part of the state to back up.
type BackupInput struct {
	Since     uint64 `json:"since_revision,omitempty" op:"query,min=1" doc:"include only changes after this revision, for a backup that builds on an earlier one; everything when absent"`
	ListParts bool   `json:"list_parts,omitempty" op:"query" doc:"begin with the list of the parts of files, if the state has any"`
	Chunks    string `json:"chunks,omitempty" op:"query,max=5000" doc:"stream these encrypted chunks of files instead of the state: PART.BITS in hex for each part, separated by hyphens"`
	Keyring   bool   `json:"keyring,omitempty" op:"query" doc:"begin with the encrypted keyring, if the node has a wrapper or a recovery recipient"`
	Holders   bool   `json:"holders,omitempty" op:"query" doc:"with chunks: stream the IDs of the files, objects, plugins and listings that need them instead, one in each line"`
}

// BackupType is the media type of a backup.
const BackupType = "application/octet-stream"

// Backup streams the state as of one revision.
var Backup = op.NewStream(Ops, op.Spec[BackupInput, op.Raw]{
	Name:    "backup",
	Schema:  4,
	Summary: "Stream a backup of the state as of one revision, while the cluster stays available.",
	Doc: "The format is the same as for weir backup create, which also stores and verifies the backup. The stream ends with a digest of its content; without it the backup is incomplete. " +
		"It contains every version of all data, but never the plain keyring. The bytes of files need further calls with chunks, which weir backup create makes. A node creates one backup at a time. " +
		"An API key only for backups needs the permission scope cluster.backup; *.read does not include it.",
	Route:  "GET /v1/cluster/backup",
	Access: op.Holding("backup", op.Administer),
	Faults: []fault.Code{fault.RateLimited, fault.StateCompacted},
	Result: op.Raw{ContentType: BackupType},
})

// OpenBackup starts a backup. The caller must close the stream.
func OpenBackup(ctx context.Context, r op.Runner, in BackupInput) (io.ReadCloser, error) {
	raw, err := op.Marshal(in)
	if err != nil {
		return nil, err
	}
	reply, err := r.Run(ctx, &op.Call{Op: Backup.Name, Operation: Backup.Operation, Input: raw})
	if err != nil {
		return nil, err
	}
	if reply.Stream == nil {
		return nil, errors.New("system: the reply to a backup request has no stream")
	}
	return reply.Stream, nil
}

// RefusesParameter reports whether an error of OpenBackup is about a parameter.
func RefusesParameter(err error, parameter string) bool {
	f, ok := fault.Of(err)
	return ok && slices.ContainsFunc(f.Items, func(i fault.Item) bool { return i.Parameter == parameter })
}
