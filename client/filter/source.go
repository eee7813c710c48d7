package filter

import "embed"

// Source has the code of this package, which weir sdk go copies into its module. So that code must compile with Go 1.24
// and the standard library.
//
//go:embed filter.go
var Source embed.FS
