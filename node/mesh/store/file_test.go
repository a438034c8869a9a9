package store

import (
	"bytes"
	"encoding/json"
	"errors"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/lww"
	"github.com/atoll-mesh/atoll/cascade/member"
)

func twoEntries(isDamaged bool) []byte {
	entry := lww.Entry{Version: lww.Version{At: 1, By: "a"}, Value: []byte(`"<text>"`)}
	contents, _ := encode(lww.Map{"first": entry, "second": entry}, isDamaged)
	return contents
}

func wantErr(t *testing.T, when string, got, want error) {
	t.Helper()
	if !errors.Is(got, want) {
		t.Errorf("%s: got %v, want %v", when, got, want)
	}
}

func TestDamageAtAnyByteIsNoticed(t *testing.T) {
	whole := twoEntries(false)
	for i := range whole {
		flipped := slices.Clone(whole)
		flipped[i] ^= 1
		for _, contents := range [][]byte{whole[:i], flipped} {
			entries, isDamaged := decode(contents)
			if again, _ := encode(entries, false); !isDamaged && !bytes.Equal(again, whole) {
				t.Errorf("%s is taken for whole", contents)
			}
		}
	}
}

func TestFileStaysAPlainMapOfEntries(t *testing.T) {
	var stored lww.Map
	if err := json.Unmarshal(twoEntries(true), &stored); err != nil || len(lww.Map{}.Merge(stored)) != 2 {
		t.Errorf("got %v, %v", stored, err)
	}
}

func TestDamageLastsUntilAWholePeerSettlesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{nodes: map[identity.Name]*Store{}}
		whole := twoEntries(false)
		folder := &memory{files: map[string][]byte{File: whole[:len(whole)-9]}}
		wantErr(t, "write", c.open(t, "a", folder).Write("third", 3), nil)
		s := c.open(t, "a", folder)
		if !s.Read("first", new("")) {
			t.Error("the readable entry is lost")
		}
		c.open(t, "new", &memory{files: map[string][]byte{}})
		wantErr(t, "sync", s.SyncWith(t.Context(), member.Member{Name: "new"}), nil)
		_, err := s.Snapshot()
		wantErr(t, "after a restart, beside a new node", err, ErrDamaged)
		c.open(t, "whole", &memory{files: map[string][]byte{File: whole}})
		wantErr(t, "sync", s.SyncWith(t.Context(), member.Member{Name: "whole"}), nil)
		wantErr(t, "after a whole peer", c.open(t, "a", folder).Err(), nil)
	})
}

type fullFolder struct{ Folder }

func (fullFolder) Write(string, []byte) error { return syscall.ENOSPC }

func TestFailedSaveIsReportedUntilItWorks(t *testing.T) {
	folder := &memory{files: map[string][]byte{}}
	s := (&cluster{nodes: map[identity.Name]*Store{}}).open(t, "a", folder)
	s.cfg.Folder = fullFolder{}
	wantErr(t, "write", s.Write("first", 1), nil)
	wantErr(t, "on a full disk", s.Err(), syscall.ENOSPC)
	s.cfg.Folder = folder
	s.retrySave()
	wantErr(t, "with room", s.Err(), nil)
}

func TestMissingFileIsDamageOnceItHasExisted(t *testing.T) {
	c, folder := &cluster{nodes: map[identity.Name]*Store{}}, &memory{files: map[string][]byte{}}
	wantErr(t, "a new folder", c.open(t, "a", folder).Err(), nil)
	wantErr(t, "write", c.open(t, "a", folder).Write("first", 1), nil)
	delete(folder.files, File)
	wantErr(t, "without the file", c.open(t, "a", folder).Err(), ErrDamaged)
}
