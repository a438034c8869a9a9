package session

import "fmt"

// MaxSize is the maximum size of an encoded participant.
const MaxSize = 4 << 20

const (
	version = 1
	// breakoutVersion marks a value with Main, which a reader must not skip: the main room controls the participant.
	breakoutVersion = 2
)

func (p *Participant) version() byte {
	if p.Main != nil {
		return breakoutVersion
	}
	return version
}

// Encode returns p in the format of the package comment. The result contains keys: wipe it after sending.
func Encode(p *Participant) []byte {
	c := coder{buf: make([]byte, 1, 4096)}
	c.buf[0] = p.version()
	c.participant(p)
	return c.buf
}

// EncodeOthers returns the beginning of an encoding: the version byte, Others and RemoteOthers. It holds no keys, and
// is the same for all participants of a room that list the same occupants. [AppendRest] completes it.
func EncodeOthers(p *Participant) []byte {
	others := Occupancy{Others: p.Occupancy.Others, RemoteOthers: p.Occupancy.RemoteOthers}
	c := coder{buf: []byte{p.version()}}
	c.record(tagOccupancy, func() { c.occupancy(&others) })
	return c.buf
}

// AppendRest appends what follows [EncodeOthers] in an encoding of p. Its size does not depend on that of the room. The
// result holds keys: wipe it when it was sent. If dst is too small, it is wiped.
func AppendRest(dst []byte, p *Participant) []byte {
	rest := *p
	rest.Occupancy.Others = nil
	rest.Occupancy.RemoteOthers = 0
	c := coder{buf: dst}
	c.participant(&rest)
	return c.buf
}

// Decode parses the output of [Encode], including that of a newer node. The result shares no memory with b.
func Decode(b []byte) (*Participant, error) {
	if len(b) > MaxSize {
		return nil, fmt.Errorf("decode participant: %d bytes, the limit is %d", len(b), MaxSize)
	}
	if len(b) == 0 {
		return nil, fmt.Errorf("decode participant: %w", errTruncated)
	}
	if b[0] != version && b[0] != breakoutVersion {
		return nil, fmt.Errorf("decode participant: version %d, want %d or %d", b[0], version, breakoutVersion)
	}
	p := &Participant{}
	var c coder
	if err := c.readFields(b[1:], func() { c.participant(p) }); err != nil {
		p.Wipe()
		return nil, fmt.Errorf("decode participant: %w", err)
	}
	return p, nil
}
