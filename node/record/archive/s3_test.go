package archive

import (
	"bytes"
	"encoding/xml"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// bucket is as much of S3 as a store needs.
type bucket struct {
	mu      sync.Mutex
	objects map[string][]byte
	uploads map[string][]byte
	// versions are the IDs of each key's versions, the latest last. It is nil in a bucket that keeps none.
	versions map[string][]string
	requests int
	largest  int // body of a request
	// interfere may answer in place of the bucket.
	interfere func(http.ResponseWriter, *http.Request) bool
}

func (c *cluster) addBucket() (*bucket, Location) {
	b := &bucket{objects: make(map[string][]byte), uploads: make(map[string][]byte)}
	l, err := c.network.Host("10.0.9.9").Listen("tcp", ":9000")
	if err != nil {
		c.t.Fatal(err)
	}
	go func() { _ = http.Serve(l, b) }()
	return b, Location{S3: &S3{Endpoint: "10.0.9.9:9000", Region: "eu", Bucket: "media", Prefix: "/atoll/", AccessKey: "key", SecretKey: "secret", Insecure: true}}
}

func (b *bucket) set(interfere func(http.ResponseWriter, *http.Request) bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.interfere = interfere
}

func (b *bucket) count(suffix string) (n int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for key := range b.objects {
		if strings.HasPrefix(key, "atoll/") && strings.HasSuffix(key, suffix) {
			n++
		}
	}
	return n
}

func refuse(w http.ResponseWriter, status int, code string) bool {
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>refused</Message></Error>", code)
	return true
}

func (b *bucket) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	b.mu.Lock()
	interfere := b.interfere
	b.mu.Unlock()
	if err == nil && (interfere == nil || !interfere(w, r)) {
		b.serve(w, r)
	}
}

func (b *bucket) serve(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // from memory
	key, query := strings.TrimPrefix(r.URL.Path, "/media/"), r.URL.Query()
	w.Header().Set("ETag", `"0"`)
	b.mu.Lock()
	b.requests, b.largest = b.requests+1, max(b.largest, len(body))
	content, exists := b.objects[key]
	switch {
	case query.Has("list-type"):
		content = b.list(query.Get("prefix"), query.Get("continuation-token"))
	case query.Has("versions"):
		content = b.listVersions(query.Get("prefix"))
	case query.Has("uploads") && r.Method == http.MethodGet:
		content = b.listUploads(query.Get("prefix"))
	case query.Has("uploads"):
		b.uploads[key], content = nil, []byte("<Result><UploadId>1</UploadId></Result>")
	case r.Method == http.MethodDelete && query.Has("uploadId"):
		delete(b.uploads, key)
	case r.Method == http.MethodDelete && query.Has("versionId") && b.versions != nil:
		b.versions[key] = slices.DeleteFunc(b.versions[key], func(id string) bool { return id == query.Get("versionId") })
		if len(b.versions[key]) == 0 {
			delete(b.versions, key)
			delete(b.objects, key)
		}
	case r.Method == http.MethodDelete:
		delete(b.objects, key)
		b.addVersion(key, marker)
	case query.Has("partNumber"):
		b.uploads[key], content = append(b.uploads[key], body...), nil
	case query.Has("uploadId"):
		b.objects[key], content = b.uploads[key], []byte("<CompleteMultipartUploadResult><Bucket>media</Bucket></CompleteMultipartUploadResult>")
		delete(b.uploads, key)
		b.addVersion(key, "v")
	case r.Method == http.MethodPut:
		b.objects[key], content = body, nil
		b.addVersion(key, "v")
	}
	if ids := b.versions[key]; ids != nil {
		w.Header().Set("X-Amz-Version-Id", ids[len(ids)-1])
	}
	b.mu.Unlock()
	switch {
	case r.Method == http.MethodDelete:
		w.WriteHeader(http.StatusNoContent)
	case r.Method != http.MethodPut && len(query) == 0 && !exists:
		refuse(w, http.StatusNotFound, "NoSuchKey")
	default:
		http.ServeContent(w, r, "", time.Now(), bytes.NewReader(content))
	}
}

// marker begins the ID of a delete marker.
const marker = "marker"

func (b *bucket) addVersion(key, kind string) {
	if b.versions != nil {
		b.versions[key] = append(b.versions[key], fmt.Sprint(kind, b.requests))
	}
}

func (b *bucket) listVersions(prefix string) []byte {
	all := b.versions
	if all == nil {
		all = make(map[string][]string)
		for key := range b.objects {
			all[key] = []string{"null"}
		}
	}
	page := []byte("<ListVersionsResult>")
	for key, ids := range all {
		for i, id := range ids {
			element := map[bool]string{true: "DeleteMarker", false: "Version"}[strings.HasPrefix(id, marker)]
			if strings.HasPrefix(key, prefix) {
				page = fmt.Appendf(page, "<%s><Key>%s</Key><VersionId>%s</VersionId><IsLatest>%v</IsLatest></%[1]s>", element, key, id, i == len(ids)-1)
			}
		}
	}
	return append(page, "</ListVersionsResult>"...)
}

func (b *bucket) listUploads(prefix string) []byte {
	page := []byte("<ListMultipartUploadsResult>")
	for key := range b.uploads {
		if strings.HasPrefix(key, prefix) {
			page = fmt.Appendf(page, "<Upload><Key>%s</Key><UploadId>1</UploadId></Upload>", key)
		}
	}
	return append(page, "</ListMultipartUploadsResult>"...)
}

