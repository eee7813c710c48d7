//go:build !e2e

package acceptance_test

import "github.com/weir-store/weir/jepsen/nemesis"

// withServices starts no servers, because the main job needs none.
func withServices(run func(nemesis.Options) error) error { return run(nemesis.Options{}) }
