// Package country maps an IP address to a country and a location (GeoIP). The data comes from a table that is embedded
// in the binary, or from a file in MaxMind's mmdb format that is reloaded when it changes.
//
// # Embedded table
//
// tools/country generates table.gz from two npm packages, @ip-location-db/geo-whois-asn-country and asn-country. They
// are derived from the statistics of the five regional Internet registries and licensed under CC BY 4.0; see
// ATTRIBUTION. A country's location is that of one of its cities in zone.tab of the time zone database (public domain),
// so it reflects where people live rather than the geographic centre. The table is a gzip stream of:
//
//	"atoll country 1\n"
//	date of the data (4), as yyyymmdd
//	count (2) and countries: two letters, latitude (2), longitude (2), in hundredths of a degree
//	IPv4: count (4), starts, countries
//	IPv6: the same, in units of /64 networks
//
//	starts: the start of each range, as an unsigned varint delta from the previous start; the first is 0
//	countries: for each start, the country (1) of the range up to the next start; an index from 1, or 0 for none
//
// Numbers in parentheses are sizes in bytes. Integers are big-endian. The only checksum is gzip's.
//
// # mmdb files
//
// A file may hold countries, coordinates or both. Countries are read from country_code, from country, or from
// country.iso_code and registered_country.iso_code. Coordinates are read from latitude and longitude, from lat and lng,
// or from location.latitude and location.longitude, as numbers or strings. The file may still be compressed as it was
// downloaded: .gz, .tar.gz or .zip. If it has no data for an address family, the embedded table is used for that
// family.
//
// The whole file is loaded when it is opened. So a lookup does no I/O, and a file that is truncated, or has neither
// countries nor coordinates, is rejected before the first lookup. Coordinates are rounded to whole degrees and IPv6
// networks to /64, since they only give a first estimate of an RTT that is measured later.
//
// The owner of a [Database] watches its file and calls [Database.Reload]. If the new file is rejected, the previous table stays
// in use and one line is logged.
package country

import (
	"math/bits"
	"net/netip"
	"slices"

	"github.com/atoll-mesh/atoll/geo/place"
)

// Place is the country and location of an address. The zero value means unknown.
type Place struct {
	Country  string // ISO 3166-1 alpha-2; "" if unknown
	Location place.Location
	Located  bool // Location is known
}

// Table maps addresses to places. It is immutable.
type Table struct {
	description string
	places      []Place // index 0 is the unknown place
	v4          ranges[uint32]
	v6          ranges[uint64] // by the first 64 bits
}

// ranges maps the addresses from start[i] up to start[i+1] to the index place[i].
type ranges[T uint32 | uint64] struct {
	start []T
	place []uint16
}

// String describes the table's source and date.
func (t *Table) String() string { return t.description }

// Lookup returns the place of an address and the largest network around it in which every address has that place. Private and
// other special addresses have none.
func (t *Table) Lookup(addr netip.Addr) (Place, netip.Prefix) {
	addr = addr.Unmap().WithZone("")
	switch {
	case !addr.IsGlobalUnicast() || addr.IsPrivate():
		return Place{}, netip.PrefixFrom(addr, addr.BitLen())
	case addr.Is4():
		b := addr.As4()
		at, length := t.v4.find(uint32(b[0])<<24 | uint32(b[1])<<16 | uint32(b[2])<<8 | uint32(b[3]))
		return t.places[at], netip.PrefixFrom(addr, length).Masked()
	case addr.Is6():
		b := addr.As16()
		var high uint64
		for _, octet := range b[:8] {
			high = high<<8 | uint64(octet)
		}
		at, length := t.v6.find(high)
		return t.places[at], netip.PrefixFrom(addr, length).Masked()
	}
	return Place{}, netip.Prefix{}
}

// find returns the place index of x, and the prefix length of the largest aligned block around x within its range.
func (r ranges[T]) find(x T) (at uint16, length int) {
	i, exact := slices.BinarySearch(r.start, x)
	if !exact {
		i--
	}
	first, last := T(0), ^T(0)
	if i >= 0 {
		at, first = r.place[i], r.start[i]
	}
	if i+1 < len(r.start) {
		last = r.start[i+1] - 1
	}
	for length = bits.Len64(uint64(^T(0))); length > 0; length-- {
		rest := ^T(0) >> (length - 1) // host mask of the next larger block
		if x&^rest < first || x|rest > last {
			break
		}
	}
	return at, length
}

// add starts a range. Starts must ascend, and a repeated start replaces the previous one.
func (r *ranges[T]) add(start T, at uint16) {
	if n := len(r.start); n > 0 && r.start[n-1] == start {
		r.start = r.start[:n-1]
		r.place = r.place[:n-1]
	}
	if n := len(r.place); n == 0 && at == 0 || n > 0 && r.place[n-1] == at {
		return
	}
	r.start = append(r.start, start)
	r.place = append(r.place, at)
}

// addBlock adds a range that is followed by unknown addresses.
func (r *ranges[T]) addBlock(start, last T, at uint16) {
	r.add(start, at)
	if last != ^T(0) {
		r.add(last+1, 0)
	}
}

func (r *ranges[T]) trim() {
	r.start = slices.Clip(r.start)
	r.place = slices.Clip(r.place)
}
