package verbs

import (
	"cmp"
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/client/files"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/local"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/cmd/weir/terminal"
	"github.com/weir-store/weir/core/flow"
	"github.com/weir-store/weir/core/objects/blob"
	"github.com/weir-store/weir/core/op"
)

// derivedForm returns the form of the command that is derived from an operation.
func derivedForm(o *op.Operation) (form Form) {
	if o.Noun == blob.Ops.Noun {
		form.Words = map[string]string{"id": "object", "path": "key"}
	}
	if o == flow.Promote.Operation {
		form.Words = map[string]string{"all": "all"}
	}
	if o == blob.Put.Operation {
		form.Args = []string{"id"}
		form.Example = "weir file put obj_... scan.pdf --metadata '{\"pages\":2}'\n  tar cz photos | weir file put obj_... - --key 2027/photos.tgz"
	}
	return form
}

// matchETags describes --if-match for files, whose ETag differs from their version once a key was reused.
func (v *verb) matchETags() {
	if flag := v.command.Flags().Lookup("if-match"); flag != nil {
		flag.Usage = "change only if the file has this etag; 0 if no file may have the key yet"
	}
}

// showLifecycle adds the column lifecycle to a table that can contain deleted files.
func (v *verb) showLifecycle() {
	v.command.PreRun = func(c *cobra.Command, _ []string) {
		if c.Flags().Changed("include") && v.target.Output == output.Table {
			v.layout.Columns = append(slices.Clone(v.layout.Columns), "lifecycle")
		}
	}
}

// uploadPath makes file.put read its bytes from the argument PATH.
func (v *verb) uploadPath() {
	c, f := v.command, v.command.Flags()
	c.Use += " PATH"
	c.Long += "\n  PATH    the file to upload; - reads the standard input, and requires --key"
	c.Long = strings.Replace(c.Long, v.op.Doc, "The upload continues on any node after a failure, and --timeout does not limit it. The file is visible only when it is complete.", 1)
	f.Lookup("key").Usage = "the name of the file in the store; it may contain slashes (default: the last element of PATH)"
	f.Lookup("digest").Hidden = true // the client computes it
	c.Args = func(c *cobra.Command, args []string) error {
		if len(args) == 2 {
			return nil
		}
		return &failure.UsageError{Key: "file put", Problem: fmt.Sprintf("takes OBJECT PATH, %d given", len(args)), Fix: "see " + c.CommandPath() + " --help"}
	}
	c.ValidArgsFunction = func(c *cobra.Command, args []string, text string) ([]cobra.Completion, cobra.ShellCompDirective) {
		if len(args) == 1 {
			return nil, cobra.ShellCompDirectiveDefault
		}
		return v.completeArgs(c, args, text)
	}
	c.RunE = func(c *cobra.Command, args []string) error {
		name := args[1]
		if info, err := os.Stat(name); err == nil && info.IsDir() && name != "-" {
			return &failure.UsageError{Key: output.Clean(name), Problem: "is a folder", Fix: "upload each of its files, or an archive of it"}
		}
		if name == "-" && !f.Changed("key") {
			return &failure.UsageError{Key: "--key", Problem: "must be set for the standard input", Fix: "name the file, such as --key notes.txt"}
		}
		if name == "-" && f.Lookup("metadata").Value.String() == "-" {
			return &failure.UsageError{Key: "--metadata", Problem: "cannot share the standard input with the bytes", Fix: "use @FILE"}
		}
		if !f.Changed("key") && f.Set("key", filepath.Base(name)) != nil {
			return &failure.UsageError{Key: "PATH", Problem: "has a name that is not UTF-8", Fix: "name the file with --key"}
		}
		v.perform = func(c *cobra.Command, runner op.Runner, call *op.Call) error { return v.upload(c, runner, call, name) }
		return v.run(c, args[:1])
	}
}

