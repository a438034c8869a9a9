package member

import (
	"fmt"
	"net/netip"
)

// advertiseAddr returns the configured address, with a missing IP or port taken from the bound one.
func advertiseAddr(configured, bound netip.AddrPort) (netip.AddrPort, error) {
	ip, port := configured.Addr().Unmap(), configured.Port()
	if port == 0 {
		port = bound.Port()
	}
	if !ip.IsValid() || ip.IsUnspecified() {
		ip = bound.Addr()
	}
	a := netip.AddrPortFrom(ip.WithZone(""), port)
	if !usable(a) {
		return netip.AddrPort{}, fmt.Errorf("%v cannot be advertised", a)
	}
	return a, nil
}
