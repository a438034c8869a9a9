package table

import (
	"bytes"
	"errors"
	"io"
	"io/fs"
	"slices"
	"syscall"

	"pgregory.net/rapid"
)

// memoryDisk keeps what the process sees apart from what would survive a power cut.
type memoryDisk struct {
	contents, durable []byte // nil without a file
	unsynced          []write
	written           int
	isFull            bool
	allocated         int64
	witness           *memoryDisk
	// fault decides whether the next step fails.
	fault func() error
}

type write struct {
	at   int
	data []byte
}

func (w write) onto(b []byte) []byte {
	b = append(b, make([]byte, max(0, w.at+len(w.data)-len(b)))...)
	copy(b[w.at:], w.data)
	return b
}

func newMemoryDisk(contents []byte) *memoryDisk {
	return &memoryDisk{contents: bytes.Clone(contents), durable: bytes.Clone(contents), fault: func() error { return nil }}
}

// afterPowerCut returns a disk on which each piece of an unsynced write has arrived, is lost, or is garbage.
func (d *memoryDisk) afterPowerCut(t *rapid.T) *memoryDisk {
	b := bytes.Clone(d.durable)
	for _, w := range d.unsynced {
		for piece := range slices.Chunk(w.data, rapid.IntRange(1, 100).Draw(t, "piece")+len(w.data)/blockSize*500) {
			switch rapid.SampledFrom([]string{"lost", "arrived", "arrived", "garbage"}).Draw(t, "fate") {
			case "arrived":
				b = write{w.at, piece}.onto(b)
			case "garbage":
				b = write{w.at, bytes.Repeat([]byte{rapid.Byte().Draw(t, "byte")}, len(piece))}.onto(b)
			}
			w.at += len(piece)
		}
	}
	after := newMemoryDisk(b)
	if d.witness != nil {
		after.witness = d.witness.afterPowerCut(t)
	}
	return after
}

func (d *memoryDisk) open() (file, error) {
	if d.contents == nil {
		return nil, fs.ErrNotExist
	}
	return memoryFile{bytes.NewReader(d.contents), d}, nil
}

func (d *memoryDisk) replace(write func(io.Writer) error) error {
	var buffer bytes.Buffer
	if err := errors.Join(d.fault(), write(&buffer)); err != nil {
		return err
	}
	if d.isFull {
		return syscall.ENOSPC
	}
	contents := buffer.Bytes()
	d.allocated = 0
	d.contents, d.durable, d.unsynced, d.written = contents, bytes.Clone(contents), nil, d.written+len(contents)
	return d.fault()
}

type memoryFile struct {
	*bytes.Reader
	*memoryDisk
}

func (f memoryFile) WriteAt(p []byte, at int64) (int, error) {
	err := errors.Join(f.fault(), f.reserve(at, int64(len(p))))
	if err != nil {
		p = p[:len(p)/2]
	}
	w := write{int(at), p}
	f.contents, f.unsynced, f.written = w.onto(f.contents), append(f.unsynced, w), f.written+len(p)
	return len(p), err
}

// Truncate is durable only after Sync.
func (f memoryFile) Truncate(size int64) error {
	err := f.fault()
	if err == nil {
		f.contents = f.contents[:size]
		f.allocated = 0
	}
	return err
}

func (f memoryFile) Sync() error {
	if err := f.fault(); err != nil {
		return err
	}
	for _, w := range f.unsynced {
		f.durable = w.onto(f.durable)
	}
	f.durable, f.unsynced = f.durable[:len(f.contents)], nil
	return nil
}

func (memoryFile) Close() error { return nil }

func (f memoryFile) reserve(offset, length int64) error {
	if f.isFull && offset+length > max(f.allocated, int64(len(f.contents))) {
		return syscall.ENOSPC
	}
	f.allocated = max(f.allocated, offset+length)
	return nil
}

func (*memoryDisk) keepCopy() error { return nil }

func openOn(cfg Config, d *memoryDisk) (*Table, error) {
	if d.witness == nil {
		d.witness = newMemoryDisk(nil)
	}
	return open(cfg, d, d.witness)
}
