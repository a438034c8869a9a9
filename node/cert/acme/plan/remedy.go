package plan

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
		return "see that the nodes can open " + o.Directory + "; it may be down for a while"
	case "rateLimited":
		return "nothing is to be done: the nodes wait as long as the authority wants them to"
	case CAUntrusted:
		return "give the root certificate of " + CAName(o.Directory) + " as --acme-ca-file"
	case "caa":
		return o.caaRemedy()
	case "rejectedIdentifier", "unsupportedIdentifier":
		return "give --domain a public name, or --acme an authority that certifies " + domain
	case "externalAccountRequired":
		return "make an account on the authority's site, and give its values for External Account Binding as --acme-eab-id and --acme-eab-key-file"
	case AccountRefused:
		return "compare --acme-eab-id and --acme-eab-key-file with the authority's site, or get new ones there: some authorities take them only once"
	case "invalidContact", "unsupportedContact":
		return "give --acme-email an address that the authority takes"
	case InvalidProfile:
		return "give --acme-profile one that the authority offers, or leave it out"
	case "dns", "unauthorized", "connection", "tls", "incorrectResponse", "compound":
		var steps []string
		hosts := o.Names
		if HasWildcard(o.Names) {
			steps = append(steps, "delegate "+domain+" to the nodes, and let everybody reach port 53 of those with --dns, by UDP and TCP")
			hosts = slices.DeleteFunc(slices.Clone(hosts), func(name string) bool { return strings.TrimPrefix(name, "*.") == domain })
		}
		if len(hosts) > 0 {
			steps = append(steps, "point the records of "+strings.Join(hosts, ", ")+" at the nodes, and let everybody reach port 443 (--https :443) or 80 (--http :80) there")
		}
		return strings.Join(steps, "; ")
	}
	return "see what the authority says"
}

// caaRemedy names the record that authorizes the CA. Its value is not the host of the directory (RFC 8555 7.1.1).
func (o Order) caaRemedy() string {
	remedy := "let the CAA records of " + strings.Join(o.Names, ", ") + " and the names above allow the authority, by the name that its documentation gives"
	if len(o.CAA) > 0 {
		remedy = "add the record CAA 0 issue " + strconv.Quote(o.CAA[0]) + " to the CAA records of " + strings.Join(o.Names, ", ") + " or of the names above"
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
