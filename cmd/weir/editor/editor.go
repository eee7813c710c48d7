// Package editor edits the content of objects in a text editor.
package editor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/remote"
	"github.com/weir-store/weir/core/canon"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/objects"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/core/urn"
	"github.com/weir-store/weir/internal/textfile"
)

// Command returns the command weir object edit.
func Command(target *remote.Target) *cobra.Command {
	var reason string
	c := &cobra.Command{
		Use: "edit ID", Short: "Edit the content of an object in a text editor", ValidArgsFunction: target.CompleteID(urn.PrefixObject),
		Long: "Edit opens the content as JSON in the editor of VISUAL or EDITOR (default: vi), and sends only what you changed.\n" +
			"If the text is not valid, or there is a newer version by then, nothing is changed and your text is kept in a file.",
		Example: "  weir object edit obj_01890a5d0c1e7000a000000000000003\n  EDITOR='code --wait' weir object edit obj_01890a5d0c1e7000a000000000000003",
	}

	c.Flags().StringVar(&reason, "reason", "", "reason for the change, kept in the history")
	c.RunE = target.RunE(func(c *cobra.Command, args []string, runner op.Runner) error {
		// The time in the editor does not count towards the timeout.
		view := &sameView{runner: runner}
		now, err := objects.Get.Call(c.Context(), view, objects.GetInput{ID: urn.ID(args[0])})
		if err != nil {
			return &failure.CallError{Flags: map[string]string{"id": "ID"}, Err: err}
		}
		if now.Redacted != nil {
			c.PrintErrf("hidden from you, and kept as they are: %s\n", output.Clean(strings.Join(now.Redacted, ", ")))
		}
		file, err := writeContent(&now)
		if err != nil {
			return err
		}
		changed, err := editContent(c, view, file, &now, reason)
		if err != nil {
			c.PrintErrf("your text is kept in %s\n", file)
			return err
		}
		if err := os.Remove(file); err != nil {
			return err
		}
		if changed.Version == now.Version {
			c.PrintErrln("no changes")
		}
		return target.Print(c, changed)
	})
	return c
}

// writeContent writes the content of an object to a new file that only the user can read.
func writeContent(o *objects.Object) (name string, err error) {
	var text bytes.Buffer
	if err := json.Indent(&text, o.Data, "", "  "); err != nil { // keeps the digits of numbers
		return "", err
	}
	text.WriteByte('\n')
	file, err := os.CreateTemp("", "weir-"+string(o.ID)+"-*.json")
	if err != nil {
		return "", err
	}
	_, err = file.Write(text.Bytes())
	return file.Name(), errors.Join(err, file.Close())
}

// editContent opens the file in the editor and sends the changes.
func editContent(
	c *cobra.Command, runner *sameView, file string, now *objects.Object, reason string,
) (objects.Object, error) {
	editor := cmp.Or(os.Getenv("VISUAL"), os.Getenv("EDITOR"), "vi")
	process := exec.CommandContext(c.Context(), "sh", "-c", editor+` "$1"`, "sh", file) // the variables can contain arguments
	process.Stdin, process.Stdout, process.Stderr = c.InOrStdin(), c.OutOrStdout(), c.ErrOrStderr()
	if err := process.Run(); err != nil {
		return *now, &failure.UsageError{Key: editor, Problem: "failed: " + err.Error(), Fix: "set EDITOR to the command of your editor"}
	}

	raw, err := os.ReadFile(file)
	if err != nil {
		return *now, err
	}

	edited, err := parseContent(raw)
	if err != nil {
		fix := fmt.Sprintf("correct it and run weir object update %s --version %d --data @%s", now.ID, now.Version, file)
		if now.Redacted != nil { // an update would be refused
			fix = "run weir object edit again"
		}
		return *now, &failure.UsageError{Key: file, Problem: err.Error(), Fix: fix}
	}

	out, err := sendChanges(c.Context(), runner, now, edited, reason)
	if err != nil {
		return *now, &failure.CallError{Err: err}
	}

	return out, nil
}

// parseContent parses an edited text. The error contains the line of a syntax error.
func parseContent(raw []byte) (canon.Value, error) {
	text, err := textfile.Decode(raw)
	if err != nil {
		return canon.Value{}, err
	}
	v, f := canon.Parse([]byte(text))
	var syntax *json.SyntaxError
	switch {
	case strings.TrimSpace(text) == "":
		return v, errors.New("is empty")
	case f != nil && errors.As(json.Unmarshal([]byte(text), new(any)), &syntax):
		return v, errors.New("line " + strconv.Itoa(1+strings.Count(text[:syntax.Offset], "\n")) + ": " + syntax.Error())
	case f != nil:
		return v, errors.New(f.Detail)
	case v.Kind != canon.Object:
		return v, errors.New("is not a JSON object")
	}
	return v, nil
}

// sendChanges sends the difference to the version that was read. A merge patch cannot set a member to
// null, and needs feature level 7; the complete content is sent otherwise.
func sendChanges(
	ctx context.Context, runner *sameView, now *objects.Object, edited canon.Value, reason string,
) (objects.Object, error) {
	before, f := canon.Parse(now.Data)
	if f != nil {
		return *now, f
	}
	if edited.Equal(before) {
		return *now, nil
	}
	if patch, ok := canon.MergePatch(before, edited); ok {
		in := objects.PatchInput{ID: now.ID, Patch: patch.Append(nil), Reason: reason, Version: runner.version()}
		out, err := objects.Patch.Call(ctx, runner, in)
		if !fault.Is(err, fault.FeatureLevel) {
			return out, err
		}
	}
	if now.Redacted != nil {
		return *now, fault.New(fault.PermissionDenied, "an object with hidden fields can only be patched, and a patch cannot set null; remove the field instead")
	}

	in := objects.UpdateInput{ID: now.ID, Data: edited.Append(nil), Reason: reason, Version: runner.version()}
	return objects.Update.Call(ctx, runner, in)
}
