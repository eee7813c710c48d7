// Package sdk generates clients in other languages from the OpenAPI document.
package sdk

import (
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/op"
	"github.com/weir-store/weir/internal/buildinfo"
	"github.com/weir-store/weir/transport/openapi"
)

// generator is a generator for one language or format.
type generator struct {
	name, alias, short, long, example string
	// root is the path to print, among those written.
	root string
	// write returns the generated files by path. Its output is deterministic.
	write func(*document) (map[string]string, error)
	// With the flag packageFlag, writePackage replaces write, and packageDir is the default of --dir. The printed path is the folder,
	// or the file if there is only one.
	packageFlag, packageUsage, packageDir string
	writePackage                          func(d *document, dir string) (map[string]string, error)
}

var generators = []generator{
	{
		name: "python", alias: "py", short: "Generate a Python client that uses only the standard library",
		long: "Python writes the package weir into a folder. It has a typed and documented method for each operation, generates\n" +
			"idempotency keys, and retries calls only if that is safe.",
		example: "  weir sdk python --dir client\n  PYTHONPATH=client python3 -c 'import weir; print(weir.Client(\"http://127.0.0.1:8420\").ping())'",
		root:    "weir", write: python,
		packageFlag: "wheel", packageUsage: "write a wheel that pip installs, by default into the current folder", writePackage: wheel, packageDir: ".",
	},
	{
		name: "typescript", alias: "ts", short: "Generate a TypeScript client in one file, without dependencies",
		long: "Typescript writes weir.ts into a folder. It has a typed and documented method for each operation, and runs in\n" +
			"browsers, Node, Deno and Bun without a build step.",
		example: "  weir sdk typescript --dir src\n  # import { Client } from \"./weir.ts\"",
		root:    "weir.ts", write: typescript,
		packageFlag: "package", packageUsage: "add package.json, weir.js and weir.d.ts, so that npm can install the folder", writePackage: typescriptPackage,
	},
	{
		name: "go", alias: "golang", short: "Generate a Go client that uses only the standard library",
		long: "Go writes the module weir into a folder, for programs that must not depend on the modules of Weir. Other programs\n" +
			"import github.com/weir-store/weir/client, which also supports several nodes and tests.",
		example: "  weir sdk go --dir third_party\n  go mod edit -replace weir=./third_party/weir -require weir@v0.0.0",
		root:    "weir", write: golang,
	},
	{
		name: "postman", short: "Generate a Postman collection",
		long: "Postman writes a collection (v2.1) with a working example request for each operation. Set its variables server and\n" +
			"token.",
		example: "  weir sdk postman --dir .",
		root:    collectionFile, write: postman,
	},
}

// Command returns the command weir sdk, which generates clients for the operations of the sets.
func Command(sets []*op.Set) *cobra.Command {
	c := &cobra.Command{
		Use: "sdk", Short: "Generate clients and print the OpenAPI document",
		Long: "The clients are generated from the OpenAPI document of this program, without a store or network access.",
	}
	for _, k := range generators {
		c.AddCommand(k.command(sets))
	}
	c.AddCommand(&cobra.Command{
		Use: "openapi", Short: "Print the OpenAPI document of this version", Example: "  weir sdk openapi > openapi.json",
		RunE: func(c *cobra.Command, _ []string) error {
			raw, err := openapi.Document(sets, buildinfo.Version())
			if err != nil {
				return err
			}
			_, err = c.OutOrStdout().Write(raw)
			return err
		},
	})
	return c
}

func (k *generator) command(sets []*op.Set) *cobra.Command {
	var dir string
	c := &cobra.Command{Use: k.name, Short: k.short, Long: k.long, Example: k.example}
	if k.alias != "" {
		c.Aliases = []string{k.alias}
	}
	c.Flags().StringVar(&dir, "dir", "", "folder to write into")
	var asPackage bool
	if k.packageFlag != "" {
		c.Flags().BoolVar(&asPackage, k.packageFlag, false, k.packageUsage)
	}
	c.RunE = func(c *cobra.Command, _ []string) error {
		if dir == "" && asPackage {
			dir = k.packageDir
		}
		if dir == "" {
			return &failure.UsageError{Key: "--dir", Problem: "is missing", Fix: "name the folder to write into"}
		}
		raw, err := openapi.Document(sets, buildinfo.Version())
		if err != nil {
			return err
		}
		d, err := read(raw)
		if err != nil {
			return err
		}
		root, generate := k.root, k.write
		if asPackage {
			root, generate = "", func(d *document) (map[string]string, error) { return k.writePackage(d, dir) }
		}
		files, err := generate(d)
		if err != nil {
			return err
		}
		for path, text := range files {
			if len(files) == 1 {
				root = path
			}
			if err := write(filepath.Join(dir, path), text); err != nil {
				return &failure.UsageError{Key: "--dir", Problem: err.Error(), Fix: "name a writable folder"}
			}
		}
		_, err = fmt.Fprintln(c.OutOrStdout(), filepath.Join(dir, root))
		return err
	}
	return c
}

func write(path, text string) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		return err
	}
	return os.WriteFile(path, []byte(text), 0o644)
}
