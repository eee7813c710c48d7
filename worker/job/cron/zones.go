package cron

import (
	"archive/zip"
	"bytes"
	"embed"
	"fmt"
	"io/fs"
	"sync"
	"time"
)

// zoneinfo is the IANA time zone database 2025c, which is in the public domain. To update it, copy lib/time/zoneinfo.zip from a release of Go.
// The package time/tzdata has the same data, but uses it only on a host without files of its own.
//
//go:embed zoneinfo.zip
var zoneinfo embed.FS

var zoneFiles = sync.OnceValues(func() (*zip.Reader, error) {
	archive, err := zoneinfo.ReadFile("zoneinfo.zip")
	if err != nil {
		return nil, err
	}
	return zip.NewReader(bytes.NewReader(archive), int64(len(archive)))
})

// BuiltInZone implements calendar.Calendar.
func (*Calendar) BuiltInZone(name string) (*time.Location, error) {
	files, err := zoneFiles()
	if err != nil {
		return nil, fmt.Errorf("open the time zone database: %w", err)
	}
	rules, err := fs.ReadFile(files, name)
	if err != nil {
		return nil, fmt.Errorf("read the time zone: %w", err)
	}
	return time.LoadLocationFromTZData(name, rules)
}
