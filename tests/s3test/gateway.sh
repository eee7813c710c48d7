#!/bin/sh
# Runs versitygw with the given arguments, or without any only builds it. Modules are compiled without optimization and debug
# information, in less than half the time. The standard library keeps its flags, and so comes from the build cache.
cd "$(dirname "$0")/gateway" || exit
fast='-N -l -dwarf=false'
if [ $# -eq 0 ]; then
	exec go build "-gcflags=github.com/...=$fast" "-gcflags=golang.org/...=$fast" -ldflags=-s -o /dev/null .
fi
exec go run "-gcflags=github.com/...=$fast" "-gcflags=golang.org/...=$fast" . "$@"
