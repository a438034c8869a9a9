package storage

import (
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

const id = "20261227T004100Z-3fa94c01be27"

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func TestStoredFormat(t *testing.T) {
	dir := t.TempDir()
	for name, content := range map[string]string{
		"5d1c09be.json": `{"version":1,"id":"` + id + `","tag":"5d1c09be","room":"standup@conference.example.org","node":"k3xw7qj2ab",
			"started":"2026-12-27T00:41:00.2Z","milliseconds":61500,"bytes":5,"timeline_bytes":2,
			"coverage":[{"from":"2026-12-27T00:41:00.2Z","to":"2026-12-27T00:43:00Z"}],"parts":["5d1c09be"],"generation":1,"future":true}`,
		"5d1c09be.webm":         "video",
		"00000001.json":         `{"version":2,"id":"` + id + `","tag":"00000001","parts":["00000001"]}`,
		"00000001.webm":         "of a later release",
		"00000002.json":         `{"version":1,"id":"` + id + `","tag":"00000002","parts":["00000002"]}`, // without its video
		"00000003.jsonl":        "of an interrupted upload",
		"00000003.webm.partial": "of an interrupted upload",
	} {
		testfile.WriteAll(t, filepath.Join(dir, id, name), content)
	}
	s := must(OpenFolder(dir))
	for _, tag := range []string{"5d1c09be", "00000003"} {
		if err := s.Abandon(t.Context(), id, tag); err != nil {
			t.Fatal(err)
		}
	}
	if left := must(os.ReadDir(filepath.Join(dir, id))); len(left) != 5 {
		t.Errorf("left %v", left)
	}
	records, unreadable, err := s.Records(t.Context(), must(s.Index(t.Context(), "")))
	if len(records) != 1 || len(unreadable) != 1 || err != nil {
		t.Fatalf("records %+v, unreadable %v: %v", records, unreadable, err)
	}
	r := records[0]
	if r.Room != "standup@conference.example.org" || r.Node != "k3xw7qj2ab" || r.Duration() != 61500*time.Millisecond || r.End().Sub(r.Started) != 119800*time.Millisecond ||
		r.Bytes != 5 || r.TimelineBytes != 2 || r.Generation != 1 {
		t.Errorf("record %+v", r)
	}
}

func TestPutLinksOrCopies(t *testing.T) {
	for _, linkable := range []bool{true, false} {
		name := filepath.Join(t.TempDir(), "spooled")
		testfile.WriteAll(t, name, "video")
		source := must(os.Open(name))
		defer func() { _ = source.Close() }()
		if !linkable { // as on another file system
			_ = os.Remove(name)
		}
		s, r := must(OpenFolder(t.TempDir())), catalog.Record{ID: id, Tag: "5d1c09be", Bytes: 5}
		if err := s.Put(t.Context(), r, source, nil, source, nil); err != nil {
			t.Fatal(err)
		}
		stored := must(s.Open(t.Context(), id, r.Tag, catalog.Video, 1)).(*os.File)
		defer func() { _ = stored.Close() }()
		if content, same := must(io.ReadAll(stored)), os.SameFile(must(stored.Stat()), must(source.Stat())); string(content) != "ideo" || same != linkable {
			t.Errorf("linkable %v: content %q, same file %v", linkable, content, same)
		}
	}
}

// tree returns the permissions of everything below a folder.
func tree(t *testing.T, dir string) map[string]os.FileMode {
	all := make(map[string]os.FileMode)
	wantError(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		all[name] = must(entry.Info()).Mode().Perm()
		return err
	}), "")
	return all
}

func TestFolderIsPrivateAndKeepsNoLeftovers(t *testing.T) {
	ctx, dir := t.Context(), filepath.Join(t.TempDir(), "store")
	s, r := must(OpenFolder(dir)), catalog.Record{ID: id, Tag: tag}
	wantError(t, s.Put(canceled(t), r, nil, nil, nil, []byte("cues")), "canceled")
	equal(t, "conditions", must(s.Check(ctx)), Conditions{})
	equal(t, "after a failure and a check", tree(t, dir), map[string]os.FileMode{".": 0o700})
	wantError(t, s.Put(ctx, r, nil, nil, nil, []byte("cues")), "")
	equal(t, "stored", tree(t, dir), map[string]os.FileMode{".": 0o700, id: 0o700, video: 0o600, record: 0o600, stem + ".vtt": 0o600, stem + ".jsonl": 0o600})
	wantError(t, s.Examine(ctx, new(Conditions)), "")
	wantError(t, errorOf(s.Open(ctx, id, tag, catalog.Video, -1)), "invalid")
	wantError(t, errorOf(s.Purge(canceled(t), id)), "canceled")
	equal(t, "found", []bool{must(s.Purge(ctx, id)), must(s.Purge(ctx, id))}, []bool{true, false})

	wantError(t, os.Remove(dir), "") // as if it were unmounted
	wantError(t, s.MarkDeleted(ctx, id), "mkdir .*no such file")
	wantError(t, errorOf(s.Index(ctx, id)), "no such file")
	testfile.Write(t, dir, "")
	wantError(t, errorOf(s.Index(ctx, id)), "not a directory")
	wantError(t, errorOf(s.Revoked(ctx, "aa")), "not a directory")
}

func TestPutReplacesWhatAnEarlierAttemptLeft(t *testing.T) {
	dir := t.TempDir()
	testfile.WriteAll(t, filepath.Join(dir, video), "torn")
	testfile.WriteAll(t, filepath.Join(dir, video+".partial"), "torn and longer")
	s := must(OpenFolder(dir))
	wantError(t, s.Put(t.Context(), catalog.Record{ID: id, Tag: tag, Bytes: 5}, spooled(t, "video"), nil, nil, nil), "")
	wantError(t, s.Put(t.Context(), catalog.Record{ID: id, Tag: tag, Bytes: 5}, spooled(t, "cut"), nil, nil, nil), "EOF")
	equal(t, "video", testfile.Text(t, filepath.Join(dir, video)), "video")
}

func TestFolderReportsWhatItCannotReadOrDelete(t *testing.T) {
	dir := t.TempDir()
	s := must(OpenFolder(dir))
	for _, loop := range []string{otherID, "other"} {
		wantError(t, os.Symlink(loop, filepath.Join(dir, loop)), "")
	}
	equal(t, "unreadable", listing(t, s, ""), []string{": open " + filepath.Join(dir, otherID) + ": too many levels of symbolic links"})
	for _, name := range []string{record, video + "/inside", missingID} {
		testfile.WriteAll(t, filepath.Join(dir, name), "")
	}
	equal(t, "a file with the name of a recording", listing(t, s, missingID), nil)
	wantError(t, errorOf(s.Purge(t.Context(), id)), "not empty")
	testfile.Write(t, filepath.Join(dir, id, "notes.json"), "")
	equal(t, "remains", must(s.Remains(t.Context(), id)).Len(), 1)
}
