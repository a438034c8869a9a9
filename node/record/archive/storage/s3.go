package storage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
)

const (
	// partSize is the memory that an upload takes. With the 10,000 parts that S3 allows, a file may have 80 GiB.
	partSize = 8 << 20
	// requestAttempts is low because somebody waits. The caller repeats whole operations.
	requestAttempts = 2
	// uploadAttempts is for each part and file of a copy, since a failure repeats the whole copy. They are up to a second apart.
	uploadAttempts = 30
	abortTimeout   = 5 * time.Second
	// stallTimeout lets a server assemble the parts of a large file.
	stallTimeout = 2 * time.Minute
)

// errDeniedAsMissing is AWS's answer to a key that may list only some prefixes.
var errDeniedAsMissing = fmt.Errorf("%w, and is answered with AccessDenied", fs.ErrNotExist)

// S3 names a bucket. No proxy is used, and no other host but that of its [Role]. An endpoint of AWS stands for <bucket>.s3.<region>.amazonaws.com.
type S3 struct {
	Endpoint       string // host or host:port
	Region         string // if empty, the endpoint is asked
	Bucket, Prefix string
	Insecure       bool // HTTP instead of HTTPS

	AccessKey, SecretKey, SessionToken string
	Role                               Role // in place of the keys
}

// OpenS3 returns the store in a bucket, without contacting it.
func OpenS3(cfg S3, dial func(ctx context.Context, network, address string) (net.Conn, error)) (*Store, error) {
	if cfg.Endpoint == "" || cfg.Bucket == "" {
		return nil, errors.New("open the bucket for recordings: want an endpoint and a bucket")
	}
	b := &bucket{transport: newTransport(dial, stallTimeout), name: cfg.Bucket}
	b.transport.MaxIdleConnsPerHost = parallelReads
	creds := cfg.credentials(b.transport)
	open := func(attempts int) (*minio.Core, error) {
		core, err := minio.NewCore(cfg.Endpoint, &minio.Options{Creds: creds, Secure: !cfg.Insecure, Region: cfg.Region, Transport: b, MaxRetries: attempts})
		if err == nil {
			core.SetS3EnableDualstack(false) // it would be yet another host
		}
		return core, err
	}
	var err error
	if b.core, err = open(requestAttempts); err == nil {
		b.uploader, err = open(uploadAttempts)
	}
	if err != nil {
		return nil, fmt.Errorf("open the bucket for recordings: %w", err)
	}
	if prefix := strings.Trim(cfg.Prefix, "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	return &Store{backend: b, name: "s3://" + path.Join(cfg.Bucket, b.prefix) + " at " + cfg.Endpoint}, nil
}

type bucket struct {
	core, uploader *minio.Core
	transport      *http.Transport
	name, prefix   string
	throttled      atomic.Pointer[time.Time] // when the service last asked to slow down
}

// RoundTrip sees the failures that the client repeats by itself.
func (b *bucket) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := b.transport.RoundTrip(r)
	if err == nil && (response.StatusCode == http.StatusServiceUnavailable || response.StatusCode == http.StatusTooManyRequests) {
		b.throttled.Store(new(time.Now()))
	}
	return response, err
}

func (b *bucket) put(ctx context.Context, key string, content io.Reader, size int64) error {
	client := b.core
	if _, _, _, ofCopy := parseKey(key); ofCopy {
		client = b.uploader
	}
	// The parts of an upload that was never completed are invisible, and are paid for.
	abort := func() {
		if size >= partSize {
			ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
			defer cancel()
			_, _ = b.abortUploads(ctx, func(k string) bool { return k == key }, key) // else they go with the recording
		}
	}
	abort()
	// Content-MD5 is the one check of integrity that every S3 server has.
	_, err := client.Client.PutObject(ctx, b.name, b.prefix+key, content, size, minio.PutObjectOptions{
		ContentType: catalog.Kind(path.Ext(key)).ContentType(), PartSize: partSize, SendContentMd5: true, DisableContentSha256: true,
	})
	if err != nil {
		abort()
	}
	return explain(err)
}

