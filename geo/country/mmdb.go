package country

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/oschwald/maxminddb-golang/v2"
)

// mostNetworks bounds the table that is made of a file; the largest known has a quarter of it.
const mostNetworks = 30_000_000

// fromMMDB makes a table of the bytes of a file. It reads every network and every record; the library's own check is not asked, which
// refuses files of the largest maker of free ones for an empty description.
func fromMMDB(b []byte) (*Table, error) {
	b, err := unpack(b)
	if err != nil {
		return nil, fmt.Errorf("unpack the archive: %w", err)
	}
	file, err := maxminddb.OpenBytes(b)
	if err != nil {
		return nil, fmt.Errorf("not an mmdb file: %s (%w)", whyNotMMDB(b), err)
	}
	t := &Table{kind: fmt.Sprintf("%s, %s", file.Metadata.DatabaseType, file.Metadata.BuildTime().UTC().Format("2006-01-02")), places: make([]Place, 1)}
	gather := gatherer{table: t, records: make(map[uintptr]uint16), places: make(map[Place]uint16), own: make(map[string]Place)}
	for _, p := range Embedded().places[1:] {
		gather.own[p.Country] = p
	}
	networks := 0
	for one := range file.Networks() {
		if networks++; networks > mostNetworks {
			return nil, fmt.Errorf("mmdb file has more than %d networks", mostNetworks)
		}
		if err := gather.add(one); err != nil {
			return nil, err
		}
	}
	if len(t.places) == 1 {
		return nil, fmt.Errorf("mmdb file of type %q has neither countries nor locations; download a country or city database", file.Metadata.DatabaseType)
	}
	if len(t.v4.start) == 0 {
		t.v4 = borrow(&gather, Embedded().v4)
	}
	if len(t.v6.start) == 0 {
		t.v6 = borrow(&gather, Embedded().v6)
	}
	t.v4.trim()
	t.v6.trim()
	return t, nil
}

// gatherer turns records into places; each record is read once.
type gatherer struct {
	table   *Table
	records map[uintptr]uint16
	places  map[Place]uint16
	own     map[string]Place // coordinates of countries
}

func (g *gatherer) add(network maxminddb.Result) error {
	if err := network.Err(); err != nil {
		return fmt.Errorf("mmdb file is corrupt: %w", err)
	}
	at, known := g.records[network.Offset()]
	if !known {
		p, err := decodePlace(network)
		if err != nil {
			return fmt.Errorf("mmdb file is corrupt: %w", err)
		}
		if own, known := g.own[p.Country]; known && !p.Located {
			p = own
		}
		at = g.index(p)
		g.records[network.Offset()] = at
	}
	prefix := network.Prefix()
	if prefix.Addr().Is4() {
		first := prefix.Addr().As4()
		start := binary.BigEndian.Uint32(first[:])
		g.table.v4.block(start, start|uint32(math.MaxUint32>>prefix.Bits()), at)
		return nil
	}
	if prefix.Bits() > 64 {
		return nil
	}
	first := prefix.Addr().As16()
	start := binary.BigEndian.Uint64(first[:8])
	g.table.v6.block(start, start|uint64(math.MaxUint64>>prefix.Bits()), at)
	return nil
}

// borrow returns the embedded table's ranges of an address family, for a file that has only the other one.
func borrow[T uint32 | uint64](g *gatherer, embedded ranges[T]) ranges[T] {
	indices := make([]uint16, len(Embedded().places))
	for i, p := range Embedded().places {
		indices[i] = g.index(p)
	}
	borrowed := ranges[T]{start: embedded.start, at: make([]uint16, len(embedded.at))}
	for i, at := range embedded.at {
		borrowed.at[i] = indices[at]
	}
	return borrowed
}

func (g *gatherer) index(p Place) uint16 {
	if p == (Place{}) {
		return 0
	}
	if at, known := g.places[p]; known {
		return at
	}
	if len(g.table.places) > math.MaxUint16 {
		// More whole degrees than there is land: what is left has its country's own place.
		if own := g.own[p.Country]; own != p {
			return g.index(own)
		}
		return 0
	}
	at := uint16(len(g.table.places))
	g.table.places, g.places[p] = append(g.table.places, p), at
	return at
}
