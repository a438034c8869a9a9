package tlscert

import (
	"crypto/x509"
	"time"

	"github.com/atoll-mesh/atoll/node/cert"
	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// Facts describes the certificate for browsers. The fields are those of doctor.Certificate.
type Facts struct {
	Off                                     bool
	NotBefore, NotAfter                     time.Time
	Names, MissingNames                     []string
	SelfSigned, FromACME                    bool
	MissingIssuer, Untrusted, UnknownIssuer string
}

// Orders returns the last ACME order and the plan for the next.
func (s *Service) Orders() (issuance.Order, issuance.Plan) {
	state := s.cfg.ACME.State()
	return state.Last, state.Plan
}

// Facts examines the current certificate.
func (s *Service) Facts() Facts {
	chain := s.Current()
	if chain == nil {
		return Facts{Off: true}
	}
	leaf := chain.Leaf
	f := Facts{NotBefore: leaf.NotBefore, NotAfter: leaf.NotAfter, SelfSigned: s.cfg.CertFile == "", Names: leaf.DNSNames}
	if f.SelfSigned && chain == s.cfg.ACME.Certificate() {
		f.SelfSigned = false
		f.FromACME = true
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
