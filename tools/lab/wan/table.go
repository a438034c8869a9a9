package wan

import (
	"net/netip"
	"slices"
)

// Table maps addresses to sites. It is immutable.
type Table struct {
	entries []entry
}

type entry struct {
	prefix netip.Prefix
	site   string
}

// NewTable builds a table from each site's prefixes. The longest match wins.
func NewTable(sites map[string][]netip.Prefix) *Table {
	t := &Table{}
	for site, prefixes := range sites {
		for _, p := range prefixes {
			t.entries = append(t.entries, entry{p.Masked(), site})
		}
	}
	slices.SortFunc(t.entries, func(a, b entry) int { return b.prefix.Bits() - a.prefix.Bits() })
	return t
}

// Site returns the site of an address.
func (t *Table) Site(a netip.Addr) (string, bool) {
	for _, e := range t.entries {
		if e.prefix.Contains(a) {
			return e.site, true
		}
	}
	return "", false
}

// Destination returns the destination address of an IP packet, version 4 or 6.
func Destination(packet []byte) (netip.Addr, bool) {
	switch {
	case len(packet) >= 20 && packet[0]>>4 == 4:
		return netip.AddrFrom4([4]byte(packet[16:20])), true
	case len(packet) >= 40 && packet[0]>>4 == 6:
		return netip.AddrFrom16([16]byte(packet[24:40])), true
	}
	return netip.Addr{}, false
}
