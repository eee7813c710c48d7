//go:build e2e

package acceptance_test

import (
	"errors"
	"flag"
	"os"
	"path/filepath"

	"github.com/weir-store/weir/jepsen/nemesis"
)

// withServices starts the servers that the nodes call, and applies the flags of the tests to the options of the cluster.
func withServices(run func(nemesis.Options) error) (err error) {
	if err := flag.Set("test.parallel", "1000"); err != nil { // parallel_test.go has the limits
		return err
	}
	options := nemesis.Options{Failpoints: *crash}
	if *large != "" {
		options.Spare = 1
	}
	if *crash {
		for name, value := range crashSettings {
			if err := os.Setenv(name, value); err != nil {
				return err
			}
		}
	}
	if err := errors.Join(steal(filepath.Join(dir, "stolen")), openSite(), openSink(filepath.Join(dir, "certificates"))); err != nil {
		return err
	}
	defer sink.Close()
	server, err := post.open()
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, server.Close()) }()
	collector, err := traced.open(filepath.Join(dir, "traces"))
	if err != nil {
		return err
	}
	defer collector.Close()
	planted.add("key of the collector", collectorKey)
	planted.add("password of the mail server", mailPassword)
	return run(options)
}
