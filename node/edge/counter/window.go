// Package counter holds the rollover counters and replay windows of an SRTP session: the highest index sent or received
// for every SSRC, and which indices below it are used.
//
// It is an engine package: pure values, without locks or a clock. The caller synchronizes access.
//
// These counters are the only authority on indices. A cryptographic context is given the rollover counter (ROC) before
// each packet, because a context can neither export nor import its position, and a counter that repeats after a
// hand-over is a reused nonce (RFC 7714 8.1: the nonce is made of SSRC, ROC and sequence number).
//
// For RTP, the index of a packet is 65536*ROC + sequence number (RFC 3711 3.3.1). A sequence number maps to the index
// nearest to the highest one; below 32768 no rollover can have happened yet. libsrtp does the same in browsers, and
// this package must match it bit for bit, in both directions.
//
// For RTCP, the index has 31 bits and is explicit in the packet.
//
// Outgoing indices stay below a [Ceiling], above which another node may use the same keys.
package counter

// WindowSize is how many RTP indices a [ReplayWindow] covers, including the highest.
const WindowSize = 512

const (
	halfSeqSpace = 1 << 15
	maxIndex     = 1<<48 - 1
)

// ReplayWindow is the state of one RTP stream: the highest index, and a bitmap of the used ones among the [WindowSize]
// indices from there downward. Bit i%64 of Seen[i/64] is index Highest-i. The zero value is a stream that has not
// started.
type ReplayWindow struct {
	Highest uint64
	Seen    [WindowSize / 64]uint64
}

// RestoreWindow returns a window that continues after highest. With an empty bitmap, every index up to highest is
// treated as used.
func RestoreWindow(highest uint64, seen [WindowSize / 64]uint64) ReplayWindow {
	w := ReplayWindow{Highest: highest & maxIndex, Seen: seen}
	if seen == [WindowSize / 64]uint64{} {
		for i := range w.Seen {
			w.Seen[i] = ^uint64(0)
		}
	}
	w.Seen[0] |= 1
	return w
}

// Started reports whether the stream has had a packet.
func (w *ReplayWindow) Started() bool { return w.Seen[0]&1 != 0 }

// Index estimates the packet index of a sequence number. The result exceeds SRTP's 48 bits when the stream is
// exhausted.
func (w *ReplayWindow) Index(seq uint16) uint64 {
	if !w.Started() {
		return uint64(seq)
	}
	roc := w.Highest >> 16
	if w.Highest > halfSeqSpace {
		switch s, last := int32(seq), int32(uint16(w.Highest)); {
		case last < halfSeqSpace && s-last > halfSeqSpace:
			roc--
		case last >= halfSeqSpace && last-halfSeqSpace > s:
			roc++
		}
	}
	return roc<<16 | uint64(seq)
}

// Unused reports whether index has not been used and is not older than the window.
func (w *ReplayWindow) Unused(index uint64) bool {
	if index > maxIndex {
		return false
	}
	if !w.Started() || index > w.Highest {
		return true
	}
	back := w.Highest - index
	return back < WindowSize && w.Seen[back/64]>>(back%64)&1 == 0
}

// MarkUsed marks index as used. It does nothing unless the index is [ReplayWindow.Unused].
func (w *ReplayWindow) MarkUsed(index uint64) {
	if !w.Unused(index) {
		return
	}
	switch {
	case !w.Started():
		*w = ReplayWindow{Highest: index}
	case index > w.Highest:
		w.shift(index - w.Highest)
		w.Highest = index
	}
	back := w.Highest - index
	w.Seen[back/64] |= 1 << (back % 64)
}

// shift moves every bit n places up, toward older packets.
func (w *ReplayWindow) shift(n uint64) {
	if n >= WindowSize {
		w.Seen = [WindowSize / 64]uint64{}
		return
	}
	if n < 64 { // as with almost every packet
		var carry uint64
		for i, word := range &w.Seen {
			w.Seen[i], carry = word<<n|carry, word>>(64-n)
		}
		return
	}
	words, bits := int(n/64), n%64
	for i := len(w.Seen) - 1; i >= 0; i-- {
		var v uint64
		if j := i - words; j >= 0 {
			v = w.Seen[j] << bits
			if j > 0 && bits > 0 {
				v |= w.Seen[j-1] >> (64 - bits)
			}
		}
		w.Seen[i] = v
	}
}
