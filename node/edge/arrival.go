package edge

import "time"

// maxSocketDelay bounds how long a datagram is assumed to have waited in the socket, since the wall clock may have been
// stepped meanwhile.
const maxSocketDelay = time.Second

// arrivalTime converts the kernel timestamp at of a datagram to the monotonic clock of now, the time it was read. A
// node that is starved of CPU reads many datagrams at once; if it reported one arrival time for them all, the sender
// would see jitter and its bandwidth probes would fail.
func arrivalTime(now, at time.Time) time.Time {
	if at.IsZero() {
		return now
	}
	waited := now.Round(0).Sub(at)
	return now.Add(-min(max(waited, 0), maxSocketDelay))
}
