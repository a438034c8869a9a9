package doctor

import (
	"slices"
	"strings"
	"time"
)

// Certificate is what the HTTPS port shows.
type Certificate struct {
	Off           bool
	NotBefore     time.Time
	NotAfter      time.Time
	Names         []string // that it is for
	MissingNames  []string // names that clients use and that are not in it
	SelfSigned    bool     // by the node
	FromACME      bool     // by an authority, to all nodes (--acme)
	MissingIssuer string   // who signed it, when that one's certificate is missing beside it
	Untrusted     string   // why else the system's roots do not vouch for it
	UnknownIssuer string   // of a certificate that nobody vouches for and that stands alone in its file
}

// ExpiresSoon reports whether somebody should look after a certificate: those that are renewed automatically have been by then. That is
// two weeks before its end, or in the last quarter of a short life.
func ExpiresSoon(now, begins, ends time.Time) bool {
	return now.Before(ends) && ends.Sub(now) < min(14*24*time.Hour, ends.Sub(begins)/4)
}

func certificate(now time.Time, f Facts) []Check {
	c := f.Certificate
	if c.Off {
		return []Check{withoutTLS(now, f)}
	}
	if c.SelfSigned {
		return []Check{ownCertificate(now, f)}
	}
	ends, renew := "it ends on "+date(c.NotAfter), "renew --tls-cert; the node reads it again by itself"
	if c.FromACME {
		renew = "see the log of the nodes with --acme: they renew it"
	}
	all := renewal(now, f)
	switch left := c.NotAfter.Sub(now); {
	case left <= 0:
		all = append(all, Check{Status: Fail, Text: "browsers refuse the certificate: it ended on " + c.NotAfter.UTC().Format(time.DateOnly), Remedy: renew})
	case ExpiresSoon(now, c.NotBefore, c.NotAfter) && len(all) == 0 && !c.FromACME:
		all = append(all, Check{Status: Warn, Text: "the certificate ends soon: " + ends, Remedy: renew})
	}
	wanted := "get one for " + f.Domain + " and *." + f.Domain + " (--tls-cert)"
	switch next := f.ACME.Next; {
	case !c.FromACME:
		if len(c.MissingNames) == 1 && c.MissingNames[0] != f.Domain && !strings.HasSuffix(c.MissingNames[0], "."+f.Domain) {
			wanted = "get one that is also for " + c.MissingNames[0] + " (--tls-cert)"
		}
	case f.ACME.Last.Failures > 0:
		wanted = f.ACME.Last.Remedy()
	case slices.ContainsFunc(next.Names, func(name string) bool { return !slices.Contains(c.Names, name) }):
		wanted = "ask again later: " + string(next.By) + " orders one for " + strings.Join(next.Names, ", ") + when(now, next.At)
	default:
		wanted = "let the nodes answer DNS for " + f.Domain + " (--dns), or give each a name of its own (--node-url): then they order one with these names"
	}
	switch misses := strings.Join(c.MissingNames, ", "); {
	case slices.Contains(c.MissingNames, f.Domain):
		all = append(all, Check{Status: Fail, Text: "browsers refuse the certificate: it is for " + strings.Join(c.Names, ", ") + " and not for " + misses, Remedy: wanted})
	case len(c.MissingNames) > 0 && !f.Ports.Alone: // nobody chooses between nodes where there is one
		all = append(all, Check{Status: Warn, Text: "the certificate does not name " + misses + ": pages cannot measure this node and go to it by name", Remedy: wanted})
	}
	switch {
	case c.FromACME && c.Untrusted != "":
		if len(all) == 0 {
			all = append(all, Check{Status: Warn, Text: "this machine does not trust the certificate: " + c.Untrusted, Remedy: "install the root certificate of the authority of --acme on the clients"})
		}
	case c.MissingIssuer != "":
		all = append(all, Check{
			Status: Fail, Text: "telephones and programs refuse the certificate: half of its chain is missing, the certificate of " + c.MissingIssuer,
			Remedy: "give the file with the whole chain as --tls-cert: fullchain.pem, not cert.pem",
		})
	case c.UnknownIssuer != "" && len(all) == 0:
		all = append(all, Check{
			Status: Warn, Text: "this machine does not trust the certificate: its file lacks the rest of the chain, or " + c.UnknownIssuer + ", who signed it, is not known",
			Remedy: "give the file with the whole chain as --tls-cert: fullchain.pem, not cert.pem; an authority of your own must be known to the clients",
		})
	case c.Untrusted != "" && len(all) == 0:
		all = append(all, Check{Status: Warn, Text: "this machine does not trust the certificate: " + c.Untrusted, Remedy: "see that --tls-cert is from an authority that the clients know"})
	}
	if len(all) == 0 {
		all = append(all, Check{Status: OK, Text: "the certificate fits; " + ends})
	}
	return all
}

func withoutTLS(now time.Time, f Facts) Check {
	switch i := slices.IndexFunc(f.Proxy.Probes, func(v SiteProbe) bool { return v.answers() }); {
	case i >= 0:
		return Check{Status: OK, Text: "--https is off: a proxy does TLS for " + f.Proxy.Probes[i].Site}
	case now.Sub(f.Proxy.LastTLS) < signTime:
		return Check{Status: OK, Text: "--https is off: clients come by a proxy that does TLS"}
	case f.Domain == localhost:
		return Check{Status: OK, Text: "--https is off: browsers give camera and microphone to pages of localhost only"}
	}
	return Check{Status: Warn, Text: "--https is off: browsers give camera and microphone only to pages by TLS", Remedy: "let a reverse proxy do TLS in front of --http, or give --https :443"}
}
