package main

import (
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/weir-store/weir/cmd/weir/ballast"
	"github.com/weir-store/weir/worker/plugin/host"
)

// Package ballast cannot import the commands, so it repeats their names.
func TestBallastKnowsTheCommandsThatServe(t *testing.T) {
	t.Parallel()
	if !ballast.MayServe([]string{"weir", host.Command}) {
		t.Error("the host of a plugin gets the ballast")
	}
	var visit func(c *cobra.Command)
	visit = func(c *cobra.Command) {
		isNode := c.Flags().Lookup("huge-pages") != nil && !strings.HasPrefix(c.CommandPath(), "weir config")
		if got := ballast.MayServe(strings.Fields(c.CommandPath())); got != isNode {
			t.Errorf("MayServe(%q) = %t, want %t", c.CommandPath(), got, isNode)
		}
		for _, below := range c.Commands() {
			visit(below)
		}
	}
	visit(newRoot())
}
