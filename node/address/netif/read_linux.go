package netif

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"slices"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/atoll-mesh/atoll/node/address"
)

// The kernel is asked for its route to these, which unlike a dump heeds routing rules and costs the same with a full BGP table. They are of
// ranges that are retired (RFC 7526, RFC 4843), so only a default route leads there.
var (
	anywhereIPv4 = netip.MustParseAddr("192.88.99.1")
	anywhereIPv6 = netip.MustParseAddr("2001:10::1")
)

// Read returns the machine as it is now.
func Read() (address.Machine, error) {
	links, err := dump(unix.RTM_GETLINK, unix.RTM_NEWLINK, unix.SizeofIfInfomsg)
	if err != nil {
		return nil, fmt.Errorf("list the network interfaces: %w", err)
	}
	addresses, err := dump(unix.RTM_GETADDR, unix.RTM_NEWADDR, unix.SizeofIfAddrmsg)
	if err != nil {
		return nil, fmt.Errorf("list the addresses of the network interfaces: %w", err)
	}
	interfaces := make(map[uint32]address.Address, len(links))
	for _, l := range links { // struct ifinfomsg
		index, flags := binary.NativeEndian.Uint32(l.header[4:]), binary.NativeEndian.Uint32(l.header[8:])
		interfaces[index] = address.Address{
			Interface: unix.ByteSliceToString(l.attribute(unix.IFLA_IFNAME)),
			Down:      flags&unix.IFF_UP == 0, NoCarrier: flags&(unix.IFF_LOWER_UP|unix.IFF_RUNNING) == 0, PointToPoint: flags&unix.IFF_POINTOPOINT != 0,
		}
	}
	uplinksIPv4, uplinksIPv6 := uplinks(anywhereIPv4, interfaces, addresses), uplinks(anywhereIPv6, interfaces, addresses)
	var m address.Machine
	for _, one := range addresses { // struct ifaddrmsg
		flags, index := one.header[2], binary.NativeEndian.Uint32(one.header[4:])
		raw := one.attribute(unix.IFA_LOCAL) // where there are both, IFA_ADDRESS is the peer's
		if raw == nil {
			raw = one.attribute(unix.IFA_ADDRESS)
		}
		a, known := interfaces[index]
		ip, valid := netip.AddrFromSlice(raw)
		if !known || !valid {
			continue
		}
		a.IP = ip.Unmap()
		a.DefaultRoute = ip.Is4() && slices.Contains(uplinksIPv4, index) || ip.Is6() && slices.Contains(uplinksIPv6, index)
		a.Temporary = ip.Is6() && flags&unix.IFA_F_TEMPORARY != 0 // in IPv4 the bit means secondary
		a.Deprecated = flags&unix.IFA_F_DEPRECATED != 0
		a.Tentative = flags&(unix.IFA_F_TENTATIVE|unix.IFA_F_DADFAILED) != 0
		m = append(m, a)
	}
	return m, nil
}

// uplinks returns the interface of the default route. If that is a VPN's, those follow that have a default route below it.
func uplinks(anywhere netip.Addr, interfaces map[uint32]address.Address, addresses []message) []uint32 {
	all := []uint32{routeTo(anywhere, 0)}
	if !interfaces[all[0]].Tunnel() {
		return all
	}
	for _, one := range addresses {
		index := binary.NativeEndian.Uint32(one.header[4:])
		if one.header[0] == family(anywhere) && !slices.Contains(all, index) && routeTo(anywhere, index) == index {
			all = append(all, index)
		}
	}
	return all
}

func family(ip netip.Addr) byte {
	if ip.Is4() {
		return unix.AF_INET
	}
	return unix.AF_INET6
}

// message is one of rtnetlink(7).
type message struct {
	header     []byte
	attributes []syscall.NetlinkRouteAttr
}

func (m message) attribute(kind uint16) []byte {
	for _, a := range m.attributes {
		if a.Attr.Type == kind {
			return a.Value
		}
	}
	return nil
}

func dump(request int, answer uint16, headerSize int) ([]message, error) {
	raw, err := syscall.NetlinkRIB(request, unix.AF_UNSPEC)
	if err != nil {
		return nil, err
	}
	return parse(raw, answer, headerSize)
}

func parse(raw []byte, kind uint16, headerSize int) ([]message, error) {
	list, err := syscall.ParseNetlinkMessage(raw)
	if err != nil {
		return nil, err
	}
	var all []message
	for _, m := range list {
		if m.Header.Type != kind || len(m.Data) < headerSize {
			continue
		}
		attributes, err := syscall.ParseNetlinkRouteAttr(&m)
		if err != nil {
			return nil, err
		}
		all = append(all, message{m.Data[:headerSize], attributes})
	}
	return all, nil
}

// routeTo returns the index of the interface that leads to an address, as `ip route get` does, among the routes of one interface or, with 0, of all.
// It is 0 when there is no route or the kernel does not say: addresses are then ranked without it.
func routeTo(ip netip.Addr, by uint32) uint32 {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, unix.NETLINK_ROUTE)
	if err != nil {
		return 0
	}
	defer unix.Close(fd)
	if unix.Sendto(fd, routeRequest(ip, by), 0, &unix.SockaddrNetlink{Family: unix.AF_NETLINK}) != nil {
		return 0
	}
	raw := make([]byte, 4096)
	n, err := unix.Read(fd, raw) // the kernel answers within the send
	if err != nil {
		return 0
	}
	routes, err := parse(raw[:n], unix.RTM_NEWROUTE, unix.SizeofRtMsg)
	if err != nil || len(routes) == 0 || len(routes[0].attribute(unix.RTA_OIF)) != 4 {
		return 0
	}
	return binary.NativeEndian.Uint32(routes[0].attribute(unix.RTA_OIF))
}

func routeRequest(ip netip.Addr, by uint32) []byte {
	attribute := func(kind uint16, value []byte) []byte {
		b := binary.NativeEndian.AppendUint16(nil, uint16(unix.SizeofRtAttr+len(value)))
		return append(binary.NativeEndian.AppendUint16(b, kind), value...)
	}
	route := []byte{0: family(ip), 1: byte(ip.BitLen()), unix.SizeofRtMsg - 1: 0} // struct rtmsg
	route = append(route, attribute(unix.RTA_DST, ip.AsSlice())...)
	if by != 0 {
		binary.NativeEndian.PutUint32(route[8:], unix.RTM_F_FIB_MATCH) // else IPv4 takes every address for a neighbour at that interface
		route = append(route, attribute(unix.RTA_OIF, binary.NativeEndian.AppendUint32(nil, by))...)
	}
	header := make([]byte, unix.SizeofNlMsghdr)
	binary.NativeEndian.PutUint32(header, uint32(len(header)+len(route)))
	binary.NativeEndian.PutUint16(header[4:], unix.RTM_GETROUTE)
	binary.NativeEndian.PutUint16(header[6:], unix.NLM_F_REQUEST)
	return append(header, route...)
}
