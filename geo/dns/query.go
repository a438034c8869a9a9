package dns

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/miekg/dns"
)

// Reply is the result of [Query].
type Reply struct {
	Code          int // RFC 1035 4.1.1
	Authoritative bool
	Addresses     []netip.Addr // from A and AAAA records, in order
	Names         []string     // from NS records, without the trailing dot
}

// udpAttempts is the number of UDP transmissions that share the timeout.
const udpAttempts = 3

// Query sends one query over "udp" or "tcp". It is meant for diagnostics: it follows no referral and caches nothing.
func Query(ctx context.Context, network string, server netip.AddrPort, name string, kind uint16) (Reply, error) {
	var m dns.Msg
	m.SetQuestion(dns.Fqdn(name), kind)
	m.RecursionDesired = false
	deadline, limited := ctx.Deadline()
	if !limited {
		deadline = time.Now().Add(queryTimeout)
	}
	tries := 1
	if network == "udp" {
		tries = udpAttempts
	}
	client := dns.Client{Net: network, Timeout: time.Until(deadline) / time.Duration(tries)}
	var answer *dns.Msg
	var err error
	for range tries {
		if answer, _, err = client.ExchangeContext(ctx, &m, server.String()); err == nil || ctx.Err() != nil {
			break
		}
		var netErr net.Error
		if !errors.As(err, &netErr) || !netErr.Timeout() {
			break
		}
	}
	if err != nil {
		return Reply{}, fmt.Errorf("query %v over %s for %s: %w", server, network, name, err)
	}
	reply := Reply{Code: answer.Rcode, Authoritative: answer.Authoritative}
	for _, r := range slices.Concat(answer.Answer, answer.Ns) {
		var ip net.IP
		switch r := r.(type) {
		case *dns.A:
			ip = r.A
		case *dns.AAAA:
			ip = r.AAAA
		case *dns.NS:
			reply.Names = append(reply.Names, r.Ns[:max(0, len(r.Ns)-1)])
		}
		if a, ok := netip.AddrFromSlice(ip); ok {
			reply.Addresses = append(reply.Addresses, a.Unmap())
		}
	}
	return reply, nil
}
