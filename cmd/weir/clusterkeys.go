package main

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/weir-store/weir/cluster/trust"
	"github.com/weir-store/weir/cmd/weir/failure"
	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/core/slicesx"
	"github.com/weir-store/weir/core/system"
	"github.com/weir-store/weir/internal/atomicfile"
)

// changeKeys performs a step of a key rotation on a key file, if all nodes are ready for it.
func changeKeys(file, step string, nodes []system.Node) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return &failure.UsageError{Key: "--file", Problem: "can't be read: " + err.Error(), Fix: "name the file of the cluster key"}
	}
	keys, prints, err := keysOf(text, nodes)
	if err != nil {
		return &failure.UsageError{Key: "--file", Problem: "has no valid cluster key: " + err.Error(), Fix: "name the file of the cluster key"}
	}
	lines := slicesx.Map(keys.Secrets(), func(secret []byte) string { return string(secret) })
	unlike := func(ok func(n system.Node) bool) string {
		var names []string
		for _, n := range nodes {
			if !ok(n) {
				names = append(names, n.ID)
			}
		}
		return strings.Join(names, ", ")
	}
	last := len(lines) - 1
	var wrong string
	switch step {
	case stepAdd:
		if last > 0 {
			return &failure.UsageError{Key: "--file", Problem: "already has several keys", Fix: "finish the rotation in progress: see weir cluster rotate-keys"}
		}
		if wrong = unlike(func(n system.Node) bool { return n.UsesKey == prints[0] }); wrong != "" {
			return notYet("%s does not use the key in the file", wrong)
		}
		key := make([]byte, 32)
		_, _ = rand.Read(key) // never fails: see crypto/rand
		lines = append(lines, base64.StdEncoding.EncodeToString(key))
		if after, _, err := trust.ReadKeys([]byte(strings.Join(lines, "\n")), true); err != nil || !bytes.Equal(after.Secrets()[0], keys.Secrets()[0]) {
			return &failure.UsageError{Key: "--file", Problem: "contains only a comment, which the nodes use as their key", Fix: "stop all nodes, give each the same file with a new key, and start them"}
		}
	case stepUse:
		if last == 0 {
			return &failure.UsageError{Key: "--file", Problem: "has only one key", Fix: "start with --step add"}
		}
		if wrong = unlike(func(n system.Node) bool { return slices.Contains(n.AcceptsKeys, prints[last]) }); wrong != "" {
			return notYet("%s does not accept the last key in the file", wrong)
		}
		lines = append([]string{lines[last]}, lines[:last]...)
	case stepDrop:
		if wrong = unlike(func(n system.Node) bool { return n.UsesKey == prints[0] }); wrong != "" {
			return notYet("%s does not use the first key in the file", wrong)
		}
		lines = lines[:1]
	}
	if err := atomicfile.Replace(file, []byte(strings.Join(lines, "\n")+"\n")); err != nil {
		return fmt.Errorf("write the cluster key file: %w", err)
	}
	return nil
}

func notYet(format, nodes string) error {
	return fault.New(fault.PreconditionFailed, format+"; copy the file to all nodes and wait until weir cluster rotate-keys shows the change", nodes)
}

// keysOf returns the keys in a file, and the fingerprints under which nodes report them. If no node
// uses the first key, the nodes may use a line that only earlier versions accepted as a key.
func keysOf(text []byte, nodes []system.Node) (keys trust.Keys, prints []string, err error) {
	for _, former := range []bool{false, true} {
		if keys, _, err = trust.ReadKeys(text, former); err != nil {
			continue
		}
		identity, err := trust.FromKeys("nobody", keys)
		if err != nil {
			return keys, nil, err
		}
		_, prints = identity.Fingerprints()
		if slices.ContainsFunc(nodes, func(n system.Node) bool { return n.UsesKey == prints[0] }) {
			break
		}
	}
	return keys, prints, err
}