func (b *bucket) list(prefix, after string) []byte {
	type object struct{ Key string }
	var page struct {
		XMLName               xml.Name `xml:"ListBucketResult"`
		Contents              []object
		IsTruncated           bool
		NextContinuationToken string
	}
	for _, key := range slices.Sorted(maps.Keys(b.objects)) {
		if page.IsTruncated = len(page.Contents) == 1000; page.IsTruncated {
			break
		}
		if strings.HasPrefix(key, prefix) && key > after {
			page.Contents, page.NextContinuationToken = append(page.Contents, object{key}), key
		}
	}
	text, _ := xml.Marshal(page) // only strings
	return text
}

func TestS3(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		bucket, store := c.addBucket()
		a, b := c.add(in(store)), c.add(in(store))
		if err := a.Check(t.Context()); err != nil || bucket.count("") != 0 {
			t.Fatalf("check: %v, with %d objects left", err, bucket.count(""))
		}
		r := a.record(testID)
		r.frame = make([]byte, 1<<20)
		pass(9 * time.Second)
		r.close(true)
		pass(time.Second)
		c.wantFiles(0, 0)
		if bucket.count("") != 4 || bucket.largest > 8<<20 {
			t.Errorf("%d objects, and a request of %d bytes", bucket.count(""), bucket.largest)
		}
		a.kill()
		video := b.wantVideo(testID, 9*time.Second)
		for _, ignoreRange := range []bool{false, true} {
			bucket.set(func(_ http.ResponseWriter, r *http.Request) bool {
				if ignoreRange {
					r.Header.Del("Range")
				}
				return false
			})
			if got := b.get(testID, fileWebM, "Range", "bytes=100-399").Body.Bytes(); !bytes.Equal(got, video[100:400]) {
				t.Errorf("a server that ignores ranges (%v) yields other bytes", ignoreRange)
			}
		}
		if _, err := b.Delete(t.Context(), testID); err != nil || bucket.count("") != 1 || bucket.count(".deleted/"+testID) != 1 {
			t.Errorf("delete: %v, with %d objects left", err, bucket.count(""))
		}

		bucket.set(func(w http.ResponseWriter, _ *http.Request) bool {
			return refuse(w, http.StatusForbidden, "SignatureDoesNotMatch")
		})
		if err := b.Check(t.Context()); err == nil || !strings.Contains(err.Error(), "write to s3://media/atoll at 10.0.9.9:9000: SignatureDoesNotMatch") {
			t.Errorf("check: %v", err)
		}
	})
}

func TestS3Away(t *testing.T) {
	for name, outage := range map[string]func(http.ResponseWriter, *http.Request) bool{
		"errors": func(w http.ResponseWriter, _ *http.Request) bool {
			return refuse(w, http.StatusServiceUnavailable, "SlowDown")
		},
		"silence": func(_ http.ResponseWriter, r *http.Request) bool {
			<-r.Context().Done()
			return true
		},
		"no record is written": func(w http.ResponseWriter, r *http.Request) bool {
			return r.Method == http.MethodPut && strings.HasSuffix(r.URL.Path, ".json") && refuse(w, http.StatusForbidden, "QuotaExceeded")
		},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, func(t *testing.T, c *cluster) {
				bucket, store := c.addBucket()
				a, b, third := c.add(in(store)), c.add(in(store)), c.add(in(store))
				bucket.set(outage)
				pass(sweepInterval / 4) // a sweep at the instant of the stop may still find the part being written
				recordFor(time.Minute, testID, a, b)
				stopped := time.Now()
				pass(0)
				if third.wantVideo(testID, time.Minute); time.Since(stopped) > 5*time.Second || a.Ready() != nil {
					t.Errorf("fetched after %v; ready: %v", time.Since(stopped), a.Ready())
				}
				pass(5 * time.Minute)
				if stats := a.Stats(); stats.Waiting != 1 || stats.OldestWaiting < 5*time.Minute || stats.Failures < 3 || stats.Failures > 20 {
					t.Errorf("stats %+v", stats)
				}
				a.kill()
				b.kill()
				a.start()
				b.start()
				pass(time.Minute)
				c.wantFiles(0, 2)

				bucket.set(nil)
				pass(2 * time.Minute)
				c.wantFiles(0, 0)
				c.wantEvents(1, 0)
				if bucket.count("") != 4 {
					t.Errorf("%d objects, want those of one copy", bucket.count(""))
				}
				third.wantVideo(testID, time.Minute)
			})
		})
	}
}

func TestSlowS3(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		bucket, store := c.addBucket()
		bucket.set(func(http.ResponseWriter, *http.Request) bool {
			time.Sleep(1500 * time.Millisecond)
			return false
		})
		a, b := c.add(in(store)), c.add()
		recordFor(time.Minute, testID, a)
		pass(time.Minute)
		c.wantFiles(0, 0)
		a.wantVideo(testID, time.Minute)
		b.wantVideo(testID, time.Minute)
		_, _ = b.Delete(t.Context(), testID) // it takes longer than an operator is kept waiting
		pass(2 * time.Minute)
		c.wantEvents(1, 1)
		if left := bucket.left(testID); len(left) > 0 {
			t.Errorf("left %q", left)
		}
	})
}

func TestS3ListingReadsEachRecordOnce(t *testing.T) {
	inCluster(t, func(t *testing.T, c *cluster) {
		const recordings = 600
		bucket, store := c.addBucket()
		fillStore(t, recordings, func(key string, content []byte) error {
			bucket.objects["atoll/"+key] = content
			return nil
		})
		a := c.add(in(store))
		pass(time.Second)
		for range 3 {
			if listed := len(a.listing().Recordings); listed != recordings {
				t.Fatalf("%d recordings", listed)
			}
		}
		if want := recordings + 4*2; bucket.requests != want { // two pages for the start and for each listing
			t.Errorf("%d requests, want %d", bucket.requests, want)
		}
	})
}
