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
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/atoll-mesh/atoll/node/record/archive/catalog"
	"github.com/atoll-mesh/atoll/node/record/archive/transfer"
)

const (
	// partSize is the memory that an upload takes. With the 10,000 parts that S3 allows, a file may have 80 GiB.
	partSize = 8 << 20
	// requestAttempts saves a long upload from a single failed request. The caller repeats whole operations.
	requestAttempts = 2
	abortTimeout    = 5 * time.Second
	// stallTimeout lets a server assemble the parts of a large file.
	stallTimeout = 2 * time.Minute
)

// S3 names a bucket. No other endpoint or source of credentials is ever used, and no proxy.
type S3 struct {
	Endpoint             string // host or host:port
	Region               string // if empty, the endpoint is asked
	Bucket, Prefix       string
	AccessKey, SecretKey string
	Insecure             bool // HTTP instead of HTTPS
}

// OpenS3 returns the store in a bucket, without contacting it.
func OpenS3(cfg S3, dial func(ctx context.Context, network, address string) (net.Conn, error)) (*Store, error) {
	if cfg.Endpoint == "" || cfg.Bucket == "" {
		return nil, errors.New("open the bucket for recordings: want an endpoint and a bucket")
	}
	transport := transfer.NewTransport(dial, stallTimeout)
	transport.MaxIdleConnsPerHost = parallelReads
	core, err := minio.NewCore(cfg.Endpoint, &minio.Options{
		Creds: credentials.NewStaticV4(cfg.AccessKey, cfg.SecretKey, ""), Secure: !cfg.Insecure, Region: cfg.Region,
		Transport: transport, MaxRetries: requestAttempts,
	})
	if err != nil {
		return nil, fmt.Errorf("open the bucket for recordings: %w", err)
	}
	core.SetS3EnableDualstack(false) // it would replace the host
	b := &bucket{core: core, transport: transport, name: cfg.Bucket}
	if prefix := strings.Trim(cfg.Prefix, "/"); prefix != "" {
		b.prefix = prefix + "/"
	}
	return &Store{backend: b, name: "s3://" + path.Join(cfg.Bucket, b.prefix) + " at " + cfg.Endpoint}, nil
}

type bucket struct {
	core         *minio.Core
	transport    *http.Transport
	name, prefix string
}

func (b *bucket) put(ctx context.Context, key string, content io.Reader, size int64) error {
	// Content-MD5 is the one check of integrity that every S3 server has.
	_, err := b.core.Client.PutObject(ctx, b.name, b.prefix+key, content, size, minio.PutObjectOptions{
		ContentType: catalog.Kind(path.Ext(key)).ContentType(), PartSize: partSize, SendContentMd5: true, DisableContentSha256: true,
	})
	if err != nil && size >= partSize {
		// The parts of an upload that was never completed are invisible, and are paid for.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abortTimeout)
		defer cancel()
		_ = b.core.RemoveIncompleteUpload(ctx, b.name, b.prefix+key) // the store may be away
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

func (b *bucket) remove(ctx context.Context, key string) error {
	if err := explain(b.core.RemoveObject(ctx, b.name, b.prefix+key, minio.RemoveObjectOptions{})); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

func (b *bucket) keys(ctx context.Context, id string) (keys []string, err error) {
	prefix := b.prefix + id + "/"
	if id == "" {
		prefix = b.prefix + "2" // IDs begin with the year; this skips the tombstones, and most of what else the bucket holds
	}
	for object := range b.core.ListObjectsIter(ctx, b.name, minio.ListObjectsOptions{Prefix: prefix, Recursive: true}) {
		if object.Err != nil {
			return nil, explain(object.Err)
		}
		key := strings.TrimPrefix(object.Key, b.prefix)
		if _, _, _, ok := parseKey(key); ok {
			keys = append(keys, key)
		}
	}
	return keys, ctx.Err() // the iterator ends silently when ctx does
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
