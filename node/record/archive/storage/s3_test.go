package storage

import (
	"bufio"
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/tools/testfile"
)

func spooled(t *testing.T, content string) *os.File {
	file := must(os.Open(testfile.Temp(t, "spooled", content)))
	t.Cleanup(func() { _ = file.Close() })
	return file
}

func TestOpenS3NeedsAnEndpointAndABucket(t *testing.T) {
	for cfg, want := range map[S3]string{{Bucket: "media"}: "want an", {Endpoint: "s3.test"}: "want an", {Endpoint: "s3.test/a", Bucket: "media"}: "^open"} {
		wantError(t, errorOf(OpenS3(cfg, noNetwork)), want)
	}
}

func TestPutWritesTheRecordLast(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		r := catalog.Record{ID: id, Tag: tag, Bytes: 5, TracksBytes: 6, TimelineBytes: 8}
		wantError(t, s.Put(t.Context(), r, spooled(t, "video"), spooled(t, "tracks"), spooled(t, "timeline"), []byte("cues")), "")
		equal(t, "files", b.versions, ofCopy(".vtt@null .webm@null .tracks@null .jsonl@null .json@null"))
		equal(t, "requests", len(b.take("")), 5)
		for _, b.header = range []http.Header{nil, {"Accept-Ranges": {"none"}}} {
			for kind, want := range map[catalog.Kind]string{".webm": "ideo", ".tracks": "racks", ".jsonl": "imeline", ".vtt": "ues"} {
				equal(t, "from the second byte on", string(must(io.ReadAll(must(s.Open(t.Context(), id, tag, kind, 1))))), want)
			}
			wantError(t, errorOf(s.Open(t.Context(), id, tag, catalog.Video, 6)), map[bool]string{true: "416", false: "EOF"}[b.header == nil])
		}
	})
}

func TestOnlyTheFilesOfACopyGetManyAttempts(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		b.faults = faults{"": busy}
		wantError(t, s.Put(t.Context(), catalog.Record{ID: id, Tag: tag}, nil, nil, nil, []byte("cues")), "^write to .*SlowDown")
		equal(t, "attempts for a copy", len(b.take("")), 30)
		wantError(t, s.MarkDeleted(t.Context(), id), "^write to .*SlowDown")
		equal(t, "attempts for a tombstone", len(b.take("")), 2)
	})
}

func TestLargeUploadIsAbortedBeforeItAndAfterAFailure(t *testing.T) {
	for size, want := range map[int64]time.Duration{8<<20 - 1: 0, 8 << 20: 10 * time.Second} {
		inBucket(t, func(t *testing.T, s *Store, b *service) {
			b.uploads, b.faults = []string{video + ".old", video}, faults{"^abort.*webm$": hangs}
			start := time.Now()
			wantError(t, s.backend.put(canceled(t), video, spooled(t, ""), size), ".")
			equal(t, "the time for two aborts", time.Since(start), want)
			equal(t, "uploads", len(b.uploads), 2)
		})
	}
}

func canceled(t *testing.T) context.Context {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	return ctx
}

func TestListingTellsAMissingFileFromARefusedOne(t *testing.T) {
	inBucket(t, func(t *testing.T, s *Store, b *service) {
		ctx := t.Context()
		wantError(t, errors.Join(s.MarkDeleted(ctx, id), s.MarkRevoked(ctx, "aa"), s.MarkRevoked(ctx, "aab")), "")
		equal(t, "files", b.versions, []string{".deleted/" + id + "@null", ".revoked/aa@null", ".revoked/aab@null"})
		b.addCopy(id, tag)
		for _, b.faults = range []faults{{"^list": denied}, {"^get": denied}} {
			marked := []bool{must(s.Deleted(ctx, id)), must(s.Deleted(ctx, otherID)), must(s.Revoked(ctx, "aa")), must(s.Revoked(ctx, "a"))}
			equal(t, "marked", marked, []bool{true, false, true, false})
			wantError(t, errorOf(s.Open(ctx, id, tag, catalog.Tracks, 0)), "file does not exist")
		}
		wantError(t, errorOf(s.Open(ctx, id, tag, catalog.Video, 0)), "test: AccessDenied")
		b.faults = faults{"": denied}
		wantError(t, errorOf(s.Open(ctx, id, tag, catalog.Tracks, 0)), "test: AccessDenied")
		wantError(t, errorOf(s.Revoked(ctx, "aa")), "AccessDenied")
	})
}

func TestSilentServerIsGivenTwoMinutes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cfg, start := testBucket, time.Now()
		cfg.Insecure = true
		s := must(OpenS3(cfg, func(context.Context, string, string) (net.Conn, error) {
			conn, _ := net.Pipe()
			return conn, nil
		}))
		wantError(t, errorOf(s.Deleted(t.Context(), id)), ".")
		equal(t, "the time for two attempts", time.Since(start).Truncate(2*time.Second), 4*time.Minute)
	})
}

func TestSixteenConnectionsStayOpenUntilClose(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var open atomic.Int32
		cfg := testBucket
		cfg.Insecure, cfg.Prefix = true, ""
		s := must(OpenS3(cfg, func(context.Context, string, string) (net.Conn, error) {
			client, server := net.Pipe()
			go func() {
				open.Add(1)
				defer open.Add(-1)
				equal(t, "the path without a prefix", must(http.ReadRequest(bufio.NewReader(server))).URL.Path, "/media/.deleted/"+id)
				time.Sleep(time.Second)
				_, _ = io.WriteString(server, "HTTP/1.1 404 Not Found\r\nContent-Length: 0\r\n\r\n")
				_, _ = io.Copy(io.Discard, server)
			}()
			return client, nil
		}))
		for range 17 {
			go func() { equal(t, "deleted", must(s.Deleted(t.Context(), id)), false) }()
		}
		time.Sleep(2 * time.Second)
		equal(t, "idle connections", open.Load(), 16)
		s.Close()
		synctest.Wait()
		equal(t, "connections after Close", open.Load(), 0)
	})
}

func TestFailuresOfTheStorePassAndThoseOfAFileDoNot(t *testing.T) {
	type response = minio.ErrorResponse
	damaged := &fs.PathError{Err: syscall.EIO}
	for want, errs := range map[bool][]error{
		true: {
			response{StatusCode: 500},
			response{StatusCode: 429},
			response{StatusCode: 408},
			response{Code: "RequestTimeout"},
			response{Code: "ExpiredToken"},
			context.DeadlineExceeded, context.Canceled, io.ErrUnexpectedEOF, errNoCredentials, errors.Join(errNoCredentials, damaged),
		},
		false: {response{StatusCode: 501}, response{StatusCode: 499}, damaged, fs.ErrNotExist},
	} {
		for _, err := range errs {
			equal(t, err.Error(), Unreadable{Err: err}.Passing(), want)
		}
	}
}
