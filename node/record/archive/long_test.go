//go:build long

package archive

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"io"
	"log/slog"
	mathrand "math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/member"
	view "github.com/atoll-mesh/atoll/node/mesh/cluster"
	"github.com/atoll-mesh/atoll/node/record/webm"
)

// openAlone opens an archive in real time, and returns the channel of its stored recordings.
func openAlone(t *testing.T, store Location) (*Archive, <-chan Entry) {
	t.Helper()
	stored := make(chan Entry, 1)
	a, err := Open(Config{
		Settings: Settings{Store: store}, Spool: t.TempDir(),
		Self: "aaaaaaaaaa", Keyring: identity.NewKeyring(identity.NewSecret()), Network: member.Sockets{}, Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		Cluster:  view.NewView(view.Config{Name: "aaaaaaaaaa", Network: member.Sockets{}, Log: slog.Default(), Standalone: func() member.Meta { return member.Meta{} }}),
		OnStored: func(e Entry) { stored <- e },
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = a.Close(context.WithoutCancel(t.Context())) })
	return a, stored
}

// recordPast writes a recording that ends now, syncing as a recorder does.
func recordPast(t *testing.T, a *Archive, length time.Duration, bytesPerSecond int) *Part {
	t.Helper()
	part, err := a.Create(testID, testRoom)
	if err != nil {
		t.Fatal(err)
	}
	start := time.Now().Add(-length)
	r := &recorder{t: t, part: part, writer: webm.NewWriter(start), frame: make([]byte, bytesPerSecond)}
	_, _ = rand.Read(r.frame)
	for at := time.Minute; at <= length; at += time.Minute {
		r.flushTo(at)
		if err := part.Sync(); err != nil {
			t.Fatal(err)
		}
	}
	return part
}

func fetchRange(a *Archive, byteRange string) *httptest.ResponseRecorder {
	return getFrom(a, routePrefix+a.Link(time.Now(), testID).Token+"/"+fileWebM, "Range", byteRange)
}

func TestAnHourIsThereWithinFiveSeconds(t *testing.T) {
	a, stored := openAlone(t, Location{Folder: t.TempDir()})
	part := recordPast(t, a, time.Hour, 280_000)
	stopped := time.Now()
	if err := part.Close(true); err != nil {
		t.Fatal(err)
	}
	e := <-stored
	wantStatus(t, fetchRange(a, "bytes=-1000"), http.StatusPartialContent)
	took := time.Since(stopped)
	t.Logf("%v of %d bytes stored and fetched in %v", e.Duration, e.Bytes, took)
	if took > 5*time.Second || e.Duration != time.Hour {
		t.Fail()
	}
}

func TestThousandsAreListed(t *testing.T) {
	a, _ := openAlone(t, fillFolder(t, 5000))
	for _, cache := range []string{"cold", "warm"} {
		began := time.Now()
		listing, err := a.List(t.Context())
		t.Logf("%s: %d recordings in %v", cache, len(listing.Recordings), time.Since(began))
		if err != nil || len(listing.Recordings) != 5000 {
			t.Error(listing.Absent, err)
		}
	}
}

// startRclone serves a folder as S3 on loopback.
func startRclone(t *testing.T, dir string) (endpoint string) {
	t.Helper()
	if _, err := exec.LookPath("rclone"); err != nil {
		t.Skip("rclone is not installed")
	}
	cmd := exec.CommandContext(t.Context(), "rclone", "serve", "s3", "--config", "", "--cache-dir", t.TempDir(), "--addr", "127.0.0.1:0", "--auth-key", "key,secret", dir)
	log, err := cmd.StderrPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	address := regexp.MustCompile(`127\.0\.0\.1:[1-9]\d*`)
	for lines := bufio.NewScanner(log); endpoint == ""; endpoint = address.FindString(lines.Text()) {
		if !lines.Scan() {
			t.Fatal("rclone has ended")
		}
	}
	go func() { _, _ = io.Copy(io.Discard, log) }()
	return endpoint
}

