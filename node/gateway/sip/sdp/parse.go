package sdp

import (
	"encoding/base64"
	"encoding/binary"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

const maxSections = 16

// ErrMalformed is the error for a description without a usable m= line.
var ErrMalformed = errors.New("malformed session description")

// section is an m= line with its attributes, and with those of the session where it has none.
type section struct {
	kind, protocol string
	port           uint16
	formats        []string
	address        netip.Addr // not valid if it is a name, or missing
	direction      Direction  // as the sender sees it
	encodings      map[string]string
	keys           []Key
}

// parse reads the lines that matter, in any order within their section, and skips all others.
func parse(description []byte) ([]section, error) {
	session := section{direction: Send | Receive}
	var sections []section
	current := &session
	for line := range strings.FieldsFuncSeq(string(description), func(r rune) bool { return r == '\r' || r == '\n' }) {
		kind, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		fields := strings.Fields(value)
		switch {
		case kind == "m":
			next, ok := parseMedia(fields)
			if !ok || len(sections) == maxSections {
				return nil, ErrMalformed
			}
			next.address = session.address
			next.direction = session.direction
			next.keys = slices.Clip(session.keys)
			sections = append(sections, next)
			current = &sections[len(sections)-1]
		case kind == "c" && len(fields) >= 3:
			host, _, _ := strings.Cut(fields[2], "/")
			address, _ := netip.ParseAddr(strings.Trim(host, "[]"))
			current.address = address.Unmap().WithZone("")
		case kind == "a" && len(fields) > 0:
			current.addAttribute(fields)
		}
	}
	if len(sections) == 0 {
		return nil, ErrMalformed
	}
	return sections, nil
}

// parseMedia accepts only printable ASCII, because the answer repeats the fields.
func parseMedia(fields []string) (section, bool) {
	unprintable := func(field string) bool {
		return len(field) > 64 || strings.ContainsFunc(field, func(r rune) bool { return r <= ' ' || r > '~' })
	}
	if len(fields) < 3 || slices.ContainsFunc(fields, unprintable) {
		return section{}, false
	}
	digits, _, _ := strings.Cut(fields[1], "/")
	port, err := strconv.ParseUint(digits, 10, 16)
	return section{kind: fields[0], port: uint16(port), protocol: fields[2], formats: fields[3:], encodings: map[string]string{}}, err == nil
}

func (s *section) addAttribute(fields []string) {
	name, first, _ := strings.Cut(strings.ToLower(fields[0]), ":")
	rest := fields[1:]
	if first == "" && len(rest) > 0 { // a space after the colon
		first, rest = rest[0], rest[1:]
	}
	if direction := slices.Index(directions[:], name); direction >= 0 {
		s.direction = Direction(direction)
	}
	switch {
	case name == "rtpmap" && len(rest) > 0 && s.encodings != nil:
		s.encodings[first] = strings.ToUpper(strings.TrimSuffix(rest[0], "/1"))
	case name == "crypto":
		if key, ok := parseKey(first, rest); ok {
			s.keys = append(s.keys, key)
		}
	}
}

// parseKey reads a=crypto:TAG SUITE inline:KEY[|LIFETIME][|MKI:LENGTH] (RFC 4568).
func parseKey(tag string, fields []string) (Key, bool) {
	number, err := strconv.ParseUint(tag, 10, 30)
	if err != nil || len(fields) < 2 {
		return Key{}, false
	}
	key := Key{Suite: Suite(strings.ToUpper(fields[0])), tag: uint32(number)}
	// Every session parameter but the hint of a window size changes the cipher.
	altered := slices.ContainsFunc(fields[2:], func(parameter string) bool { return !strings.HasPrefix(parameter, "WSH=") })
	inline, isInline := strings.CutPrefix(fields[1], "inline:")
	inline, _, _ = strings.Cut(inline, ";")
	parts := strings.Split(inline, "|")
	secret, err := base64.StdEncoding.DecodeString(parts[0])
	if key.Suite != SHA80 && key.Suite != SHA32 || altered || !isInline || err != nil || len(secret) != KeyBytes {
		return Key{}, false
	}
	key.Secret = [KeyBytes]byte(secret)
	if value, length, hasMKI := strings.Cut(parts[len(parts)-1], ":"); hasMKI {
		mki, errValue := strconv.ParseUint(value, 10, 64)
		size, errSize := strconv.Atoi(length)
		if errValue != nil || errSize != nil || size < 1 || size > 8 {
			return Key{}, false
		}
		key.MKI = string(binary.BigEndian.AppendUint64(nil, mki)[8-size:])
	}
	return key, true
}
