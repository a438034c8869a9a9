package doctor

import (
	"slices"
	"strings"
	"time"
)

// Certificate describes the certificate of the HTTPS port.
type Certificate struct {
	Off           bool
	NotBefore     time.Time
	NotAfter      time.Time
	Names         []string // that it covers
	MissingNames  []string // that clients use and it does not cover
	SelfSigned    bool     // by the node
	FromACME      bool     // issued to the cluster by a CA (--acme)
	MissingIssuer string   // the issuer, if its certificate is missing from the chain
	Untrusted     string   // any other reason why the system's roots do not trust it
	UnknownIssuer string   // the issuer of an untrusted certificate that has no chain in its file
}

// ExpiresSoon reports whether a certificate needs attention, because automatic renewal would have replaced it by now:
// two weeks before expiry, or in the last quarter of a short lifetime.
func ExpiresSoon(now, begins, ends time.Time) bool {
	return now.Before(ends) && ends.Sub(now) < min(14*24*time.Hour, ends.Sub(begins)/4)
}

func checkCertificate(now time.Time, f Facts) []Check {
	c := f.Certificate
	if c.Off {
		return []Check{checkWithoutTLS(now, f)}
	}
	if c.SelfSigned {
		return []Check{checkSelfSigned(now, f)}
	}
	expiry, renew := "it ends on "+date(c.NotAfter), "renew --tls-cert; the node reads it again by itself"
	if c.FromACME {
		renew = "see the log of the nodes with --acme: they renew it"
	}
	all := checkRenewal(now, f)
	switch left := c.NotAfter.Sub(now); {
	case left <= 0:
		all = append(all, Check{Status: Fail, Text: "browsers refuse the certificate: it ended on " + c.NotAfter.UTC().Format(time.DateOnly), Remedy: renew})
	case ExpiresSoon(now, c.NotBefore, c.NotAfter) && len(all) == 0 && !c.FromACME:
		all = append(all, Check{Status: Warn, Text: "the certificate ends soon: " + expiry, Remedy: renew})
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
	switch missing := strings.Join(c.MissingNames, ", "); {
	case slices.Contains(c.MissingNames, f.Domain):
		all = append(all, Check{Status: Fail, Text: "browsers refuse the certificate: it is for " + strings.Join(c.Names, ", ") + " and not for " + missing, Remedy: wanted})
	case len(c.MissingNames) > 0 && !f.Ports.Alone: // pages need the node names only to choose between nodes
		all = append(all, Check{Status: Warn, Text: "the certificate does not name " + missing + ": pages cannot measure this node and go to it by name", Remedy: wanted})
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
		all = append(all, Check{Status: OK, Text: "the certificate fits; " + expiry})
	}
	return all
}

func checkWithoutTLS(now time.Time, f Facts) Check {
	switch i := slices.IndexFunc(f.Proxy.Probes, func(v SiteProbe) bool { return v.responded() }); {
	case i >= 0:
		return Check{Status: OK, Text: "--https is off: a proxy does TLS for " + f.Proxy.Probes[i].Site}
	case now.Sub(f.Proxy.LastTLS) < incidentTTL:
		return Check{Status: OK, Text: "--https is off: clients come by a proxy that does TLS"}
	case f.Domain == localhost:
		return Check{Status: OK, Text: "--https is off: browsers give camera and microphone to pages of localhost only"}
	}
	return Check{Status: Warn, Text: "--https is off: browsers give camera and microphone only to pages by TLS", Remedy: "let a reverse proxy do TLS in front of --http, or give --https :443"}
}
