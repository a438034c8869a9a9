package repair

import "time"

// maxWindow is below quic-go's largest congestion window of 10,000 packets.
const maxWindow = 10e6

// Window is the congestion window of the sending connection. The zero value needs no opening.
type Window struct {
	Size, InFlight int // bytes
	Bitrate        int // of payload that the pacer allows
}

// needsOpening reports whether the window would stop the sender while the [AckQueue] waits for a repair. The factor of two covers the
// round trip and the back-off that quic-go makes until it learns of the repair.
func (w Window) needsOpening(rtt time.Duration) bool {
	return float64(w.Size) < min(2*repairTimeout(rtt).Seconds()*float64(w.Bitrate)/8, maxWindow)
}

// WindowOpener opens the congestion window of a paced connection without sending more. Slow start makes the window twice the bytes in
// flight, so the opener withholds acknowledgements at the sending end until the window is three quarters full. It keeps only the newest
// bundle, which acknowledges all that the older ones did.
type WindowOpener struct {
	withheld []byte
	since    time.Time
}

// Push takes a bundle of acknowledgements, and returns the bundle to deliver now, which may be empty.
func (o *WindowOpener) Push(now time.Time, rtt time.Duration, w Window, bundle []byte) []byte {
	if len(bundle) > ackLengthSize && bundle[ackLengthSize]&quicLongHeader != 0 {
		return bundle
	}
	if len(o.withheld) == 0 {
		o.since = now
	}
	o.withheld = append(o.withheld[:0], bundle...)
	return o.Release(now, rtt, w)
}

// Release returns the withheld bundle when it is due, and otherwise an empty one. The bundle is valid until the next call of Push.
func (o *WindowOpener) Release(now time.Time, rtt time.Duration, w Window) []byte {
	if w.needsOpening(rtt) && w.InFlight < w.Size*3/4 && now.Sub(o.since) < repairTimeout(rtt) {
		return nil
	}
	bundle := o.withheld
	o.withheld = o.withheld[:0]
	return bundle
}
