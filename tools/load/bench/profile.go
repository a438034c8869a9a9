package bench

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
)

// Field numbers of profile.proto (github.com/google/pprof), by message.
const (
	profileSample   = 2
	profileLocation = 4
	profileFunction = 5
	profileString   = 6

	sampleLocations = 1
	sampleValues    = 2

	locationID   = 1
	locationLine = 4

	lineFunction = 1

	functionID   = 1
	functionName = 2
)

var errProfile = errors.New("malformed profile")

// countSamples reads a gzipped Go profile. It returns the number of samples, and of those with a matching function on their stack.
func countSamples(gzipped []byte, match func(function string) bool) (matched, total uint64, err error) {
	r, err := gzip.NewReader(bytes.NewReader(gzipped))
	if err != nil {
		return 0, 0, fmt.Errorf("unpack profile: %w", err)
	}
	raw, err := io.ReadAll(r)
	if err != nil {
		return 0, 0, fmt.Errorf("unpack profile: %w", err)
	}
	var p protoReader
	profile := p.message(raw)
	names := profile[profileString]
	functions := make(map[uint64]bool)
	for _, b := range profile[profileFunction] {
		f := p.message(b)
		name := p.number(f[functionName])
		functions[p.number(f[functionID])] = name < uint64(len(names)) && match(string(names[name]))
	}
	locations := make(map[uint64]bool)
	for _, b := range profile[profileLocation] {
		l := p.message(b)
		locations[p.number(l[locationID])] = slices.ContainsFunc(l[locationLine], func(line []byte) bool {
			return functions[p.number(p.message(line)[lineFunction])]
		})
	}
	for _, b := range profile[profileSample] {
		s := p.message(b)
		count := p.number(s[sampleValues])
		total += count
		if slices.ContainsFunc(p.numbers(s[sampleLocations]), func(id uint64) bool { return locations[id] }) {
			matched += count
		}
	}
	return matched, total, p.err
}

// protoReader reads the two wire types of Protocol Buffers that a profile uses, and remembers a failure.
type protoReader struct{ err error }

// message returns the values of each field. A varint stays encoded, so that it reads like a packed list of one.
func (p *protoReader) message(b []byte) map[uint64][][]byte {
	const varint, delimited = 0, 2
	fields := make(map[uint64][][]byte)
	for len(b) > 0 {
		key, n := binary.Uvarint(b)
		if n <= 0 {
			p.err = errProfile
			break
		}
		b = b[n:]
		size, n := binary.Uvarint(b)
		switch {
		case n > 0 && key&7 == varint:
			size = uint64(n)
		case n > 0 && key&7 == delimited && size <= uint64(len(b)-n):
			b = b[n:]
		default:
			p.err = errProfile
			return fields
		}
		fields[key>>3] = append(fields[key>>3], b[:size])
		b = b[size:]
	}
	return fields
}

func (p *protoReader) numbers(values [][]byte) (all []uint64) {
	for b := slices.Concat(values...); len(b) > 0; {
		v, n := binary.Uvarint(b)
		if n <= 0 {
			p.err = errProfile
			break
		}
		all, b = append(all, v), b[n:]
	}
	return all
}

// number returns the first number of a field, or 0 if the field is absent.
func (p *protoReader) number(values [][]byte) uint64 {
	if all := p.numbers(values); len(all) > 0 {
		return all[0]
	}
	return 0
}