func TestRclone(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "media"), 0o700); err != nil {
		t.Fatal(err)
	}
	good := S3{Endpoint: startRclone(t, dir), Bucket: "media", Prefix: "atoll", AccessKey: "key", SecretKey: "secret", Insecure: true}
	wrongKey, wrongBucket := good, good
	wrongKey.SecretKey, wrongBucket.Bucket = "wrong", "other"
	for cause, s3 := range map[string]S3{"SignatureDoesNotMatch": wrongKey, "NoSuchBucket": wrongBucket} {
		a, _ := openAlone(t, Location{S3: &s3})
		if err := a.Check(t.Context()); err == nil || !strings.Contains(err.Error(), cause) {
			t.Errorf("check: %v, want %s", err, cause)
		}
	}

	a, stored := openAlone(t, Location{S3: &good})
	if err := a.Check(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := recordPast(t, a, 2*time.Minute, 280_000).Close(true); err != nil {
		t.Fatal(err)
	}
	e := <-stored
	if err := a.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
	video, err := os.ReadFile(files(t, ".webm", dir)[0])
	if err != nil || int64(len(video)) != e.Bytes {
		t.Fatalf("%d of %d bytes: %v", len(video), e.Bytes, err)
	}
	b, _ := openAlone(t, Location{S3: &good})
	for header, want := range map[string][]byte{"bytes=0-": video, "bytes=9000000-9000099": video[9000000:9000100]} {
		if w := fetchRange(b, header); w.Code != http.StatusPartialContent || !bytes.Equal(w.Body.Bytes(), want) {
			t.Errorf("%s: status %d with %d bytes", header, w.Code, w.Body.Len())
		}
	}
	if listing, err := b.List(t.Context()); err != nil || len(listing.Recordings) != 1 || !reflect.DeepEqual(listing.Recordings[0], e) {
		t.Errorf("listing %+v: %v", listing, err)
	}
	if deletion, err := b.Delete(t.Context(), testID); err != nil || deletion.Absent != nil || files(t, ".webm", dir) != nil {
		t.Errorf("delete: %+v, %v", deletion, err)
	}
	fresh, _ := openAlone(t, Location{S3: &good})
	if deleted, err := fresh.store().Deleted(t.Context(), testID); !deleted {
		t.Errorf("no tombstone: %v", err)
	}
}

// Overlapping parts at three nodes are settled while nodes crash, stop and lose each other.
func TestRandomFailures(t *testing.T) {
	for range 100 {
		seed := mathrand.Uint64()
		t.Run(strconv.FormatUint(seed, 10), func(t *testing.T) {
			withEachFolder(t, func(t *testing.T, c *cluster, a, b, third *node) {
				random, nodes := mathrand.New(mathrand.NewPCG(seed, 0)), []*node{a, b, third}
				var parts []*recorder
				for _, n := range nodes {
					parts = append(parts, n.record(testID))
					pass(10 * time.Second)
				}
				for i, r := range parts {
					r.flushTo(15 * time.Second)
					if err := r.part.Close(i == 2); err != nil {
						t.Fatal(err)
					}
				}
				for range 12 {
					pass(time.Duration(random.Int64N(int64([]time.Duration{300 * time.Millisecond, 15 * time.Second}[random.IntN(2)]))))
					switch n, event := nodes[random.IntN(3)], random.IntN(4); {
					case n.alive.Err() != nil:
						n.start()
					case event == 0:
						n.shutDown()
					case event == 1:
						n.update(func() { n.apart = !n.apart })
					default:
						n.kill()
					}
				}
				for _, n := range nodes {
					if n.update(func() { n.apart = false }); n.alive.Err() != nil {
						n.start()
					}
				}
				pass(3 * time.Minute)
				c.wantFiles(1, 0)
				a.wantVideo(testID, 35*time.Second)
			})
		})
	}
}
