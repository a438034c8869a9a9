package country

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"net/netip"
	"os"
	"sync/atomic"
)

// maxFileSize bounds the file size. The largest known city database has 140 MB.
const maxFileSize = 512 << 20

// Database looks addresses up in the embedded table or in a reloadable file.
type Database struct {
	path  string
	log   *slog.Logger
	table atomic.Pointer[Table]
}

// Open loads an mmdb file, or the embedded table if path is "".
func Open(path string, log *slog.Logger) (*Database, error) {
	db := &Database{path: path, log: log}
	if path == "" {
		db.table.Store(Embedded())
		return db, nil
	}
	table, err := readFile(path)
	if err != nil {
		return nil, err
	}
	db.table.Store(table)
	return db, nil
}

// Lookup is [Table.Lookup] on the current table. It does not allocate.
func (db *Database) Lookup(addr netip.Addr) (Place, netip.Prefix) {
	return db.table.Load().Lookup(addr)
}

// String describes the current table.
func (db *Database) String() string { return db.table.Load().String() }

// Reload reads the file again. If it is missing or invalid, the previous table stays in use.
func (db *Database) Reload() {
	if db.path == "" {
		return
	}
	table, err := readFile(db.path)
	if err != nil {
		db.log.Warn("--geoip: cannot load the file; keeping the previous database", "error", err)
		return
	}
	db.table.Store(table)
	db.log.Info("--geoip: reloaded the file", "table", table.String())
}

func readFile(path string) (*Table, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	db, err := io.ReadAll(io.LimitReader(file, maxFileSize+1))
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	if len(db) > maxFileSize {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("more than %d MB", maxFileSize>>20)}
	}
	t, err := fromMMDB(db)
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return t, nil
}
