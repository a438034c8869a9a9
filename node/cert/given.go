package cert

import (
	"crypto/tls"
	"log/slog"
	"net/netip"
	"time"
)

// Managed returns the certificate that latest gives, and the node's own (see [SelfSigned]) as long as that is nil.
func Managed(latest func() *tls.Certificate, folder Folder, names []string, addresses []netip.Addr, log *slog.Logger) (*Store, error) {
	s, err := open(&given{latest: latest, own: newSigner(folder, names, addresses, log)}, time.Now, log)
	if err != nil {
		return nil, err
	}
	s.pause = briefly
	return s, nil
}

type given struct {
	latest func() *tls.Certificate
	before *tls.Certificate
	own    source
}

func (g *given) next(now time.Time) (*tls.Certificate, error) {
	latest := g.latest()
	if latest == nil && g.before == nil {
		return g.own.next(now)
	}
	if latest == nil || latest == g.before {
		return nil, nil
	}
	g.before = latest
	return latest, nil
}