func (v *verb) upload(c *cobra.Command, runner op.Runner, call *op.Call, name string) error {
	in, err := decode(call)
	if err != nil {
		return err
	}
	source, err := local.OpenSteady(name, c.InOrStdin())
	if err != nil {
		return &failure.UsageError{Key: output.Clean(name), Problem: "can't be read: " + output.Clean(err.Error()), Fix: "name a file, or - for the standard input"}
	}
	defer source.Close() //nolint:errcheck // it was only read
	bar, options := terminal.NewBar(c.ErrOrStderr()), &withOptions{runner: runner, call: *call}
	if source.Size() > files.RequestSize { // a repeated key continues the upload, which must not mix two contents
		options.call.IdempotencyKey = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, call.IdempotencyKey, source.ModTime().UnixNano())))
	}
	file, err := files.Upload(c.Context(), options, in.(blob.PutInput), files.Source{
		Bytes: source, Size: source.Size(), IfMatch: call.IfMatch, Progress: func(sent int64) { bar.ShowBytes(sent, source.Size()) },
	})
	bar.Clear()
	if err != nil {
		return err
	}

	WarnOf(c, file.Findings)
	warnOfQuotas(c, options.exceeded)

	return v.layout.Show(c.OutOrStdout(), v.target.Output, file.AppendJSON(nil))
}

// appendInput makes upload.append send the standard input.
func (v *verb) appendInput() {
	v.command.Long += "\n\nThe bytes are read from the standard input. weir file put runs a whole upload."
	v.command.Example += " < part"
	v.perform = func(c *cobra.Command, runner op.Runner, call *op.Call) error {
		source, err := local.OpenSteady("-", c.InOrStdin())
		if err != nil {
			return err
		}
		defer source.Close() //nolint:errcheck // it was only read
		call.Body, call.BodySize = io.NewSectionReader(source, 0, source.Size()), source.Size()
		reply, err := runner.Run(c.Context(), call)
		if err != nil {
			return err
		}
		return Show(c.OutOrStdout(), v.target.Output, reply, output.Layout{})
	}
}

// downloadTo makes file.get write the bytes to the place of the flag --to.
func (v *verb) downloadTo() {
	c := v.command
	c.Long = strings.Replace(c.Long, v.op.Doc, "The file gets its name only when it is complete and matches its digest. The download continues on any node after a\n"+
		"failure, and --timeout does not limit it. In a folder, the name is the last segment of the key, and no file is replaced.", 1)
	c.Example += " --to -"
	c.Flags().Lookup("inline").Hidden = true // for browsers
	to := c.Flags().String("to", ".", "the file to write or replace, a folder, or - for the standard output")
	v.perform = func(c *cobra.Command, runner op.Runner, call *op.Call) error {
		in, err := decode(call)
		if err != nil {
			return err
		}
		get := in.(blob.GetInput)
		return local.Save(c.Context(), c.OutOrStdout(), cmp.Or(*to, "."), path.Base(get.Key), func(ctx context.Context, w io.Writer) error {
			d, err := files.Open(ctx, &withOptions{runner: runner, call: *call}, get)
			if err != nil {
				return err
			}
			defer d.Close() //nolint:errcheck // it only ends the stream

			if d.Outdated {
				printWarning(c, "the partner has a newer version of the file, which was rejected or has not arrived")
			}

			if terminal.Is(w) {
				_, err = io.Copy(w, d)
				return err
			}
			bar := terminal.NewBar(c.ErrOrStderr())
			defer bar.Clear()
			_, err = io.Copy(local.Counting(w, func(n int64) { bar.ShowBytes(n, d.Size) }), d)
			return err
		})
	}
}

// decode validates the input of a call, so that a wrong key fails before a file is opened.
func decode(call *op.Call) (any, error) {
	v, f := call.ParseInput()
	if f != nil {
		return nil, f
	}
	in, f := op.Decode(call.Operation, v)
	if f != nil {
		return nil, f
	}
	return in, nil
}

// withOptions gives each call of a transfer the options of the command line.
type withOptions struct {
	runner   op.Runner
	call     op.Call
	exceeded []op.Excess
}

// Run implements op.Runner.
func (o *withOptions) Run(ctx context.Context, call *op.Call) (*op.Reply, error) {
	call.RequestID, call.At, call.Stale = o.call.RequestID, o.call.At, o.call.Stale
	if call.Operation.Kind == op.KindCommand {
		call.IdempotencyKey = o.call.IdempotencyKey
		call.Tags = o.call.Tags // files.Source has only the version
	}
	reply, err := o.runner.Run(ctx, call)
	if err == nil && reply.Exceeded != nil {
		o.exceeded = reply.Exceeded
	}
	return reply, err
}
