package bulk

import (
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/names"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/identity"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/state"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/core/userdata"
)

// userFormat identifies the layout of the folder of weir user export.
const userFormat = "weir-user-export/1"

// userManifest is the file manifest.json, and the output of weir user export.
type userManifest struct {
	Format string `json:"format"`
	userdata.Header
	ExportedAt state.Time `json:"exported_at"`
	// Exported has the number of lines by kind, and Withheld the number of records that were omitted.
	Exported map[string]int `json:"exported"`
	Withheld map[string]int `json:"withheld"`
	// LostFiles are the files with a version whose bytes are damaged in the store.
	LostFiles []urn.ID `json:"lost_files,omitempty"`
}

// userExport is one run of weir user export.
type userExport struct {
	runner   op.Runner
	progress *terminal.Bar
	folder   *folder
	manifest userManifest
	// last is the version of a file whose bytes were saved last.
	last savedFile
}

// UserExport returns weir user export.
func UserExport(target *remote.Target) *cobra.Command {
	var to string
	c := &cobra.Command{
		Use: "export [ID]", Short: "Write the personal data of a user to a folder, with their files.",
		Long: "Export writes the data of a user, by default your own, as of one revision: profile, memberships, records, objects with\n" +
			"their versions and files, and audit entries. For another user you need the permission audit.read. The folder has only\n" +
			"the records that you may read, and its manifest.json counts the rest. It never contains credentials or the values of secrets.\n" +
			"It appears only when it is complete, and only you can open it. See weir docs show user-export.",
		Example:           "  weir user export --to my-data\n  weir user export usr_01890a5d0c1e7000a000000000000001 --to request-17",
		Args:              cobra.MaximumNArgs(1),
		ValidArgsFunction: target.CompleteID(names.Principal),
		PreRun:            limitGarbage,
		RunE: func(c *cobra.Command, args []string) error {
			e := &userExport{progress: terminal.NewBar(os.Stderr)}
			user, err := e.connect(c.Context(), target, args)
			if err != nil {
				return err
			}
			if err := e.write(c.Context(), user, to); err != nil {
				return err
			}
			if err := target.Report(c, e.manifest, e.manifest.describe(to)); err != nil {
				return err
			}
			if lost := e.manifest.LostFiles; len(lost) > 0 {
				return fault.New(fault.DataDamaged, "the export is written, but lacks the bytes of %d files, such as %s; lost_files in manifest.json lists them", len(lost), lost[0])
			}
			return nil
		},
	}
	c.Flags().StringVar(&to, "to", "user-export", "the folder to create; it must not exist, or be empty")
	return c
}

// connect sets the runner, and returns the user that the arguments name.
func (e *userExport) connect(ctx context.Context, target *remote.Target, args []string) (urn.ID, error) {
	runner, endpoint, err := target.Connect(false)
	if err != nil {
		return "", err
	}
	e.runner = target.ForLongSeries(runner, endpoint)
	if len(args) == 1 {
		return target.ID(ctx, endpoint, names.Reference{Place: "ID", Text: args[0], Prefixes: []string{names.Principal}})
	}
	me, err := identity.Me.Call(ctx, e.runner, identity.MeInput{})
	if err != nil {
		return "", &failure.CallError{Err: err}
	}
	return me.ID, nil
}

// write writes the export to a new folder.
func (e *userExport) write(ctx context.Context, user urn.ID, path string) (err error) {
	ctx, stop := local.UntilHangup(ctx)
	defer stop()
	defer e.progress.Clear()
	if e.folder, err = newFolder(path); err != nil {
		return err
	}
	defer e.folder.discard()
	e.manifest = userManifest{Format: userFormat, ExportedAt: state.Time(time.Now().UnixMicro()), Exported: map[string]int{}, Withheld: map[string]int{}}
	count := 0
	for item, err := range client.Pages(ctx, e.runner, userdata.Export, userdata.ExportInput{ID: user, Paging: op.Paging{Limit: op.MaxLimit}}) {
		if err != nil {
			return &failure.CallError{Err: err}
		}
		if err := e.add(ctx, item); err != nil {
			return err
		}
		count++
		if count%op.MaxLimit == 0 {
			e.progress.Show(0, 0, fmt.Sprintf("%d records", count))
		}
	}
	return e.folder.finish(ctx, e.manifest)
}

func (e *userExport) add(ctx context.Context, item userdata.ExportedItem) (err error) {
	switch {
	case item.Withheld > 0:
		e.manifest.Withheld[item.Kind] += item.Withheld
		return nil
	case item.Kind == userdata.KindExport:
		return op.Unmarshal(item.Data, &e.manifest.Header)
	case item.Kind == userdata.KindFile:
		if item.Data, err = e.withBytes(ctx, item.Data); err != nil {
			return err
		}
	}
	e.manifest.Exported[item.Kind]++
	return e.folder.addLine(item.Kind, item.Data)
}

// describe returns the counts for people.
func (m *userManifest) describe(path string) string {
	kinds := maps.Clone(m.Exported)
	maps.Copy(kinds, m.Withheld)
	rows := [][]string{{"KIND", "EXPORTED", "WITHHELD"}}
	for _, kind := range slices.Sorted(maps.Keys(kinds)) {
		rows = append(rows, []string{output.Clean(kind), strconv.Itoa(m.Exported[kind]), strconv.Itoa(m.Withheld[kind])})
	}
	return fmt.Sprintf("%s\nwrote the data of %s to %s, as of revision %d\n", output.Columns(rows), output.Clean(string(m.UserID)), output.Clean(path), m.Revision)
}
