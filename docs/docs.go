// Package docs carries the pages that people read into the programs, so that
// each version has its own.
package docs

import "embed"

// Files has the folders guide and reference.
//
//go:embed guide/*.md guide/*.png reference/*.md
var Files embed.FS

// Compatibility is the page that lists what each feature level changes.
//
//go:embed compatibility.md
var Compatibility string
