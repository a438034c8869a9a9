package storage

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
)

// ofCopy turns ".webm@v1 .json@v1" into entries of a [service].
func ofCopy(files string) []string { return strings.Fields(strings.ReplaceAll(files, ".", stem+".")) }

func TestDeletingTakesAllVersionsAndTheRecordLast(t *testing.T) {
	const plain, layered, hidden = ".json@null .webm@null", ".json@v1 .webm@v1 .webm@v2", ".json@v1 .webm@v1 .webm@marker"
	const kept, slow = "^delete from s3://media/atoll at s3.test: the bucket keeps a version", "test: SlowDown"
	for name, test := range map[string]struct {
		before     string
		faults     faults
		after, err string
		spare      bool // Remove instead of Purge
	}{
		"versions and markers":       {before: layered + " .webm@marker"},
		"no right to versions":       {before: plain, faults: faults{"^versions|@": denied}},
		"no right to delete one":     {before: plain, faults: faults{"@": denied}},
		"versions are ignored":       {before: plain, faults: faults{"@": "404 NoSuchVersion"}},
		"no right to list uploads":   {before: plain, faults: faults{"^uploads": denied}},
		"gone meanwhile":             {before: hidden, faults: faults{"webm@v1": "404 NoSuchKey", "@marker": denied}, after: ".webm@v1 .webm@marker"},
		"a version gone meanwhile":   {before: hidden, faults: faults{"webm@v1": "404 NoSuchVersion", "@marker": denied}, after: ".webm@v1 .webm@marker"},
		"one file is refused":        {before: plain + " .vtt@null", faults: faults{"^delete.*vtt": denied}, after: ".json@null .vtt@null", err: "test: Access"},
		"no listing":                 {before: plain, faults: faults{"^list": denied}, after: plain, err: "AccessDenied"},
		"busy listing versions":      {before: plain, faults: faults{"^versions": busy}, after: plain, err: slow},
		"busy listing uploads":       {before: plain, faults: faults{"^uploads.*webm": busy}, after: plain, err: slow},
		"busy deleting":              {before: layered, faults: faults{"@": busy}, after: layered, err: slow},
		"busy deleting a spare":      {before: layered, faults: faults{"@": busy}, after: layered, err: slow, spare: true},
		"busy deleting a marker":     {before: hidden, faults: faults{"@marker": busy}, after: ".json@v1 .webm@marker", err: slow},
		"a marker has to stay":       {before: hidden, faults: faults{"@marker": denied}, after: ".webm@marker"},
		"locked":                     {before: layered, faults: faults{"webm@v1": denied}, after: hidden, err: kept},
		"locked and hidden":          {before: hidden, faults: faults{"webm@v1": denied}, after: hidden, err: kept},
		"locked above a marker":      {before: ".webm@marker .webm@v1", faults: faults{"@": denied}, after: ".webm@marker .webm@v1 .webm@marker", err: kept},
		"a locked spare":             {before: layered, faults: faults{"webm@v1": denied}, after: ".webm@v1 .webm@marker", spare: true},
		"locked and then unlisted":   {before: layered, faults: faults{"webm@v1|^versions.*webm": denied}, after: hidden, err: "test: AccessDenied"},
		"versioning is suspended":    {before: ".json@null .jsonl.old@v1", faults: faults{"@": denied}, after: ".jsonl.old@v1 .json@marker"},
		"unlisted":                   {before: layered, faults: faults{"^versions": denied}},
		"unlisted and archived":      {before: plain, faults: faults{"^versions|^head": denied}},
		"unlisted and busy":          {before: layered, faults: faults{"^versions": denied, "^head": busy}, after: layered, err: slow},
		"unlisted and busy deleting": {before: layered, faults: faults{"^versions": denied, "@": busy}, after: layered, err: slow},
		"unlisted and unknown":       {before: layered, faults: faults{"^versions|^head|^list.*webm": denied}, after: layered, err: "AccessDenied"},
		"unlisted and locked":        {before: layered, faults: faults{"^versions|@": denied}, after: layered, err: kept},
		"an unlisted locked spare":   {before: layered, faults: faults{"^versions|webm@v1": denied}, after: ".webm@v1 .webm@marker", spare: true},
	} {
		runInBucket(t, name, func(t *testing.T, s *Store, b *service) {
			b.versions, b.versioned, b.faults = ofCopy(test.before), strings.Contains(test.before, "@v"), test.faults
			if test.spare {
				wantError(t, s.Remove(t.Context(), id, tag), test.err)
			} else {
				wantError(t, errorOf(s.Purge(t.Context(), id)), test.err)
			}
			equal(t, "left", b.versions, ofCopy(test.after))
		})
	}
}

