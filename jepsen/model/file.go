package model

import (
	"fmt"

	"github.com/anishathalye/porcupine"

	"github.com/weir-store/weir/core/fault"
	"github.com/weir-store/weir/jepsen/history"
)

// FileInput is a call that concerns one file. It is a download unless it has Write or Delete.
type FileInput struct {
	Path string `json:"path"`
	// Write is the digest of the bytes to upload.
	Write  string `json:"write,omitempty"`
	Delete bool   `json:"delete,omitempty"`
}

// WrongBytes is the output of a download whose bytes do not belong to its digest. Other downloads return the digest.
const WrongBytes = "wrong bytes"

// File is the model of a key with a file. Its state is the digest of the last upload, or empty.
func File() porcupine.Model {
	describe := func(i FileInput, o result[string]) string {
		return fmt.Sprintf("write %q, delete %t: %s %s %s", i.Write, i.Delete, o.Outcome, o.Code, o.Out)
	}
	return machine("", func(in FileInput) string { return in.Path }, stepFile, describe)
}

func stepFile(s string, in FileInput, r result[string]) (bool, string) {
	switch {
	case r.Code == fault.DataDamaged: // each chunk has an intact copy at all times
		return false, s
	case r.Outcome == history.Nothing:
		return true, s
	case in.Write != "" || in.Delete:
		return effect(s, in.Write, true, false, r.Outcome)
	}
	return effect(s, s, s != "" && r.Out == s, s == "" && r.Code == fault.NotFound, r.Outcome)
}
