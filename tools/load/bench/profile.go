package bench

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"
)

// Field numbers of profile.proto (github.com/google/pprof), by message.
const (
	profileSample   = 2
	profileLocation = 4
	profileFunction = 5
	profileString   = 6

	sampleLocations = 1
	sampleValues    = 2
	sampleLabel     = 3

	labelKey  = 1
	labelText = 2

	locationID   = 1
	locationLine = 4

	lineFunction = 1

	functionID   = 1
	functionName = 2
)

var errProfile = errors.New("malformed profile")

// samplePeriod is the CPU time that one sample of a Go profile stands for.
const samplePeriod = 10 * time.Millisecond

// sample is the samples of a profile that have the same stack and labels.
type sample struct {
	count     uint64
	stack     []string // the innermost function first
	goroutine string   // the label of that name
}

// readSamples reads a gzipped Go profile.
func readSamples(gzipped []byte) ([]sample, error) {
	r, err := gzip.NewReader(bytes.NewReader(gzipped))
	if err != nil {
		return nil, fmt.Errorf("unpack profile: %w", err)
	}
	raw, err := io.ReadAll(r)
	if err != nil {
		return nil, fmt.Errorf("unpack profile: %w", err)
	}
	var p protoReader
	profile := p.message(raw)
	text := func(field [][]byte) string {
		if i := p.number(field); i < uint64(len(profile[profileString])) {
			return string(profile[profileString][i])
		}
		return ""
	}
	functions := make(map[uint64]string)
	for _, b := range profile[profileFunction] {
		f := p.message(b)
		functions[p.number(f[functionID])] = text(f[functionName])
	}
	locations := make(map[uint64][]string)
	for _, b := range profile[profileLocation] {
		l := p.message(b)
		id := p.number(l[locationID])
		for _, line := range l[locationLine] {
			locations[id] = append(locations[id], functions[p.number(p.message(line)[lineFunction])])
		}
	}
	var all []sample
	for _, b := range profile[profileSample] {
		fields := p.message(b)
		s := sample{count: p.number(fields[sampleValues])}
		for _, id := range p.numbers(fields[sampleLocations]) {
			s.stack = append(s.stack, locations[id]...)
		}
		for _, b := range fields[sampleLabel] {
			if label := p.message(b); text(label[labelKey]) == "goroutine" {
				s.goroutine = text(label[labelText])
			}
		}
		all = append(all, s)
	}
	return all, p.err
}

// countSamples returns the number of samples in a gzipped Go profile, and of those with a matching function on their stack.
func countSamples(gzipped []byte, match func(function string) bool) (matched, total uint64, err error) {
	samples, err := readSamples(gzipped)
	for _, s := range samples {
		if total += s.count; slices.ContainsFunc(s.stack, match) {
			matched += s.count
		}
	}
	return matched, total, err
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
