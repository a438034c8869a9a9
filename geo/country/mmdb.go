package country

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/oschwald/maxminddb-golang/v2"
)

// maxNetworks is four times the size of the largest known database.
const maxNetworks = 30_000_000

// fromMMDB builds a table by reading every network and record. It skips the library's Verify, which rejects the files
// of the largest free provider for their empty description.
func fromMMDB(b []byte) (*Table, error) {
	b, err := unpack(b)
	if err != nil {
		return nil, fmt.Errorf("unpack the archive: %w", err)
	}
	file, err := maxminddb.OpenBytes(b)
	if err != nil {
		return nil, fmt.Errorf("not an mmdb file: %s (%w)", diagnoseFormat(b), err)
	}
	t := &Table{description: fmt.Sprintf("%s, %s", file.Metadata.DatabaseType, file.Metadata.BuildTime().UTC().Format("2006-01-02")), places: make([]Place, 1)}
	builder := tableBuilder{table: t, records: make(map[uintptr]uint16), places: make(map[Place]uint16), countries: make(map[string]Place)}
	for _, p := range Embedded().places[1:] {
		builder.countries[p.Country] = p
	}
	networks := 0
	for network := range file.Networks() {
		networks++
		if networks > maxNetworks {
			return nil, fmt.Errorf("mmdb file has more than %d networks", maxNetworks)
		}
		if err := builder.add(network); err != nil {
			return nil, err
		}
	}
	if len(t.places) == 1 {
		return nil, fmt.Errorf("mmdb file of type %q has neither countries nor locations; download a country or city database", file.Metadata.DatabaseType)
	}
	if len(t.v4.start) == 0 {
		t.v4 = embeddedRanges(&builder, Embedded().v4)
	}
	if len(t.v6.start) == 0 {
		t.v6 = embeddedRanges(&builder, Embedded().v6)
	}
	t.v4.trim()
	t.v6.trim()
	return t, nil
}

// tableBuilder converts records to places, and decodes each record once.
type tableBuilder struct {
	table     *Table
	records   map[uintptr]uint16
	places    map[Place]uint16
	countries map[string]Place // default location of each country
}

func (g *tableBuilder) add(network maxminddb.Result) error {
	if err := network.Err(); err != nil {
		return fmt.Errorf("mmdb file is corrupt: %w", err)
	}
	at, known := g.records[network.Offset()]
	if !known {
		p, err := decodePlace(network)
		if err != nil {
			return fmt.Errorf("mmdb file is corrupt: %w", err)
		}
		if fallback, known := g.countries[p.Country]; known && !p.Located {
			p = fallback
		}
		at = g.index(p)
		g.records[network.Offset()] = at
	}
	prefix := network.Prefix()
	if prefix.Addr().Is4() {
		first := prefix.Addr().As4()
		start := binary.BigEndian.Uint32(first[:])
		g.table.v4.addBlock(start, start|uint32(math.MaxUint32>>prefix.Bits()), at)
		return nil
	}
	if prefix.Bits() > 64 {
		return nil
	}
	first := prefix.Addr().As16()
	start := binary.BigEndian.Uint64(first[:8])
	g.table.v6.addBlock(start, start|uint64(math.MaxUint64>>prefix.Bits()), at)
	return nil
}

// embeddedRanges returns the embedded table's ranges of an address family, for a file that has only the other one.
func embeddedRanges[T uint32 | uint64](g *tableBuilder, embedded ranges[T]) ranges[T] {
	indices := make([]uint16, len(Embedded().places))
	for i, p := range Embedded().places {
		indices[i] = g.index(p)
	}
	borrowed := ranges[T]{start: embedded.start, place: make([]uint16, len(embedded.place))}
	for i, at := range embedded.place {
		borrowed.place[i] = indices[at]
	}
	return borrowed
}

func (g *tableBuilder) index(p Place) uint16 {
	if p == (Place{}) {
		return 0
	}
	if at, known := g.places[p]; known {
		return at
	}
	if len(g.table.places) > math.MaxUint16 {
		// The index is full, which takes more whole-degree cells than there is land: use the country's location.
		if fallback := g.countries[p.Country]; fallback != p {
			return g.index(fallback)
		}
		return 0
	}
	at := uint16(len(g.table.places))
	g.table.places = append(g.table.places, p)
	g.places[p] = at
	return at
}
