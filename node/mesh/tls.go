package mesh

import (
	"crypto/tls"

	"github.com/atoll-mesh/atoll/cascade/identity"
)

// Certificate returns this node's certificate from the cluster's CA.
func (m *Mesh) Certificate() (*tls.Certificate, error) { return m.links.Certificate() }

// ClientTLS returns the configuration for another node's HTTPS port. It accepts only that node.
func (m *Mesh) ClientTLS(peer identity.Name) *tls.Config { return m.links.ClientTLS(peer) }
