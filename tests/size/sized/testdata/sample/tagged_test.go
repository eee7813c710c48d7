//go:build e2e

package sample

import "testing"

func TestTagged(t *testing.T) { t.Log(rows) }
