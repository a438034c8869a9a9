package issuance

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// Failure kinds in addition to those of RFC 8555 6.7.
const (
	CAUnreachable  = "away"           // the CA did not respond
	CAUntrusted    = "untrusted"      // the directory's certificate has no trusted root
	AccountRefused = "accountRefused" // the CA refuses the account or its binding
	InvalidProfile = "invalidProfile" // the CA does not offer the profile
)

// Remedy tells the operator what to do about a failed order.
func (o Order) Remedy() string {
	if len(o.Names) == 0 {
		return ""
	}
	domain := o.Names[0]
	switch o.Problem {
	case CAUnreachable:
		return "check that the nodes can reach " + o.Directory + "; it may be down for a while"
	case "rateLimited":
		return "no action needed: the nodes wait as long as the CA requires"
	case CAUntrusted:
		return "set --acme-ca-file to the root certificate of " + CAName(o.Directory)
	case "caa":
		return o.caaRemedy()
	case "rejectedIdentifier", "unsupportedIdentifier":
		return "set --domain to a public name, or --acme to a CA that issues certificates for " + domain
	case "externalAccountRequired":
		return "create an account on the CA's site, and set its External Account Binding values as --acme-eab-id and --acme-eab-key-file"
	case AccountRefused:
		return "compare --acme-eab-id and --acme-eab-key-file with the CA's site, or get new ones there: some CAs accept them only once"
	case "invalidContact", "unsupportedContact":
		return "set --acme-email to an address that the CA accepts"
	case InvalidProfile:
		return "set --acme-profile to a profile that the CA offers, or omit it"
	case "dns", "unauthorized", "connection", "tls", "incorrectResponse", "compound":
		var steps []string
		hosts := o.Names
		if HasWildcard(o.Names) {
			steps = append(steps, "delegate "+domain+" to the nodes, and open port 53 of those with --dns to the Internet, for UDP and TCP")
			hosts = slices.DeleteFunc(slices.Clone(hosts), func(name string) bool { return strings.TrimPrefix(name, "*.") == domain })
		}
		if len(hosts) > 0 {
			steps = append(steps, "point the records of "+strings.Join(hosts, ", ")+" at the nodes, and open port 443 (--https :443) or 80 (--http :80) there to the Internet")
		}
		return strings.Join(steps, "; ")
	}
	return "read the CA's error message"
}

// caaRemedy names the record that authorizes the CA. Its value is not the host of the directory (RFC 8555 7.1.1).
func (o Order) caaRemedy() string {
	remedy := "make the CAA records of " + strings.Join(o.Names, ", ") + " and their parent domains allow the CA, under the name that its documentation gives"
	if len(o.CAA) > 0 {
		remedy = "add the record CAA 0 issue " + strconv.Quote(o.CAA[0]) + " to the CAA records of " + strings.Join(o.Names, ", ") + " or of their parent domains"
	}
	if HasWildcard(o.Names) {
		remedy += "; where there are issuewild records, add one of those too"
	}
	return remedy
}

// CAName returns the host name by which people know a CA.
func CAName(directory string) string {
	u, err := url.Parse(directory)
	if err != nil {
		return directory
	}
	return strings.TrimPrefix(u.Hostname(), "www.")
}
