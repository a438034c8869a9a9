package edge

import "time"

const (
	mostRepeats = 64
	staleRepeat = 200 * time.Millisecond // after it was due nobody plays it any more
)

// repeat is a sealed packet that goes again.
type repeat struct {
	due    time.Time
	sealed []byte
}

// Repeat is SendRTP of one packet that is sent again after each of the times given: at once, or with the next packet that comes here from then
// on. It is sealed once: what goes again is the same, byte for byte, and a client that has it drops it. Unless keep is nil, the sealed packet
// is appended to it, for [Transport.Resend].
func (l *Transport) Repeat(now time.Time, b []byte, after []time.Duration, keep *[]byte) error {
	l.out.Lock()
	defer l.out.Unlock()
	way, err := l.way()
	if err != nil {
		recycle(b)
		return err
	}
	sealed, err := l.out.seal.sealRTP(b)
	if err != nil {
		recycle(b)
		return err
	}
	if keep != nil {
		*keep = append(*keep, sealed...)
	}
	waiting := l.out.repeats[:0]
	for _, r := range l.out.repeats {
		switch late := now.Sub(r.due); {
		case late < 0:
			waiting = append(waiting, r)
		case late < staleRepeat:
			_ = l.push(way, r.sealed) // a copy
		default:
			recycle(r.sealed)
		}
	}
	clear(l.out.repeats[len(waiting):])
	l.out.repeats = waiting
	for _, d := range after {
		again := append(newBuffer(), sealed...)
		switch {
		case d == 0:
			_ = l.push(way, again)
		case len(l.out.repeats) < mostRepeats:
			l.out.repeats = append(l.out.repeats, repeat{now.Add(d), again})
		default:
			recycle(again)
		}
	}
	return l.push(way, sealed)
}

// Resend sends a packet once more that [Transport.Repeat] has sealed. The caller keeps it.
func (l *Transport) Resend(sealed []byte) error {
	l.out.Lock()
	defer l.out.Unlock()
	way, err := l.way()
	if err != nil {
		return err
	}
	return l.push(way, append(newBuffer(), sealed...))
}
