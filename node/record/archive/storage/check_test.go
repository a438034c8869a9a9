package storage

import (
	"fmt"
	"net/http"
	"regexp"
	"testing"
	"time"
)

func TestCheckFindsTheConditionsOfABucket(t *testing.T) {
	const suspended = "<VersioningConfiguration><Status>Suspended</Status></VersioningConfiguration>"
	const locked = "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></ObjectLockConfiguration>"
	for name, test := range map[string]struct {
		versioned bool
		header    http.Header
		faults    faults
		want      Conditions
		err       string
	}{
		"plain":              {faults: faults{"^versions": denied, "^abort": "400 InvalidArgument"}},
		"the null version":   {header: http.Header{"X-Amz-Version-Id": {"null"}}},
		"suspended":          {faults: faults{"^versioning": suspended}, want: Conditions{Versioned: true}},
		"unlisted versions":  {versioned: true, faults: faults{"^versions": denied}, want: Conditions{Versioned: true, NoVersions: "Denied"}},
		"object lock":        {versioned: true, faults: faults{"^object": locked, "@": denied}, want: Conditions{Versioned: true, ObjectLock: true, Kept: "Denied"}},
		"a locked probe":     {versioned: true, header: http.Header{"X-Amz-Object-Lock-Mode": {"COMPLIANCE"}}, want: Conditions{Versioned: true, ObjectLock: true}},
		"unlisted uploads":   {faults: faults{"^uploads": denied}, want: Conditions{NoUploads: "Denied"}},
		"no aborting":        {faults: faults{"^abort": denied}, want: Conditions{NoUploads: "Denied"}},
		"403 if missing":     {faults: faults{"^get .deleted": denied}, want: Conditions{DeniesMissing: true}},
		"400 if missing":     {faults: faults{"^get .deleted": "400 Bad"}, err: "^read a missing file"},
		"no writing":         {faults: faults{"^put": denied}, err: "^write to"},
		"no reading":         {faults: faults{"^get": denied}, err: "^read from .*AccessDenied"},
		"no deleting":        {faults: faults{"^delete": denied}, err: "^delete from"},
		"no listing":         {faults: faults{"^list-type 0": denied}, err: "^list"},
		"a corrupting store": {faults: faults{"^get": "other bytes"}, err: "the probe differs"},
	} {
		runInBucket(t, name, func(t *testing.T, s *Store, b *service) {
			b.versioned, b.header, b.faults = test.versioned, test.header, test.faults
			got, err := s.Check(t.Context())
			wantError(t, err, test.err)
			for _, reason := range []*string{&got.Kept, &got.NoVersions, &got.NoUploads} {
				*reason = regexp.MustCompile(".*AccessDenied.*").ReplaceAllString(*reason, "Denied")
			}
			equal(t, "conditions", got, test.want)
			equal(t, "the probe is left", len(b.versions) > 0, name == "object lock" || name == "no deleting")
		})
	}
}

func TestThrottlingIsReportedForAnHour(t *testing.T) {
	for _, fault := range []string{busy, "429 TooManyRequests"} {
		runInBucket(t, fault, func(t *testing.T, s *Store, b *service) {
			b.faults = faults{id: fault}
			wantError(t, errorOf(s.Deleted(t.Context(), id)), fault[4:])
			time.Sleep(time.Hour - time.Second)
			equal(t, "within the hour", must(s.Check(t.Context())).Throttled, true)
			time.Sleep(time.Second)
			equal(t, "after it", must(s.Check(t.Context())).Throttled, false)
		})
	}
}

func TestExamineFindsLeftovers(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		b.versions = append(ofCopy(".webm@v1 .webm@marker"), otherID+"/00000001.vtt@v1", otherID+"/00000002.vtt@v1", otherID+"/00000002.vtt@marker")
		b.versions, b.uploads = append(b.versions, "2026@v1", "2026@marker"), append(ofCopy(".webm .tracks"), "2026")
		for _, want := range []Conditions{{}, {Versioned: true, NoVersions: "denied"}, {Versioned: true, Hidden: []string{id}}} {
			got := Conditions{Versioned: want.Versioned, NoVersions: want.NoVersions}
			want.Uploads = []Upload{{id, tag}}
			wantError(t, s.Examine(t.Context(), &got), "")
			equal(t, "conditions", got, want)
		}
	})
}

func TestExamineReadsASampleOfTheKnownRecordsAgain(t *testing.T) {
	for known, want := range map[int]int{63: 63, 64: 32} {
		inBucket(t, func(t *testing.T, s *Store, b *service) {
			for i := range known {
				b.addCopy(id, fmt.Sprintf("%08d", i))
			}
			listing(t, s, "")
			b.addCopy(otherID, tag)
			clear(b.content)
			var c Conditions
			wantError(t, s.Examine(t.Context(), &c), "")
			equal(t, "damaged records, with a new one", len(c.Unreadable), want+1)
		})
	}
}
