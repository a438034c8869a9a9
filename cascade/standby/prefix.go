package standby

// Prefix is a beginning that the values of several sessions share, such as the list of a room's occupants. It is
// stored, hashed and compared once for all of them. It is never wiped, so it must hold no secret.
type Prefix struct {
	bytes  []byte
	state  checksum
	deltas map[checksum][]byte // that lead here, by the state of an earlier prefix
}

// NewPrefix takes ownership of b.
func NewPrefix(b []byte) *Prefix {
	return &Prefix{bytes: b, state: emptyChecksum.add(b), deltas: make(map[checksum][]byte)}
}

// deltaFrom returns the delta that turns prev into p.
func (p *Prefix) deltaFrom(prev *Prefix) []byte {
	delta, known := p.deltas[prev.state]
	if !known {
		delta = appendDelta(nil, prev.bytes, p.bytes)
		p.deltas[prev.state] = delta
	}
	return delta
}
