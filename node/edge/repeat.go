package edge

import "time"

const (
	mostRepeats = 64
	staleRepeat = 200 * time.Millisecond // a copy later than this would not be played
)

// redundantCopy is a protected packet that is scheduled to be sent again.
type repeat struct {
	due    time.Time
	sealed []byte
}

// Repeat sends one RTP packet like SendRTP, and a redundant copy after each of the given delays: at once for a zero
// delay, otherwise with the first call after the delay has passed. The packet is protected once, so the copies are
// identical, and a client that has the packet drops them. Unless keep is nil, the protected packet is appended to it,
// for [Transport.Resend].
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
			_ = l.push(way, r.sealed) // only a redundant copy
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

// Resend retransmits a packet that [Transport.Repeat] has protected. The caller keeps the buffer.
func (l *Transport) Resend(sealed []byte) error {
	l.out.Lock()
	defer l.out.Unlock()
	way, err := l.way()
	if err != nil {
		return err
	}
	return l.push(way, append(newBuffer(), sealed...))
}
