package edge

import (
	"fmt"
	"net/netip"
	"strconv"
)

// Candidate is one host candidate of the node (RFC 8445 5.1.1.1), component 1, UDP.
type Candidate struct {
	Addr       netip.AddrPort
	Priority   uint32
	Foundation string
}

// hostCandidates returns a candidate for each advertised address or, if there is none, for the socket's address.
func hostCandidates(local netip.AddrPort, advertise []string) ([]Candidate, error) {
	addrs, err := parseAdvertised(advertise, local.Port())
	if err != nil {
		return nil, err
	}
	if len(addrs) == 0 {
		ip := local.Addr().Unmap()
		if ip.IsUnspecified() {
			ip = netip.AddrFrom4([4]byte{127, 0, 0, 1})
		}
		addrs = []netip.AddrPort{netip.AddrPortFrom(ip, local.Port())}
	}
	list := make([]Candidate, len(addrs))
	for i, a := range addrs {
		list[i] = Candidate{
			Addr: a,
			// Host candidates have type preference 126; the first address gets the highest local preference (RFC 8445
			// 5.1.2).
			Priority:   126<<24 | uint32(65535-i)<<8 | 255,
			Foundation: strconv.Itoa(i + 1),
		}
	}
	return list, nil
}

func parseAdvertised(list []string, port uint16) ([]netip.AddrPort, error) {
	var addrs []netip.AddrPort
	for _, s := range list {
		if ip, err := netip.ParseAddr(s); err == nil {
			addrs = append(addrs, netip.AddrPortFrom(ip.Unmap(), port))
			continue
		}
		a, err := netip.ParseAddrPort(s)
		if err != nil {
			return nil, fmt.Errorf("advertised address %q: want ip or ip:port", s)
		}
		addrs = append(addrs, netip.AddrPortFrom(a.Addr().Unmap(), a.Port()))
	}
	return addrs, nil
}
