// Package python embeds the sources of the Python client, from which weir sdk python generates the package weir.
package python

import "embed"

// Files has the folder weir. Files that end with .tmpl are templates for the OpenAPI document.
//
//go:embed all:weir
var Files embed.FS
