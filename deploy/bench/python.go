package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/weir-store/weir/deploy/bench/fatal"
)

func python(ctx context.Context) {
	interpreter := flag.String("python", "/usr/bin/python3", "a python3 with Django, Flask, FastAPI and httpx")
	guide := flag.String("guide", "docs/tasks/clients/applications.md", "the page whose first example is timed")
	parseFlags()
	_, example, _ := strings.Cut(string(fatal.Must(os.ReadFile(*guide))), "```sh\n")
	example, _, _ = strings.Cut(example, "```")
	c, folder := startCluster(), newFolder()
	output(c.Command(ctx, "sdk", "python", "--dir", folder))
	script := exec.Command(*interpreter, "-c", embedded("figures.py"))
	script.Env = []string{"PYTHONPATH=" + folder, "WEIR_TOKEN=" + c.newUser().token, "WEIR_SERVER=" + strings.Join(c.Nodes(), ",")}
	fmt.Println(output(script))
	home := newFolder()
	fatal.Check(os.Symlink(program(), filepath.Join(home, "weir")))
	shell := exec.Command("bash", "-ec", example)
	shell.Dir = home
	shell.Env = []string{"HOME=" + home, "WEIR_MIN_FREE_SHARE=0", "PATH=" + home + ":" + filepath.Dir(*interpreter) + ":" + os.Getenv("PATH")}
	report("the first example of the guide", "%.0f ms", timed(func() { output(shell) }))
}
