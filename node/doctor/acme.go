package doctor

import (
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/node/cert/acme/issuance"
)

// ACME is the status of the cluster's certificate orders. Without a CA, Next has no node.
type ACME struct {
	Last issuance.Order
	Next issuance.Plan
}

// checkSelfSigned reports on a self-signed certificate.
func checkSelfSigned(now time.Time, f Facts) Check {
	switch next := f.ACME.Next; {
	case f.Domain == localhost:
		return Check{Status: OK, Text: "the certificate is self-signed; it expires on " + date(f.Certificate.NotAfter)}
	case next.By == "":
		return Check{Status: Warn, Text: "the certificate is self-signed: browsers warn about it", Remedy: "set --acme letsencrypt, or --tls-cert and --tls-key"}
	case f.ACME.Last.Failures > 0:
		return Check{Status: Fail, Text: "browsers warn about the self-signed certificate: " + describeFailure(now, f.ACME), Remedy: f.ACME.Last.Remedy()}
	default:
		return Check{Status: Warn, Text: "the certificate is self-signed; " + string(next.By) + " orders one" + when(now, next.At), Remedy: "check again in a minute"}
	}
}

// checkRenewal reports a failed renewal of a certificate from a CA.
func checkRenewal(now time.Time, f Facts) []Check {
	if !f.Certificate.FromACME || f.ACME.Last.Failures == 0 {
		return nil
	}
	return []Check{{
		Status: Warn, Text: "the certificate was not renewed, and expires on " + date(f.Certificate.NotAfter) + ": " + describeFailure(now, f.ACME), Remedy: f.ACME.Last.Remedy(),
	}}
}

func describeFailure(now time.Time, o ACME) string {
	text := issuance.CAName(o.Last.Directory) + " issued no new one: " + o.Last.Error
	if o.Next.By == "" {
		return text + "; no live node orders any more (--acme)"
	}
	return text + "; " + string(o.Next.By) + " tries again" + when(now, o.Next.At)
}

func when(now, at time.Time) string {
	if !at.After(now) {
		return " now"
	}
	return " at " + at.UTC().Format("15:04 MST on "+time.DateOnly)
}

func date(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// checkOmittedNames warns at every node, because the operator does not know at which to look.
func checkOmittedNames(f Facts) []Check {
	omitted := f.ACME.Next.Omitted
	if !f.Certificate.FromACME || len(omitted) == 0 {
		return nil
	}
	const text = "the certificate holds %d names of nodes and leaves out %d, from %s on: browsers refuse those names"
	return []Check{{
		Status: Warn, Text: fmt.Sprintf(text, issuance.MaxExtraNames, len(omitted), omitted[0]), Remedy: useWildcard(f),
	}}
}

func useWildcard(f Facts) string {
	return "delegate " + f.Domain + " to the nodes (--dns) and remove --node-url, so that a wildcard covers them all;" +
		" or bring your own certificate (--tls-cert)"
}
