package standby

// checkpointInterval is the number of bytes between the saved checksum states of a stored value.
const checkpointInterval = 256

// storedValue is a value at its standby. A change costs only as much as the part of the value from its first changed
// byte on, so a [Prefix] that stays the same costs nothing.
type storedValue struct {
	value       []byte // nil until a complete value has arrived
	sum         uint64
	checkpoints []checksum // element i is the state after i*checkpointInterval bytes
}

// replace keeps the first n bytes and puts tail after them. It wipes tail.
func (v *storedValue) replace(n int, tail []byte) {
	v.value = splice(v.value, n, tail)
	clear(tail)
	if v.checkpoints == nil {
		v.checkpoints = []checksum{emptyChecksum}
	}
	last := n / checkpointInterval
	v.checkpoints = v.checkpoints[:last+1]
	state, rest := v.checkpoints[last], v.value[last*checkpointInterval:]
	for ; len(rest) >= checkpointInterval; rest = rest[checkpointInterval:] {
		state = state.add(rest[:checkpointInterval])
		v.checkpoints = append(v.checkpoints, state)
	}
	v.sum = state.add(rest).sum()
}

func (v *storedValue) wipe() {
	clear(v.value)
	clear(v.checkpoints)
	*v = storedValue{}
}

// splice returns the first n bytes of b followed by tail, in place if b is of a suitable size. It wipes what it drops.
func splice(b []byte, n int, tail []byte) []byte {
	const headroom = 64 // for counters that get longer
	clear(b[n:])
	size := n + len(tail)
	if b == nil || size > cap(b) || size+size/4+headroom < cap(b) {
		moved := append(make([]byte, 0, size+headroom), b[:n]...)
		clear(b[:n])
		b = moved
	}
	return append(b[:n], tail...)
}
