package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/weir-store/weir/internal/process"
	"github.com/weir-store/weir/tests/bench/fatal"
)

// stopNode makes a script stop its development node when it ends, also after a failed command.
const stopNode = "trap 'kill $(jobs -p); wait' EXIT\n"

func python(ctx context.Context) {
	interpreter := flag.String("python", "/usr/bin/python3", "a python3 with Django, Flask, FastAPI and httpx")
	guide := flag.String("guide", "docs/tasks/clients/applications.md", "the page whose first example is timed")
	parseFlags()
	example := firstCommands("docs/start/node.md") + firstCommands(*guide)
	c, folder := startCluster(), newFolder()
	output(c.Command(ctx, "sdk", "python", "--dir", folder))
	script := exec.Command(*interpreter, "-c", embedded("figures.py"))
	script.Env = []string{"PYTHONPATH=" + folder, "WEIR_TOKEN=" + c.newUser().token, "WEIR_SERVER=" + strings.Join(c.Nodes(), ",")}
	fmt.Println(output(script))
	home := newFolder()
	fatal.Check(os.Symlink(program(), filepath.Join(home, "weir")))
	// The port of the manual may belong to another node.
	example = strings.ReplaceAll(example, "127.0.0.1:8420", fatal.Must(process.FreeAddresses(1))[0])
	shell := exec.Command("bash", "-ec", stopNode+example)
	shell.Dir = home
	shell.Env = []string{"HOME=" + home, "WEIR_MIN_FREE_SHARE=0", "PATH=" + home + ":" + filepath.Dir(*interpreter) + ":" + os.Getenv("PATH")}
	report("the first example of the guide", "%.0f ms", timed(func() { output(shell) }))
}

// firstCommands returns the first block of a page that is marked sh.
func firstCommands(page string) string {
	_, block, found := strings.Cut(string(fatal.Must(os.ReadFile(page))), "```sh\n")
	fatal.Require(found, "%s has no block that is marked sh", page)
	block, _, _ = strings.Cut(block, "```")
	return block
}
