// Package deploy embeds the deployment files, monitoring rules and dashboards of this version.
package deploy

import "embed"

// Files contains the files under their paths in this folder.
//
//go:embed compose.yaml kubernetes/weir.yaml systemd/weir.service prometheus/weir.rules.yml grafana/*.json monitoring
//go:embed all:helm/weir
var Files embed.FS
