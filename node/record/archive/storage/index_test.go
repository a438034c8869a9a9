package storage

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"
)

// listing returns the tags of the copies, and what is unreadable.
func listing(t *testing.T, s *Store, id string) (lines []string) {
	t.Helper()
	records, unreadable, err := s.Records(t.Context(), must(s.Index(t.Context(), id)))
	wantError(t, err, "")
	for _, r := range records {
		lines = append(lines, r.Tag)
	}
	for _, u := range unreadable {
		lines = append(lines, strings.TrimPrefix(u.Error(), u.ID()+"/"))
	}
	return lines
}

func TestOnlyTheValidRecordOfACopyIsRead(t *testing.T) {
	const valid = `{"version":1,"id":"` + id + `","tag":"` + tag + `","parts":["` + tag + `"]`
	const damaged = tag + ".json: it is damaged, or is not the record of this copy"
	for content, want := range map[string]string{
		valid + `,"version":2,"heard":{}}`:                    tag,
		valid + `,"version":3}`:                               tag + ".json: it is the record of a later release",
		valid + `,"bytes":"many"}`:                            damaged,
		valid + `,"bytes":-1}`:                                damaged,
		valid + `,"tag":"00000002"}`:                          damaged,
		valid + strings.Repeat(" ", 1<<20-len(valid)-1) + "}": tag,
		valid + strings.Repeat(" ", 1<<20-len(valid)) + "}":   damaged,
	} {
		inBucket(t, func(t *testing.T, s *Store, b *service) {
			b.addCopy(id, tag)
			b.content[record] = content
			equal(t, fmt.Sprintf("%.120s", content), listing(t, s, id), []string{want})
		})
	}
}

func TestListingsReadEachRecordOnce(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		digest := func() string { return must(s.Index(t.Context(), "")).Digest() }
		empty := digest()
		b.addCopy("2026", tag)
		b.versions = append(b.versions, id+"/00000003.json@null")
		equal(t, "the digest without a whole copy", digest(), empty)
		equal(t, "remains", must(s.Remains(t.Context(), id)).Len(), 1)
		b.addCopy(id, tag)
		b.addCopy(otherID, "00000002")
		for range 2 {
			equal(t, "all", listing(t, s, ""), []string{"00000002", tag})
			equal(t, "one", listing(t, s, id), []string{tag})
		}
		equal(t, "reads", len(b.take("get")), 2)
		before := digest()
		for _, class := range []string{"GLACIER", "DEEP_ARCHIVE"} {
			b.classes = map[string]string{video: class, record: class, "2026/" + tag + ".webm": class}
			equal(t, class, listing(t, s, ""), []string{"00000002", tag, tag + ".webm: it is archived in " + class})
			equal(t, "the digests differ", empty != before && before != digest(), true)
		}
		b.addCopy(id, "00000004")
		b.classes, b.faults = nil, faults{"^get": "404 NoSuchKey"}
		equal(t, "with a copy that is gone meanwhile", listing(t, s, id), []string{tag})
	})
}

func TestSixteenRecordsAreReadAtOnceForSixSeconds(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		for i := range 17 {
			b.addCopy(id, fmt.Sprintf("%08d", i))
		}
		b.faults = faults{"^get": hangs}
		start := time.Now()
		equal(t, "unreadable", len(listing(t, s, "")), 17)
		equal(t, "the time for two rounds", time.Since(start), 12*time.Second)
		b.take("")
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		wantError(t, s.Examine(ctx, new(Conditions)), "^read from .*deadline")
		equal(t, "reads", len(b.take("get")), 16)
	})
}
