package cert

import (
	"crypto/tls"
	"log/slog"
	"net/netip"
	"time"
)

// Managed returns a store with the certificate that latest returns. While that is nil, the store uses a self-signed
// certificate for localhost, names and addresses, which it keeps in folder.
func Managed(latest func() *tls.Certificate, folder Folder, names []string, addresses []netip.Addr, log *slog.Logger) (*Store, error) {
	s, err := open(&managedSource{latest: latest, selfSigned: newSigner(folder, names, addresses, log)}, time.Now, log)
	if err != nil {
		return nil, err
	}
	s.interval = memoryCheckInterval
	return s, nil
}

type managedSource struct {
	latest     func() *tls.Certificate
	current    *tls.Certificate
	selfSigned source
}

func (g *managedSource) next(now time.Time) (*tls.Certificate, error) {
	latest := g.latest()
	if latest == nil && g.current == nil {
		return g.selfSigned.next(now)
	}
	if latest == nil || latest == g.current {
		return nil, nil
	}
	g.current = latest
	return latest, nil
}
