package web

import (
	"bytes"
	"compress/gzip"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"sync"
)

// maxGzipSourceBytes bounds the total size of the files whose compressed copies are kept.
const maxGzipSourceBytes = 96 << 20

var compressible = []string{".js", ".mjs", ".css", ".json", ".svg", ".wasm"}

// gzipCache compresses each version of a file once, because that takes CPU time from the media.
type gzipCache struct {
	mu    sync.Mutex
	files map[string]*gzippedFile
	size  int64
}

type gzippedFile struct {
	source   fs.FileInfo
	once     sync.Once
	contents []byte
}

// get returns nil if the file is to be sent as it is.
func (c *gzipCache) get(name string, file io.ReaderAt, info fs.FileInfo) []byte {
	entry := c.entry(name, info)
	if entry == nil {
		return nil
	}
	entry.once.Do(func() {
		var out bytes.Buffer
		w := gzip.NewWriter(&out)
		if _, err := io.Copy(w, io.NewSectionReader(file, 0, info.Size())); err == nil && w.Close() == nil {
			entry.contents = out.Bytes()
		}
	})
	return entry.contents
}

func (c *gzipCache) entry(name string, info fs.FileInfo) *gzippedFile {
	if info.Size() < 1<<10 || !slices.Contains(compressible, path.Ext(name)) {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if old := c.files[name]; old != nil {
		if os.SameFile(old.source, info) && old.source.Size() == info.Size() && old.source.ModTime().Equal(info.ModTime()) {
			return old
		}
		c.size -= old.source.Size()
		delete(c.files, name)
	}
	if c.size+info.Size() > maxGzipSourceBytes {
		return nil
	}
	if c.files == nil {
		c.files = map[string]*gzippedFile{}
	}
	c.size += info.Size()
	c.files[name] = &gzippedFile{source: info}
	return c.files[name]
}
