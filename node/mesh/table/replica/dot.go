package replica

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
)

const (
	deletion   = `{"x":true}`
	dotsPrefix = `{"@":"`
	serialBase = 36
	// blockSize is how many serial numbers share a range tombstone, and so bounds its size.
	blockSize = 1 << 16
)

// dot identifies the creation of a record.
type dot struct {
	origin string
	serial uint64
}

func (d dot) String() string { return d.origin + "." + strconv.FormatUint(d.serial, serialBase) }

// locate returns the key of a dot's range tombstone, and its position there.
func locate(text string) (key string, position int) {
	origin, digits, _ := strings.Cut(text, ".")
	serial, err := strconv.ParseUint(digits, serialBase, 64)
	if err != nil {
		return text, 0
	}
	return dot{origin, serial / blockSize}.String(), int(serial % blockSize)
}

// cutDots divides a JSON object into its dots, and its other fields with the closing brace.
func cutDots(value []byte) (dots, fields []byte) {
	rest, found := bytes.CutPrefix(value, []byte(dotsPrefix))
	if !found {
		return nil, bytes.TrimPrefix(value, []byte("{"))
	}
	dots, fields, _ = bytes.Cut(rest, []byte(`"`))
	return dots, bytes.TrimPrefix(fields, []byte(","))
}

func dotsOf(value []byte) []string {
	dots, _ := cutDots(value)
	return strings.Fields(string(dots))
}

// withDots returns a JSON object with other dots.
func withDots(value []byte, dots []string) []byte {
	if len(dots) == 0 {
		return value
	}
	slices.Sort(dots)
	head := dotsPrefix + strings.Join(slices.Compact(dots), " ") + `"`
	_, fields := cutDots(value)
	if string(fields) != "}" {
		head += ","
	}
	return append([]byte(head), fields...)
}

func isDeletion(value []byte) bool {
	_, fields := cutDots(value)
	return string(fields) == deletion[1:]
}
