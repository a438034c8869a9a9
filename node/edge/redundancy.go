package edge

import "time"

const (
	maxRedundantCopies = 128                    // ten speakers have 120 waiting, at delays of 80 and 160 ms
	maxCopyLateness    = 200 * time.Millisecond // a copy later than this would not be played
)

// redundantCopy is a protected packet that is scheduled to be sent again.
type redundantCopy struct {
	due       time.Time
	protected []byte
}

// Repeat sends one RTP packet like SendRTP, and a redundant copy after each of the given delays: at once for a zero
// delay, otherwise with the first call or tick after the delay has passed. The packet is protected once, so the copies
// are identical, and a client that has the packet drops them. Unless keep is nil, the protected packet is appended to
// it, for [Transport.Resend].
func (t *Transport) Repeat(now time.Time, b []byte, delays []time.Duration, keep *[]byte) error {
	t.out.Lock()
	defer t.out.Unlock()
	session, err := t.sendSession()
	if err != nil {
		recycle(b)
		return err
	}
	protected, err := t.out.protector.protectRTP(b)
	if err != nil {
		recycle(b)
		return err
	}
	if keep != nil {
		*keep = append(*keep, protected...)
	}
	t.sendDueCopies(session, now)
	for _, d := range delays {
		dup := append(newBuffer(), protected...)
		switch {
		case d == 0:
			_ = t.sendProtected(session, dup)
		case len(t.out.copies) < maxRedundantCopies:
			t.out.copies = append(t.out.copies, redundantCopy{now.Add(d), dup})
		default:
			recycle(dup)
		}
	}
	t.hasCopies.Store(len(t.out.copies) > 0)
	return t.sendProtected(session, protected)
}

// tickCopies sends the due copies when no further packet does, as at the end of a sentence.
func (t *Transport) tickCopies(now time.Time) {
	t.out.Lock()
	defer t.out.Unlock()
	session, err := t.sendSession()
	if err != nil {
		return
	}
	t.sendDueCopies(session, now)
	t.hasCopies.Store(len(t.out.copies) > 0)
}

// sendDueCopies sends the copies whose delay has passed and drops the stale ones. The caller holds t.out.
func (t *Transport) sendDueCopies(session *ICESession, now time.Time) {
	waiting := t.out.copies[:0]
	for _, r := range t.out.copies {
		switch late := now.Sub(r.due); {
		case late < 0:
			waiting = append(waiting, r)
		case late < maxCopyLateness:
			_ = t.sendProtected(session, r.protected) // only a redundant copy
		default:
			recycle(r.protected)
		}
	}
	clear(t.out.copies[len(waiting):])
	t.out.copies = waiting
}

// Resend retransmits a packet that [Transport.Repeat] has protected. The caller keeps the buffer.
func (t *Transport) Resend(protected []byte) error {
	t.out.Lock()
	defer t.out.Unlock()
	session, err := t.sendSession()
	if err != nil {
		return err
	}
	return t.sendProtected(session, append(newBuffer(), protected...))
}
