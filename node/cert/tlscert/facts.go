package tlscert

import (
	"crypto/x509"

	"github.com/atoll-mesh/atoll/node/cert"
	"github.com/atoll-mesh/atoll/node/doctor"
)

// Facts describes the certificate for browsers and the state of ACME orders to the doctor.
func (s *Service) Facts() (doctor.Certificate, doctor.ACME) {
	state := s.cfg.ACME.State()
	return s.certificateFacts(), doctor.ACME{Last: state.Last, Next: state.Plan}
}

func (s *Service) certificateFacts() doctor.Certificate {
	chain := s.Current()
	if chain == nil {
		return doctor.Certificate{Off: true}
	}
	leaf := chain.Leaf
	f := doctor.Certificate{NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter, SelfSigned: s.cfg.CertFile == "", Names: leaf.DNSNames}
	if f.SelfSigned && chain == s.cfg.ACME.Certificate() {
		f.SelfSigned, f.FromACME = false, true
	}
	for _, name := range s.requiredNames() {
		if name != string(s.cfg.Name)+".localhost" && leaf.VerifyHostname(name) != nil {
			f.MissingNames = append(f.MissingNames, name)
		}
	}
	if cert.LacksChain(chain) {
		f.MissingIssuer = leaf.Issuer.CommonName
		return f
	}
	intermediates := x509.NewCertPool()
	for _, der := range chain.Certificate[1:] {
		if c, err := x509.ParseCertificate(der); err == nil {
			intermediates.AddCert(c)
		}
	}
	if _, err := leaf.Verify(x509.VerifyOptions{Intermediates: intermediates}); err != nil {
		f.Untrusted = err.Error()
		if len(chain.Certificate) == 1 && leaf.Issuer.String() != leaf.Subject.String() {
			f.UnknownIssuer = leaf.Issuer.CommonName
		}
	}
	return f
}
