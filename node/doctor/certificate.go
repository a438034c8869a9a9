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
func ExpiresSoon(now, notBefore, notAfter time.Time) bool {
	return now.Before(notAfter) && notAfter.Sub(now) < min(14*24*time.Hour, notAfter.Sub(notBefore)/4)
}

func checkCertificate(now time.Time, f Facts) []Check {
	c := f.Certificate
	if c.Off {
		return []Check{checkWithoutTLS(now, f)}
	}
	if c.SelfSigned {
		return []Check{checkSelfSigned(now, f)}
	}
	expiry, renew := "it expires on "+date(c.NotAfter), "renew --tls-cert; the node reloads it automatically"
	if c.FromACME {
		renew = "check the logs of the nodes with --acme, which renew it"
	}
	all := checkRenewal(now, f)
	switch left := c.NotAfter.Sub(now); {
	case left <= 0:
		all = append(all, Check{Status: Fail, Text: "browsers refuse the certificate: it expired on " + c.NotAfter.UTC().Format(time.DateOnly), Remedy: renew})
	case ExpiresSoon(now, c.NotBefore, c.NotAfter) && len(all) == 0 && !c.FromACME:
		all = append(all, Check{Status: Warn, Text: "the certificate expires soon: " + expiry, Remedy: renew})
	}
	wanted := "get one for " + f.Domain + " and *." + f.Domain + " (--tls-cert)"
	switch next := f.ACME.Next; {
	case !c.FromACME:
		if len(c.MissingNames) == 1 && c.MissingNames[0] != f.Domain && !strings.HasSuffix(c.MissingNames[0], "."+f.Domain) {
			wanted = "get one that also covers " + c.MissingNames[0] + " (--tls-cert)"
		}
	case len(next.Omitted) > 0 && !slices.Contains(c.MissingNames, f.Domain):
		wanted = useWildcard(f)
	case f.ACME.Last.Failures > 0:
		wanted = f.ACME.Last.Remedy()
	case slices.ContainsFunc(next.Names, func(name string) bool { return !slices.Contains(c.Names, name) }):
		wanted = "check again later: " + string(next.By) + " orders one for " + strings.Join(next.Names, ", ") + when(now, next.At)
	default:
		wanted = "make the nodes serve DNS for " + f.Domain + " (--dns), or give each its own name (--node-url): they then order a certificate with these names"
	}
	switch missing := strings.Join(c.MissingNames, ", "); {
	case slices.Contains(c.MissingNames, f.Domain):
		all = append(all, Check{Status: Fail, Text: "browsers refuse the certificate: it is for " + strings.Join(c.Names, ", ") + " and not for " + missing, Remedy: wanted})
	case len(c.MissingNames) > 0 && !f.Ports.Alone: // pages need the node names only to choose between nodes
		all = append(all, Check{Status: Warn, Text: "the certificate does not cover " + missing + ": browsers cannot measure their latency to this node or connect to it by name", Remedy: wanted})
	}
	switch {
	case c.FromACME && c.Untrusted != "":
		if len(all) == 0 {
			all = append(all, Check{Status: Warn, Text: "this machine does not trust the certificate: " + c.Untrusted, Remedy: "install the root certificate of the --acme CA on the clients"})
		}
	case c.MissingIssuer != "":
		all = append(all, Check{
			Status: Fail, Text: "phones and non-browser clients refuse the certificate: its chain lacks the certificate of " + c.MissingIssuer,
			Remedy: "set --tls-cert to the file with the whole chain: fullchain.pem, not cert.pem",
		})
	case c.UnknownIssuer != "" && len(all) == 0:
		all = append(all, Check{
			Status: Warn, Text: "this machine does not trust the certificate: its file lacks the rest of the chain, or its issuer " + c.UnknownIssuer + " is unknown",
			Remedy: "set --tls-cert to the file with the whole chain: fullchain.pem, not cert.pem; the clients must trust a private CA",
		})
	case c.Untrusted != "" && len(all) == 0:
		all = append(all, Check{Status: Warn, Text: "this machine does not trust the certificate: " + c.Untrusted, Remedy: "check that --tls-cert is from a CA that the clients trust"})
	}
	all = append(all, checkOmittedNames(f)...)
	if len(all) == 0 {
		all = append(all, Check{Status: OK, Text: "the certificate is valid; " + expiry})
	}
	return all
}

func checkWithoutTLS(now time.Time, f Facts) Check {
	switch i := slices.IndexFunc(f.Proxy.Probes, func(v SiteProbe) bool { return v.responded() }); {
	case i >= 0:
		return Check{Status: OK, Text: "--https is off: a proxy terminates TLS for " + f.Proxy.Probes[i].Site}
	case now.Sub(f.Proxy.LastTLS) < incidentTTL:
		return Check{Status: OK, Text: "--https is off: clients connect through a proxy that terminates TLS"}
	case f.Domain == localhost:
		return Check{Status: OK, Text: "--https is off: browsers allow camera and microphone only on localhost"}
	}
	return Check{Status: Warn, Text: "--https is off: browsers allow camera and microphone only over HTTPS", Remedy: "terminate TLS at a reverse proxy in front of --http, or set --https :443"}
}
