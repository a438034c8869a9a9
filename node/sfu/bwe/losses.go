package bwe

import "time"

const (
	remembered = 128 // packets by which loss is told
	inRows     = 1.6 // packets that get lost one after the other, on average, when their losses are not independent

	outage      = 500 * time.Millisecond // in which every packet got lost, and
	outageLeast = 8                      // so many: the line was dead
)

// losses is what gets lost of the packets that are sent once. What an outage takes is none: it says nothing about the line that there is afterwards.
type losses struct {
	habit
	before  habit  // that it had before packets stood before the line
	crowded bool   // they do now
	missing bool   // the last one was lost
	missed  uint16 // when the first of those was sent, as in sending
	span    uint16 // and the last of them, since then
	row     int32  // how many they are
	since   int32  // how many of them were sent since the last cut
}

// habit is what usually gets lost.
type habit struct {
	lately float64       // part of the last packets
	rows   float32       // how many one after the other
	burst  time.Duration // and for how long
}

// miss takes note of a packet that was sent at the time at and got lost. It counts when the next one comes.
func (l *losses) miss(at uint16, sinceCut bool) {
	if !l.missing {
		l.missing, l.missed = true, at
	}
	l.span = at - l.missed
	if l.row++; sinceCut {
		l.since++
	}
}

// hit counts a packet that came, and those that were lost right before it. It returns how many of them were sent since the last cut, and whether
// the line was dead instead. What gets lost while packets stand before the line is lost for want of room, and forgotten when they don't any more.
func (l *losses) hit(stands bool) (lost int, dead bool) {
	switch {
	case stands && !l.crowded:
		l.before = l.habit
	case !stands && l.crowded:
		l.habit = l.before
	}
	l.crowded = stands
	if l.missing {
		lasted := time.Duration(l.span) * time.Second / second
		if dead = lasted >= outage && l.row >= outageLeast; !dead {
			lost = int(l.since)
			for range l.row {
				l.lately += (1 - l.lately) / remembered
			}
			l.burst += (lasted - l.burst) / 8
			l.rows += (float32(l.row) - l.rows) / 16
		}
		l.missing, l.row, l.since = false, 0, 0
	}
	l.lately -= l.lately / remembered
	return lost, dead
}

// keep says that packets did not stand before the line: its way has got longer.
func (l *losses) keep() { l.crowded = false }

// lasts returns for how long packets get lost when some do, 0 when single ones do.
func (h *habit) lasts() time.Duration {
	if h.rows < inRows {
		return 0
	}
	return max(h.burst, time.Millisecond)
}
