//go:build long

package webm

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

type metered struct {
	*os.File
	read int
}

func (m *metered) ReadAt(b []byte, offset int64) (int, error) {
	m.read += len(b)
	return m.File.ReadAt(b, offset)
}

func TestFinishAnHour(t *testing.T) {
	f, err := os.Create(filepath.Join(t.TempDir(), "hour.webm"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	w, frame, size := NewWriter(epoch), make([]byte, 11000), 0
	for n := 0; w.Duration() < time.Hour; n++ {
		if n%2 == 0 {
			w.Video(w.Duration(), frame, n%50 == 0)
		}
		w.Audio(frame[:160])
		written, err := f.Write(w.Take())
		if size += written; err != nil {
			t.Fatal(err)
		}
	}
	m, start := &metered{File: f}, time.Now()
	info, err := Finish(m, int64(size))
	took := time.Since(start)
	t.Logf("%d MB are finished in %v, by reading %d MB", size/1e6, took, m.read/1e6)
	if err != nil || info.Duration != time.Hour || size < 1e9 || took > 2*time.Second || m.read > size/50 {
		t.Errorf("%v, %v", info, err)
	}
}