func TestDeletingSparesEverythingElse(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		files := []string{id + "/edited.webm@null", stem + ".txt@null", otherID + "/" + tag + ".webm@null", id + "/00000002.webm@null"}
		uploads := []string{"../" + video, otherID + "/" + tag + ".webm", id + "/00000002.webm"}
		b.versions, b.uploads = append(ofCopy(".webm@null"), files...), append(ofCopy(".tracks"), uploads...)
		b.header, b.faults = http.Header{"X-Amz-Version-Id": {"null"}}, faults{"^versions|@": denied, "^get": busy}
		wantError(t, s.Abandon(t.Context(), id, tag), "^read from .*SlowDown")
		wantError(t, s.Remove(t.Context(), id, tag), "")
		equal(t, "aborted", b.take("abort"), []string{"abort " + stem + ".tracks"})
		equal(t, "left by Remove", [][]string{b.versions, b.uploads}, [][]string{files, uploads})
		equal(t, "found", []bool{must(s.Purge(t.Context(), id)), must(s.Purge(t.Context(), id))}, []bool{true, false})
		equal(t, "left by Purge", [][]string{b.versions, b.uploads}, [][]string{files[:3], uploads[:2]})
	})
}

func TestUnfinishedUploadsAreAborted(t *testing.T) {
	runInBucket(t, "listed only by whole keys", func(t *testing.T, s *Store, b *service) {
		b.faults = faults{"^uploads (.*/)?$": "<Result/>"}
		b.uploads = ofCopy(".webm .tracks .jsonl")
		equal(t, "found by the tag", must(s.Purge(t.Context(), id, tag)), true)
		equal(t, "listings", len(b.take("uploads")), 5)
		equal(t, "left", b.uploads, nil)
		for _, b.uploads = range [][]string{nil, {video}} {
			b.versions = ofCopy(".vtt@null")
			equal(t, "found by a file", must(s.Purge(t.Context(), id)), true)
			equal(t, "left", b.uploads, nil)
		}
	})
	runInBucket(t, "listed only for the whole bucket", func(t *testing.T, s *Store, b *service) {
		b.uploads, b.faults = []string{video}, faults{"^uploads .": "<Result/>"}
		equal(t, "found", must(s.Purge(t.Context(), id)), true)
	})
	runInBucket(t, "refused", func(t *testing.T, s *Store, b *service) {
		b.uploads, b.faults = []string{video}, faults{"^abort": denied}
		wantError(t, errorOf(s.Purge(t.Context(), id)), "abort an unfinished upload: AccessDenied")
		wantError(t, s.Remove(t.Context(), id, tag), "")
		b.faults["^abort"] = "404 NoSuchUpload"
		wantError(t, errorOf(s.Purge(t.Context(), id)), "")
	})
}

func TestOneAttemptDeletes32UnlistedVersions(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		b.versioned, b.faults = true, faults{"^versions": denied}
		for i := range 33 {
			b.versions = append(b.versions, fmt.Sprint(video, "@v", i))
		}
		wantError(t, errorOf(s.Purge(t.Context(), id)), "more than 32 versions")
		equal(t, "left", b.versions, ofCopy(".webm@v0"))
	})
}
