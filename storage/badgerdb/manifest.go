package badgerdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"os"
	"path/filepath"
	"runtime"

	"github.com/dgraph-io/badger/v4"
	"golang.org/x/sync/errgroup"

	"github.com/weir-store/weir/storage"
)

// manifestHeader is the size of Badger's magic and version. Each record after it is length (4)
// | CRC-32C of the body (4) | body, big endian.
const (
	manifestHeader = 8
	recordHeader   = 8
)

// verifyManifest verifies the list of tables and all tables in it. Badger removes files that
// are not in the list: they were being written during a crash.
func (g *generation) verifyManifest() error {
	path := filepath.Join(g.dir, badger.ManifestFilename)
	if err := checkManifest(path); err != nil {
		return err
	}
	if err := trimManifest(path); err != nil {
		return fmt.Errorf("badgerdb: trim MANIFEST: %w", err)
	}

	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("badgerdb: %w", err)
	}
	manifest, _, err := badger.ReplayManifestFile(f, formatVersion, g.settings())
	if err = errors.Join(err, f.Close()); err != nil {
		return fmt.Errorf("badgerdb: read MANIFEST: %w", err)
	}
	// The start waits for this, and computing checksums on one core is slower than the disk.
	var tables errgroup.Group
	tables.SetLimit(min(runtime.GOMAXPROCS(0), maxVerifiers))
	for id := range manifest.Tables {
		tables.Go(func() error { return verifyTable(g.tablePath(id), unhurried) })
	}
	return tables.Wait()
}

// maxVerifiers is the number of tables that are verified concurrently at start.
const maxVerifiers = 8

// checkManifest detects the one kind of damage that Badger mistakes for a crash: a length that
// points beyond the end of the file. Badger would cut off the file there and delete all tables
// that the lost records list. A record that was cut off by a crash matches its checksum at no
// length. A record whose length was changed still matches at the true length.
func checkManifest(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return &storage.Corruption{Where: "MANIFEST", What: fmt.Sprintf("cannot be read: %v", err)}
	}
	if len(data) < manifestHeader {
		return &storage.Corruption{Where: "MANIFEST", What: "shorter than its header"}
	}

	rest := afterRecords(data)
	if len(rest) < recordHeader {
		return nil
	}

	length, sum := binary.BigEndian.Uint32(rest), binary.BigEndian.Uint32(rest[4:])
	body := rest[recordHeader:]
	if missing := int64(length) - int64(len(body)); missing > 0 || (missing == 0 && endsUnwritten(data)) {
		return checkTail(body, sum)
	}
	return &storage.Corruption{Where: "MANIFEST", What: "checksum of a record does not match"}
}

// afterRecords returns a manifest from its first invalid record on.
func afterRecords(data []byte) []byte {
	rest := data[manifestHeader:]
	for len(rest) >= recordHeader {
		length, sum := binary.BigEndian.Uint32(rest), binary.BigEndian.Uint32(rest[4:])
		body := rest[recordHeader:]
		if uint64(length) > uint64(len(body)) || crc32.Checksum(body[:length], castagnoli) != sum {
			break
		}
		rest = body[length:]
	}
	return rest
}

// endsUnwritten reports whether the last sector of a file contains only zeros, as after a power cut that kept the new
// size of the file but not all of its content.
func endsUnwritten(data []byte) bool {
	const sector = 512
	last := data[(len(data)-1)/sector*sector:]
	return len(bytes.TrimRight(last, "\x00")) == 0
}

// trimManifest removes a torn record from a checked manifest, because Badger refuses some of them. It also syncs the
// file: a killed process may have left a record in the page cache alone, and tables and entries of the caller's log are
// about to be deleted because of that record.
func trimManifest(path string) error {
	data, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	f, err := os.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}

	if torn := len(afterRecords(data)); torn > 0 {
		err = f.Truncate(int64(len(data) - torn))
	}
	return errors.Join(err, f.Sync(), f.Close())
}

// checkTail distinguishes a record that was cut off from one whose length was changed.
func checkTail(body []byte, sum uint32) error {
	var running uint32
	for i := 0; running != sum; i++ {
		if i == len(body) {
			return nil
		}
		running = crc32.Update(running, castagnoli, body[i:i+1])
	}
	return &storage.Corruption{Where: "MANIFEST", What: "length of a record was changed"}
}
