package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"path"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

const (
	tag, otherID  = "5d1c09be", "20261227T004100Z-000000000000"
	stem          = id + "/" + tag
	video, record = stem + ".webm", stem + ".json"

	denied, busy, hangs = "403 AccessDenied", "503 SlowDown", "hangs"
)

// faults are the answers to the requests that match a pattern. A request reads "get <key>", "delete <key>@<version>" or "versions <prefix>".
type faults map[string]string

// service is a bucket in memory. Its keys are relative to the prefix of the store.
type service struct {
	mu        sync.Mutex
	versions  []string // <key>@<version>, the latest last; the version "marker" is a delete marker
	uploads   []string
	content   map[string]string
	classes   map[string]string
	header    http.Header // of every file
	versioned bool
	faults    faults
	requests  []string
}

var testBucket = S3{Endpoint: "s3.test", Region: "eu", Bucket: "media", Prefix: "/atoll/", AccessKey: "a", SecretKey: "b"}

func noNetwork(context.Context, string, string) (net.Conn, error) { return nil, errors.ErrUnsupported }

func inBucket(t *testing.T, test func(t *testing.T, s *Store, b *service)) {
	synctest.Test(t, func(t *testing.T) {
		s, b := must(OpenS3(testBucket, noNetwork)), &service{content: make(map[string]string)}
		s.backend.(*bucket).transport.RegisterProtocol("https", b)
		test(t, s, b)
	})
}

func runInBucket(t *testing.T, name string, test func(t *testing.T, s *Store, b *service)) {
	t.Run(name, func(t *testing.T) { inBucket(t, test) })
}

func (b *service) addCopy(id, tag string) {
	b.versions = append(b.versions, id+"/"+tag+".webm@null", id+"/"+tag+".json@null")
	b.content[id+"/"+tag+".json"] = fmt.Sprintf(`{"version":1,"id":%q,"tag":%q,"parts":[%[2]q]}`, id, tag)
}

// take returns the requests that begin with a prefix, and forgets all.
func (b *service) take(prefix string) []string {
	defer func() { b.requests = nil }()
	return slices.DeleteFunc(b.requests, func(r string) bool { return !strings.HasPrefix(r, prefix) })
}

func (b *service) latest(key string) string {
	for _, entry := range slices.Backward(b.versions) {
		if version, ok := strings.CutPrefix(entry, key+"@"); ok {
			return version
		}
	}
	return "marker"
}

func operation(r *http.Request) (verb, key string) {
	query, key := r.URL.Query(), strings.TrimPrefix(r.URL.Path, "/media/atoll/")
	for _, verb := range []string{"list-type", "versions", "uploads", "versioning", "object-lock"} {
		if query.Has(verb) && r.Method == http.MethodGet {
			return verb, strings.TrimPrefix(query.Get("prefix"), "atoll/")
		}
	}
	switch {
	case query.Has("uploadId") && r.Method == http.MethodDelete:
		return "abort", key
	case query.Has("versionId"):
		key += "@" + query.Get("versionId")
	}
	return strings.ToLower(r.Method), key
}

func (b *service) RoundTrip(r *http.Request) (*http.Response, error) {
	verb, key := operation(r)
	var fault string
	for pattern, answer := range b.faults {
		if must(regexp.MatchString(pattern, verb+" "+key)) {
			fault = answer
		}
	}
	w := httptest.NewRecorder()
	w.Header().Set("Last-Modified", time.Now().UTC().Format(http.TimeFormat))
	b.mu.Lock()
	b.requests = append(b.requests, verb+" "+key)
	if fault == "" && r.Context().Err() == nil {
		fault = b.serve(w, r, verb, key)
	}
	b.mu.Unlock()
	var status int
	if fault == hangs {
		<-r.Context().Done()
	} else if _, err := fmt.Sscan(fault, &status, &fault); err == nil {
		w.WriteHeader(status)
		fault = "<Error><Code>" + fault + "</Code></Error>"
	}
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	_, _ = w.WriteString(fault)
	return w.Result(), nil
}

// serve returns a fault or an XML body, unless it has answered.
func (b *service) serve(w http.ResponseWriter, r *http.Request, verb, key string) string {
	switch verb {
	case "list-type", "versions", "uploads":
		return "<Result>" + b.list(verb, r.URL.Query().Get("prefix")) + "</Result>"
	case "put":
		b.content[key] = string(must(io.ReadAll(cmp.Or[io.Reader](r.Body, http.NoBody))))
		b.versions = append(b.versions, key+map[bool]string{true: "@v1", false: "@null"}[b.versioned])
		if r.Header.Get("Content-Md5") == "" {
			return "400 InvalidDigest"
		}
	case "abort":
		b.uploads = slices.DeleteFunc(b.uploads, func(upload string) bool { return upload == key })
		w.WriteHeader(http.StatusNoContent)
	case "delete":
		b.versions = slices.DeleteFunc(b.versions, func(entry string) bool { return entry == key || entry == key+"@null" })
		if b.versioned && !strings.Contains(key, "@") {
			b.versions = append(b.versions, key+"@marker")
		}
		w.WriteHeader(http.StatusNoContent)
	default:
		if b.latest(key) == "marker" {
			return "404 NoSuchKey"
		}
		maps.Copy(w.Header(), b.header)
		if b.versioned {
			w.Header().Set("X-Amz-Version-Id", b.latest(key))
		}
		if b.header.Get("Accept-Ranges") == "none" {
			r.Header.Del("Range")
		}
		http.ServeContent(w, r, "", time.Now(), strings.NewReader(b.content[key]))
	}
	return ""
}

func (b *service) list(verb, prefix string) string {
	entries := b.versions
	if verb == "uploads" {
		entries = b.uploads
	}
	var page []byte
	for _, entry := range entries {
		key, version, _ := strings.Cut(entry, "@")
		switch name := path.Join("atoll", key); {
		case !strings.HasPrefix(name, prefix):
		case verb == "uploads":
			page = fmt.Appendf(page, "<Upload><Key>%s</Key><UploadId>1</UploadId></Upload>", name)
		case verb == "versions":
			element := map[bool]string{true: "DeleteMarker", false: "Version"}[version == "marker"]
			page = fmt.Appendf(page, "<%s><Key>%s</Key><VersionId>%s</VersionId><IsLatest>%t</IsLatest></%[1]s>", element, name, version, version == b.latest(key))
		case version != "marker" && version == b.latest(key):
			page = fmt.Appendf(page, "<Contents><Key>%s</Key><StorageClass>%s</StorageClass></Contents>", name, b.classes[key])
		}
	}
	return string(page)
}

func equal[T any](t *testing.T, what string, got, want T) {
	t.Helper()
	if diff := gocmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// wantError takes a pattern, or "" for no error.
func wantError(t *testing.T, err error, pattern string) {
	t.Helper()
	if (err == nil) != (pattern == "") || err != nil && !must(regexp.MatchString(pattern, err.Error())) {
		t.Errorf("got the error %v, want %q", err, pattern)
	}
}

func errorOf[T any](_ T, err error) error { return err }
