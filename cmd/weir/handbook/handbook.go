// Package handbook shows the embedded documentation and writes manual pages.
package handbook

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/cobra/doc"

	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/cmd/weir/output"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/docs"
	"github.com/weir-store/weir/transport/manual"
)

// Command returns the command weir docs.
func Command(format *output.Format) *cobra.Command {
	c := &cobra.Command{
		Use: "docs", Short: "Read the documentation of this version",
		Long: "The program contains the documentation of its version, and every node serves it at /docs.\n" +
			"WEIR_DOCS names a folder with Markdown pages to read instead.",
	}
	c.PersistentFlags().VarP(format, "output", "o", output.Usage)
	c.AddCommand(
		&cobra.Command{
			Use: "list", Short: "List the pages",
			RunE: withManual(func(c *cobra.Command, _ []string, m *manual.Manual) error {
				return output.Print(c.OutOrStdout(), *format, m.Pages())
			}),
		},
		&cobra.Command{
			Use: "show PAGE", Short: "Print a page as Markdown", ValidArgsFunction: names,
			Example: "  weir docs show concepts\n  weir docs show operations/object",
			RunE: withManual(func(c *cobra.Command, args []string, m *manual.Manual) error {
				p, ok := m.Find(args[0])
				if !ok {
					return fault.New(fault.NotFound, "page %.40s does not exist; see weir docs list", args[0])
				}
				_, err := c.OutOrStdout().Write(p.Markdown())
				return err
			}),
		},
		&cobra.Command{
			Use: "search WORD...", Short: "Find the sections that contain all words", Example: "  weir docs search revoke key",
			RunE: withManual(func(c *cobra.Command, args []string, m *manual.Manual) error {
				return output.Print(c.OutOrStdout(), *format, m.Search(strings.Join(args, " ")))
			}),
		},
		newServe(),
	)
	return c
}

func withManual(run func(*cobra.Command, []string, *manual.Manual) error) func(*cobra.Command, []string) error {
	return func(c *cobra.Command, args []string) error {
		m, err := open()
		if err != nil {
			return err
		}
		return run(c, args, m)
	}
}

// names completes the names of pages, with or without their folders.
func names(_ *cobra.Command, _ []string, typed string) ([]string, cobra.ShellCompDirective) {
	m, err := open()
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	var list []string
	for _, p := range m.Pages() {
		if strings.HasPrefix(p.Name, typed) {
			list = append(list, p.Name)
		} else if short := p.ShortName(); strings.HasPrefix(short, typed) {
			list = append(list, short)
		}
	}
	return list, cobra.ShellCompDirectiveNoFileComp
}

func open() (*manual.Manual, error) {
	if folder := os.Getenv("WEIR_DOCS"); folder != "" {
		m, err := manual.Open(os.DirFS(folder))
		if len(m.Pages()) == 0 {
			return nil, &failure.UsageError{Key: "WEIR_DOCS", Problem: "has no pages", Fix: "name a folder that contains Markdown files"}
		}
		return m, err
	}
	return manual.Open(docs.Files)
}

func newServe() *cobra.Command {
	listen := "127.0.0.1:0"
	c := &cobra.Command{Use: "serve", Short: "Serve the documentation over HTTP until interrupted"}
	c.Flags().StringVar(&listen, "listen", listen, "address to listen on; port 0 selects a free port")
	c.RunE = withManual(func(c *cobra.Command, _ []string, m *manual.Manual) error {
		l, err := net.Listen("tcp", listen)
		if err != nil {
			return &failure.UsageError{Key: "--listen", Problem: err.Error(), Fix: "use a free address, such as 127.0.0.1:8430"}
		}
		server := &http.Server{Handler: handler(m), ReadHeaderTimeout: 5 * time.Second}
		stop := context.AfterFunc(c.Context(), func() { _ = server.Close() }) // readers have received their pages
		defer stop()
		if _, err := fmt.Fprintf(c.OutOrStdout(), "http://%s%s\n", l.Addr(), manual.Path); err != nil {
			return err
		}
		if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
			return err
		}
		return nil
	})
	return c
}

// handler serves the pages like a node.
func handler(m *manual.Manual) http.Handler {
	mux := http.NewServeMux()
	page := func(pattern string, find func(r *http.Request) ([]byte, error)) {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			html, err := find(r)
			if err != nil {
				http.Error(w, err.Error(), http.StatusNotFound)
				return
			}
			w.Header().Set("Content-Type", "text/html; charset=utf-8")
			w.Header().Set("Content-Security-Policy", manual.Policy)
			_, _ = w.Write(html) // the reader may have disconnected
		})
	}
	page("GET "+manual.Path, func(r *http.Request) ([]byte, error) { return m.Index(r.URL.Query().Get("q")) })
	page("GET "+manual.Path+"/{page...}", func(r *http.Request) ([]byte, error) {
		p, ok := m.Find(r.PathValue("page"))
		if !ok {
			return nil, errors.New("page not found")
		}
		return p.HTML()
	})
	mux.Handle("GET /{$}", http.RedirectHandler(manual.Path, http.StatusFound))
	return mux
}

// Man returns the command that writes manual pages.
func Man() *cobra.Command {
	return &cobra.Command{
		Use: "man DIR", Short: "Write a manual page for each command into a folder",
		Example: "  weir help man /usr/local/share/man/man1",
		RunE: func(c *cobra.Command, args []string) error {
			if err := os.MkdirAll(args[0], 0o755); err != nil {
				return &failure.UsageError{Key: "DIR", Problem: err.Error(), Fix: "name a writable folder"}
			}
			root := c.Root()
			root.DisableAutoGenTag = true
			return doc.GenManTree(root, &doc.GenManHeader{Section: "1", Source: "Weir", Manual: "Weir"}, args[0])
		},
	}
}
