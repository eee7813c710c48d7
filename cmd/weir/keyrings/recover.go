package keyrings

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/dataowner"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/internal/atomicfile"
	"github.com/weir-store/weir/internal/textfile"
	"github.com/weir-store/weir/server/keyring"
)

// recovered describes the file that Recover has written.
type recovered struct {
	File        string   `json:"file"`
	ClusterID   string   `json:"cluster_id"`
	Fingerprint string   `json:"fingerprint"`
	Wrappers    []string `json:"wrappers"`
}

// Recover returns the command weir keyring recover.
func Recover(format *output.Format) *cobra.Command {
	var identity, data, out string
	var source Copies
	c := &cobra.Command{
		Use: "recover", Short: "Open a keyring with the recovery identity after its wrappers are lost",
		Long: "Recover opens a keyring with the age identity that belongs to --keyring-recovery, and replaces the file by one\n" +
			"under the new wrappers. It calls no store. Stop the node first, and start it with the same --keyring-wrap.\n\n" +
			"Without --keyring-wrap the new file is not encrypted, until a node with wrappers starts with it.",
		Example: "  weir keyring recover --identity recovery.key --data /var/lib/weir --keyring-wrap file:/etc/weir/wrap.key\n" +
			"  weir keyring recover --identity recovery.key --keyring /safe/keyring --out keyring.plain",
	}
	f := c.Flags()
	f.StringVar(&identity, "identity", "", "file with the age identity, as age-keygen writes it")
	f.StringVar(&data, "data", "", "data directory of a stopped node (WEIR_DATA)")
	source.Register(c, "copy of a keyring, instead of --data", "the new wrappers")
	f.StringVar(&out, "out", "", "new file to write, instead of replacing the keyring")
	c.RunE = func(c *cobra.Command, _ []string) error {
		flag, path, err := locate(data, source.Paths)
		if err != nil {
			return err
		}
		wrappers, err := source.Wrappers()
		if err != nil {
			return err
		}
		file, err := Read(flag, path)
		if err != nil {
			return err
		}
		unlocked, err := source.recover(c.Context(), file, identity)
		if err != nil {
			return err
		}
		if err := write(unlocked, path, out); err != nil {
			return err
		}
		r := recovered{File: cmp.Or(out, path), ClusterID: file.ClusterID, Fingerprint: unlocked.Keyring.Fingerprint()}
		r.Wrappers = slicesx.Map(wrappers, keyring.Wrapper.Name)
		return r.show(c, *format)
	}
	return c
}

// locate returns the path of the keyring, and the flag that names it.
func locate(data string, copies []string) (flag, path string, err error) {
	switch dir := cmp.Or(data, os.Getenv("WEIR_DATA")); {
	case len(copies) > 1 || len(copies) == 1 && data != "":
		return "", "", &failure.UsageError{Key: "--keyring", Problem: "cannot be repeated or combined with --data", Fix: "name one keyring"}
	case len(copies) == 1:
		return "--keyring", copies[0], nil
	case dir != "":
		return "--data", filepath.Join(dir, "keyring"), nil
	}
	return "", "", &failure.UsageError{Key: "--data", Problem: "is missing", Fix: "name the data directory of the node, or a copy with --keyring"}
}

// recover opens a file with the identity, and gives it the wrappers of the command instead of its own.
func (k *Copies) recover(ctx context.Context, file *keyring.File, identity string) (*keyring.Unlocked, error) {
	wrappers, err := k.Wrappers()
	if err != nil {
		return nil, err
	}
	unlocked, err := open(file, identity)
	if err != nil {
		return nil, err
	}
	return unlocked, Explain(unlocked.Protect(ctx, file.ClusterID, keyring.Protection{Wrappers: wrappers, Recipient: file.Recipient}))
}

// open decrypts the file with the identity in another file.
func open(file *keyring.File, identity string) (unlocked *keyring.Unlocked, err error) {
	wrong := func(problem string) error {
		return &failure.UsageError{Key: "--identity", Problem: problem, Fix: "name the file with the private key of --keyring-recovery"}
	}
	if identity == "" {
		return nil, wrong("is missing")
	}
	content, err := os.ReadFile(identity)
	if err != nil {
		return nil, wrong(fmt.Sprintf("can't be read: %v", errors.Unwrap(err))) // the value may be the key itself
	}
	text, err := textfile.Decode(content)
	if err != nil {
		return nil, wrong(err.Error())
	}
	if unlocked, err = file.Recover(text); keyring.IsRefused(err) {
		return nil, wrong(err.Error())
	}
	return unlocked, err
}

// write creates the file out, or without it replaces the file at path and keeps its owner.
func write(unlocked *keyring.Unlocked, path, out string) error {
	encoded, err := unlocked.Encode()
	if err != nil {
		return err
	}
	if out != "" {
		if _, err := os.Lstat(out); !errors.Is(err, fs.ErrNotExist) {
			return &failure.UsageError{Key: "--out", Problem: "exists or can't be reached", Fix: "name a new file"}
		}

		create := func() error { return atomicfile.Write(out, encoded, 0o600) }
		if _, inData := dataowner.UserOf(filepath.Dir(out)); inData {
			return dataowner.Share(filepath.Dir(out), os.Stderr, create)
		}
		return create()
	}
	if err := os.Chmod(path, 0o600); err != nil {
		return err
	}
	return atomicfile.Replace(path, encoded)
}

func (r recovered) show(c *cobra.Command, format output.Format) error {
	err := output.Print(c.OutOrStdout(), format, r)
	if err == nil && len(r.Wrappers) == 0 {
		_, err = fmt.Fprintf(c.ErrOrStderr(), "%s is not encrypted now; a node that starts with --keyring-wrap encrypts it\n", r.File)
	}
	return err
}
