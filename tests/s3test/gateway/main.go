// Command gateway is versitygw with only its backend for folders. It serves the folders in OBJECTS as buckets, prints the address that it
// listens on, and ends when its standard input is closed.
//
//	gateway ACCESS_KEY SECRET_KEY OBJECTS METADATA
package main

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"syscall"

	"github.com/versity/versitygw/auth"
	"github.com/versity/versitygw/backend/meta"
	"github.com/versity/versitygw/backend/posix"
	"github.com/versity/versitygw/s3api"
	"github.com/versity/versitygw/s3api/middlewares"
)

func main() {
	if len(os.Args) != 5 {
		log.Fatal("usage: gateway ACCESS_KEY SECRET_KEY OBJECTS METADATA")
	}
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin) // an error also means that the test has ended
		os.Exit(0)
	}()
	log.Fatal(serve(middlewares.RootUserConfig{Access: os.Args[1], Secret: os.Args[2]}, os.Args[3], os.Args[4]))
}

func serve(root middlewares.RootUserConfig, objects, metadata string) error {
	sidecar, err := meta.NewSideCar(metadata) // not every file system has extended attributes
	if err != nil {
		return err
	}
	folders, err := posix.New(objects, sidecar, posix.PosixOpts{SideCarDir: metadata})
	if err != nil {
		return err
	}
	accounts := auth.NewIAMServiceSingle(auth.Account{Access: root.Access, Secret: root.Secret, Role: auth.RoleAdmin})
	var address string
	server, err := s3api.New(folders, root, "us-east-1", accounts, nil, nil, nil, nil,
		s3api.WithQuiet(), s3api.WithKeepAlive(), s3api.WithConcurrencyLimiter(1000, 1000), s3api.WithOnListen(func() { fmt.Println("listening on", address) }))
	if err != nil {
		return err
	}
	for { // the server does not report a port that the system chose, and another process may take a free one first
		free, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			return err
		}
		address = free.Addr().String()
		if err := cmp.Or(free.Close(), server.ServeMultiPort([]string{address})); !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
}
