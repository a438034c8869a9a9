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

// largestFile bounds what is read of a file; the largest known, of cities, has 140 MB.
const largestFile = 512 << 20

// Database answers from the table inside of the program, or from a file that may change.
type Database struct {
	path  string
	log   *slog.Logger
	table atomic.Pointer[Table]
}

// Open returns the book of an mmdb file, or that of the table inside of the program when path is "".
func Open(path string, log *slog.Logger) (*Database, error) {
	b := &Database{path: path, log: log}
	if path == "" {
		b.table.Store(Embedded())
		return b, nil
	}
	table, err := readFile(path)
	if err != nil {
		return nil, err
	}
	b.table.Store(table)
	return b, nil
}

// Lookup returns the place of an address and the largest network around it that has the same. It allocates nothing.
func (b *Database) Lookup(addr netip.Addr) (Place, netip.Prefix) { return b.table.Load().Lookup(addr) }

// String says which table is used.
func (b *Database) String() string { return b.table.Load().String() }

// Reload reads the file again. When the file is missing or refused, the previous table stays.
func (b *Database) Reload() {
	if b.path == "" {
		return
	}
	table, err := readFile(b.path)
	if err != nil {
		b.log.Warn("--geoip: cannot load the file; keeping the previous database", "error", err)
		return
	}
	b.table.Store(table)
	b.log.Info("--geoip: reloaded the file", "table", table.String())
}

func readFile(path string) (*Table, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	b, err := io.ReadAll(io.LimitReader(file, largestFile+1))
	if err := errors.Join(err, file.Close()); err != nil {
		return nil, err
	}
	if len(b) > largestFile {
		return nil, &fs.PathError{Op: "read", Path: path, Err: fmt.Errorf("more than %d MB", largestFile>>20)}
	}
	t, err := fromMMDB(b)
	if err != nil {
		return nil, &fs.PathError{Op: "read", Path: path, Err: err}
	}
	return t, nil
}
