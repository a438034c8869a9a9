package cert

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/node/data"
)

const (
	// lifetime is the longest that browsers accept from public CAs, so a user who trusts this certificate is asked
	// again as rarely.
	lifetime = 397 * 24 * time.Hour
	// renewBefore is how long before its expiry a certificate is replaced.
	renewBefore = 30 * 24 * time.Hour
	// clockSkew backdates the certificate for clients whose clocks are behind.
	clockSkew = 24 * time.Hour
	// selfSignedFile holds the certificate and its key.
	selfSignedFile = "selfsigned.pem"
)

// Folder stores the self-signed certificate.
type Folder interface {
	// Read returns the contents of a file, or fs.ErrNotExist.
	Read(name string) ([]byte, error)
	// Write replaces a file atomically, readable only by its owner.
	Write(name string, contents []byte) error
}

func newSigner(folder Folder, names []string, addresses []netip.Addr, log *slog.Logger) *signer {
	s := &signer{folder: folder, log: log}
	for _, name := range append([]string{"localhost"}, names...) {
		if !slices.Contains(s.names, name) {
			s.names = append(s.names, name)
		}
	}
	loopback := []netip.Addr{netip.AddrFrom4([4]byte{127, 0, 0, 1}), netip.IPv6Loopback()}
	for _, a := range append(loopback, addresses...) {
		a = a.Unmap().WithZone("")
		if !slices.Contains(s.addresses, a) {
			s.addresses = append(s.addresses, a)
		}
	}
	return s
}

type signer struct {
	folder    Folder
	names     []string
	addresses []netip.Addr
	log       *slog.Logger
	current   *tls.Certificate
}

func (s *signer) next(now time.Time) (*tls.Certificate, error) {
	if s.current != nil && s.usable(s.current, now) {
		return nil, nil
	}
	if s.current == nil {
		stored, err := s.load()
		if err != nil {
			return nil, err
		}
		if stored != nil && s.usable(stored, now) {
			s.current = stored
			return stored, nil
		}
	}
	contents, err := s.sign(now)
	if err != nil {
		return nil, fmt.Errorf("create a certificate: %w", err)
	}
	pair, err := tls.X509KeyPair(contents, contents)
	if err != nil {
		return nil, fmt.Errorf("create a certificate: %w", err)
	}
	if err := s.folder.Write(selfSignedFile, contents); data.Full(err) {
		s.log.Warn("the new self-signed certificate cannot be saved; the next start creates another", "error", err)
	} else if err != nil {
		return nil, fmt.Errorf("save the new certificate: %w", err)
	}
	s.current = &pair
	return &pair, nil
}

// load returns the stored certificate, or nil. A corrupt one is ignored, because a new one can be created.
func (s *signer) load() (*tls.Certificate, error) {
	contents, err := s.folder.Read(selfSignedFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the certificate: %w", err)
	}
	pair, err := tls.X509KeyPair(contents, contents)
	if err != nil {
		s.log.Warn("the certificate in the data folder is corrupt and is replaced", "file", selfSignedFile, "error", err)
		return nil, nil
	}
	return &pair, nil
}

// usable reports whether a certificate covers all names and is not about to expire.
func (s *signer) usable(c *tls.Certificate, now time.Time) bool {
	if now.Before(c.Leaf.NotBefore) || now.After(c.Leaf.NotAfter.Add(-renewBefore)) {
		return false
	}
	for _, name := range s.names {
		if !slices.Contains(c.Leaf.DNSNames, name) {
			return false
		}
	}
	for _, a := range s.addresses {
		if c.Leaf.VerifyHostname(a.String()) != nil {
			return false
		}
	}
	return true
}

func (s *signer) sign(now time.Time) ([]byte, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, err
	}
	template := &x509.Certificate{
		Subject:               pkix.Name{CommonName: "Atoll node"},
		NotBefore:             now.Add(-clockSkew),
		NotAfter:              now.Add(lifetime - clockSkew),
		DNSNames:              s.names,
		KeyUsage:              x509.KeyUsageDigitalSignature,
		ExtKeyUsage:           []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth},
		BasicConstraintsValid: true,
	}
	for _, a := range s.addresses {
		template.IPAddresses = append(template.IPAddresses, net.IP(a.AsSlice()))
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, err
	}
	keyDER, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	var contents bytes.Buffer
	for _, block := range []*pem.Block{{Type: "CERTIFICATE", Bytes: der}, {Type: "PRIVATE KEY", Bytes: keyDER}} {
		if err := pem.Encode(&contents, block); err != nil {
			return nil, err
		}
	}
	return contents.Bytes(), nil
}
