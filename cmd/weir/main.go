// Weir runs nodes of a replicated store and contains its command line client.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"
	_ "time/tzdata" // a container from scratch has no time zones

	_ "golang.org/x/crypto/x509roots/fallback" // nor root certificates

	"github.com/weir-store/weir/cmd/weir/ballast"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/worker/plugin/host"
)

func main() { os.Exit(run()) }

func run() int {
	ballast.Release()
	if len(os.Args) == 2 && os.Args[1] == host.Command {
		return host.Main()
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	err := newRoot(os.Args[1:]...).ExecuteContext(ctx)
	if err != nil {
		failure.Print(os.Stderr, err)
	}
	return failure.Status(err)
}
