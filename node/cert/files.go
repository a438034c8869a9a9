package cert

import (
	"bytes"
	"crypto/tls"
	"errors"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"slices"
	"time"
)

// maxFileSize bounds a PEM file. A chain and a key take a few kilobytes.
const maxFileSize = 1 << 20

// FromFiles loads a certificate chain and its key from two PEM files, which may be the same file. The error names the
// file and its problem. A certificate that clients would reject is used anyway, with a warning in the log.
func FromFiles(certFile, keyFile, domain string, log *slog.Logger) (*Store, error) {
	s, err := open(&fileSource{cert: certFile, key: keyFile, domain: domain, log: log}, time.Now, log)
	if err != nil {
		return nil, err
	}
	s.interval = never
	return s, nil
}

type fileSource struct {
	cert, key string
	domain    string
	log       *slog.Logger
	chain     [][]byte // in use
}

func (f *fileSource) next(at time.Time) (*tls.Certificate, error) {
	certificate, err := load(f.cert, f.key)
	if err != nil {
		return nil, err
	}
	if slices.EqualFunc(certificate.Certificate, f.chain, bytes.Equal) {
		return nil, nil
	}
	f.chain = certificate.Certificate
	for _, problem := range problems(certificate, f.domain, at) {
		f.log.Warn("clients will refuse the certificate", "file", f.cert, "why", problem)
	}
	return certificate, nil
}

func load(certFile, keyFile string) (*tls.Certificate, error) {
	certificates, err := read(certFile)
	if err != nil {
		return nil, err
	}
	keys, err := read(keyFile)
	if err != nil {
		return nil, err
	}
	return parsePair(certFile, certificates, keyFile, keys)
}

func read(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, maxFileSize+1))
	if err != nil {
		return nil, err
	}
	if len(contents) > maxFileSize {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("too large for a PEM file")}
	}
	return contents, nil
}
