//go:build !linux

package netif

import (
	"fmt"
	"net"
	"net/netip"

	"github.com/atoll-mesh/atoll/node/address"
)

// Read returns the machine as it is now.
func Read() (address.Machine, error) {
	interfaces, err := net.Interfaces()
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}
	var m address.Machine
	for _, i := range interfaces {
		all, err := i.Addrs()
		if err != nil {
			continue // it is gone by now
		}
		for _, a := range all {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil {
				m = append(m, address.Address{
					IP: prefix.Addr().Unmap(), Interface: i.Name,
					Down: i.Flags&net.FlagUp == 0, NoCarrier: i.Flags&net.FlagRunning == 0, PointToPoint: i.Flags&net.FlagPointToPoint != 0,
				})
			}
		}
	}
	return m, nil
}