func (b *bucket) get(ctx context.Context, key string, offset int64) (io.ReadCloser, error) {
	var options minio.GetObjectOptions
	if offset > 0 {
		if err := options.SetRange(offset, 0); err != nil {
			return nil, err
		}
	}
	body, _, header, err := b.core.GetObject(ctx, b.name, b.prefix+key, options)
	if minio.ToErrorResponse(err).Code == minio.AccessDenied {
		if found, listErr := b.listed(ctx, key); listErr == nil && !found {
			return nil, errDeniedAsMissing
		}
	}
	if err != nil {
		return nil, explain(err)
	}
	// The status does not tell whether a server has honoured the range: rclone does, and answers 200.
	if header.Get("Content-Range") == "" {
		if _, err := io.CopyN(io.Discard, body, offset); err != nil {
			return nil, errors.Join(err, body.Close())
		}
	}
	return body, nil
}

func (b *bucket) has(ctx context.Context, key string) (bool, error) {
	body, _, _, err := b.core.GetObject(ctx, b.name, b.prefix+key, minio.GetObjectOptions{})
	switch response := minio.ToErrorResponse(err); {
	case err == nil:
		return true, body.Close()
	case response.Code == minio.NoSuchKey:
		return false, nil
	case response.StatusCode == http.StatusForbidden: // it is missing, or archived
		return b.listed(ctx, key)
	}
	return false, explain(err)
}

func (b *bucket) listed(ctx context.Context, key string) (found bool, err error) {
	err = b.list(ctx, key, false, func(object minio.ObjectInfo) { found = found || object.Key == key })
	return found, err
}

// list visits the objects, or all their versions and delete markers, with keys relative to the store.
func (b *bucket) list(ctx context.Context, prefix string, versions bool, visit func(minio.ObjectInfo)) error {
	for object := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: b.prefix + prefix, Recursive: true, WithVersions: versions}) {
		if object.Err != nil {
			return explain(object.Err)
		}
		object.Key = strings.TrimPrefix(object.Key, b.prefix)
		visit(object)
	}
	return ctx.Err() // the iterator ends silently when ctx does
}

// allRecordings skips the tombstones, and most of what else the bucket holds, because IDs begin with the year.
const allRecordings = "2"

func (b *bucket) keys(ctx context.Context, id string) (keys []string, archived []Unreadable, err error) {
	prefix := id + "/"
	if id == "" {
		prefix = allRecordings
	}
	err = b.list(ctx, prefix, false, func(object minio.ObjectInfo) {
		_, _, kind, ok := parseKey(object.Key)
		if !ok {
			return
		}
		keys = append(keys, object.Key)
		if class := object.StorageClass; kind == catalog.Video && (class == "GLACIER" || class == "DEEP_ARCHIVE") {
			archived = append(archived, Unreadable{Key: object.Key, Err: errors.New("it is archived in " + class)})
		}
	})
	return keys, archived, err
}

func (b *bucket) close() { b.transport.CloseIdleConnections() }

// explain adds the code of an S3 error, which says more than its message.
func explain(err error) error {
	switch code := minio.ToErrorResponse(err).Code; code {
	case "":
		return err
	case minio.NoSuchKey:
		return fs.ErrNotExist
	default:
		return fmt.Errorf("%s: %w", code, err)
	}
}

// passing reports whether the same request may succeed later, as opposed to one that the service refuses or does not know.
func passing(err error) bool {
	if response, ok := errors.AsType[minio.ErrorResponse](err); ok {
		status := response.StatusCode
		isServerError := status >= http.StatusInternalServerError && status != http.StatusNotImplemented
		hasExpired := response.Code == "RequestTimeout" || response.Code == "ExpiredToken"
		asksForRetry := status == http.StatusTooManyRequests || status == http.StatusRequestTimeout
		return isServerError || hasExpired || asksForRetry
	}
	if errors.As(err, new(*fs.PathError)) { // an Errno would pass for a net.Error
		return errors.Is(err, errNoCredentials)
	}
	isInterrupted := errors.Is(err, context.Canceled) || errors.Is(err, io.ErrUnexpectedEOF)
	return isInterrupted || errors.As(err, new(net.Error)) || errors.Is(err, errNoCredentials)
}
