package edge

import "sync/atomic"

// Stats counts datagrams since the edge was opened.
type Stats struct {
	// Received and Sent count packets that were accepted or sent.
	Received, ReceivedBytes uint64
	Sent, SentBytes         uint64
	// SendFailed counts packets that the kernel refused or that had no route to the client.
	SendFailed uint64

	Garbage       uint64 // neither STUN nor DTLS nor RTP
	Oversized     uint64 // larger than any client sends
	STUNUnknown   uint64 // for no ICE session
	STUNMalformed uint64
	STUNForged    uint64 // wrong username, integrity or fingerprint
	STUNLimited   uint64 // too many from unknown addresses
	STUNIgnored   uint64 // indications, late responses
	DTLSRefused   uint64 // from an address without a valid connectivity check
	DTLSDropped   uint64 // invalid or surplus records
	MediaRefused  uint64 // from an address without a valid connectivity check
	MediaForged   uint64 // could not be unprotected
	MediaReplayed uint64
	MediaEarly    uint64 // overflowed the buffer of a transport that is not ready

	// Shed counts the video packets from clients, and the tasks, that an overloaded shard has dropped.
	Shed uint64
	// SocketDrops counts the datagrams that the kernel has dropped before they were read.
	SocketDrops uint64
}

type counters struct {
	received, receivedBytes, sent, sentBytes, sendFailed                           atomic.Uint64
	garbage, oversized                                                             atomic.Uint64
	stunUnknown, stunMalformed, stunForged, stunLimited, stunIgnored               atomic.Uint64
	dtlsRefused, dtlsDropped, mediaRefused, mediaForged, mediaReplayed, mediaEarly atomic.Uint64
}

// Stats returns the current counters.
func (e *Edge) Stats() (sum Stats) {
	for _, s := range e.shards {
		s.stats.addTo(&sum)
		sum.Shed += s.reader.load.late.Load() + s.inbox.load.late.Load()
		sum.SocketDrops += s.socketDrops()
	}
	return sum
}

func (c *counters) addTo(s *Stats) {
	s.Received += c.received.Load()
	s.ReceivedBytes += c.receivedBytes.Load()
	s.Sent += c.sent.Load()
	s.SentBytes += c.sentBytes.Load()
	s.SendFailed += c.sendFailed.Load()
	s.Garbage += c.garbage.Load()
	s.Oversized += c.oversized.Load()
	s.STUNUnknown += c.stunUnknown.Load()
	s.STUNMalformed += c.stunMalformed.Load()
	s.STUNForged += c.stunForged.Load()
	s.STUNLimited += c.stunLimited.Load()
	s.STUNIgnored += c.stunIgnored.Load()
	s.DTLSRefused += c.dtlsRefused.Load()
	s.DTLSDropped += c.dtlsDropped.Load()
	s.MediaRefused += c.mediaRefused.Load()
	s.MediaForged += c.mediaForged.Load()
	s.MediaReplayed += c.mediaReplayed.Load()
	s.MediaEarly += c.mediaEarly.Load()
}
