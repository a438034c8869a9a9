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

// largest bounds a PEM file: a chain and a key take a few kilobytes.
const largest = 1 << 20

// FromFiles returns the certificate of two PEM files: a certificate with its chain, and its key. They may be one file. The
// error names the file and what is wrong with it. A certificate that clients would refuse is used all the same and logged.
func FromFiles(certFile, keyFile, domain string, log *slog.Logger) (*Store, error) {
	s, err := open(&files{cert: certFile, key: keyFile, domain: domain, log: log}, time.Now, log)
	if err != nil {
		return nil, err
	}
	s.pause = never
	return s, nil
}

type files struct {
	cert, key string
	domain    string
	log       *slog.Logger
	chain     [][]byte // in use
}

func (f *files) next(at time.Time) (*tls.Certificate, error) {
	certificate, err := load(f.cert, f.key)
	if err != nil {
		return nil, err
	}
	if slices.EqualFunc(certificate.Certificate, f.chain, bytes.Equal) {
		return nil, nil
	}
	f.chain = certificate.Certificate
	for _, flaw := range flaws(certificate, f.domain, at) {
		f.log.Warn("clients refuse the certificate", "file", f.cert, "why", flaw)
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
	return match(certFile, certificates, keyFile, keys)
}

func read(path string) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer func() { _ = file.Close() }()
	contents, err := io.ReadAll(io.LimitReader(file, largest+1))
	if err != nil {
		return nil, err
	}
	if len(contents) > largest {
		return nil, &fs.PathError{Op: "read", Path: path, Err: errors.New("too large for a PEM file")}
	}
	return contents, nil
}
