package session

import "github.com/atoll-mesh/atoll/cascade/room"

// Maximum list lengths.
const (
	maxUnacked   = 10_000
	maxRooms     = 64
	maxResponses = 16
	maxFeatures  = 512
	maxSources   = 256
	maxEncodings = 32
	maxCounters  = 8192
	maxSlots     = 1024
	maxLayers    = 256
	maxOthers    = 16_384
	maxParts     = 1024
)

// tagOccupancy has a name because [EncodeOthers] writes that field too.
const tagOccupancy = 5

// The layouts list each structure's fields with their tags, in the order of writing. A tag is never changed or reused.

func (c *coder) participant(p *Participant) {
	text(c, 1, &p.Room)
	name(c, 2, &p.Endpoint, room.ParseEndpointID)
	number(c, 3, &p.Epoch)
	c.flag(9, &p.Contested)
	c.flag(11, &p.Revived)
	c.bytes(12, &p.Meter)
	c.record(4, func() { c.stream(&p.Stream) })
	c.record(tagOccupancy, func() { c.occupancy(&p.Occupancy) })
	c.record(6, func() { c.jingle(&p.Jingle) })
	c.record(7, func() { c.media(&p.Media) })
	c.record(8, func() { c.forwarding(&p.Forwarding) })
	optional(c, 10, &p.Main, c.membership)
}

func (c *coder) membership(m *Membership) {
	number(c, 1, &m.Epoch)
	c.record(2, func() { c.occupancy(&m.Occupancy) })
}

func (c *coder) stream(s *Stream) {
	text(c, 1, &s.JID)
	text(c, 2, &s.ResumeToken)
	number(c, 3, &s.Received)
	number(c, 4, &s.Acked)
	c.blobs(5, &s.Unacked, maxUnacked)
	texts(c, 6, &s.Rooms, maxRooms)
	text(c, 7, &s.Person)
	c.flag(8, &s.Revived)
	number(c, 9, &s.Recorded)
	optional(c, 10, &s.BOSH, c.bosh)
}

func (c *coder) bosh(b *BOSH) {
	number(c, 1, &b.Wait)
	number(c, 2, &b.Received)
	number(c, 3, &b.Partial)
	number(c, 4, &b.Answered)
	numbers(c, 5, &b.Kept, maxResponses)
}

func (c *coder) occupancy(o *Occupancy) {
	text(c, 1, &o.Nick)
	text(c, 2, &o.Role)
	text(c, 3, &o.Affiliation)
	c.bytes(4, &o.Presence)
	c.time(5, &o.Joined)
	texts(c, 6, &o.Others, maxOthers)
	records(c, 7, &o.Seen, maxParts, c.part)
	number(c, 8, &o.JoinedCounter)
	text(c, 9, &o.Moderator)
	text(c, 10, &o.Node)
	text(c, 15, &o.Meeting)
	text(c, 17, &o.HostKey)
	number(c, 16, &o.ModeratorSum)
	number(c, 11, &o.RemoteOthers)
	records(c, 13, &o.Passed, maxParts, c.dot)
	texts(c, 14, &o.Lobby, maxOthers)
	records(c, 12, &o.Absent, maxOthers, c.absentee)
}

func (c *coder) part(p *Part) {
	text(c, 1, &p.Node)
	number(c, 2, &p.Version.Incarnation)
	number(c, 3, &p.Version.Seq)
}

func (c *coder) dot(d *room.Dot) {
	number(c, 1, &d.Term.Since)
	text(c, 2, &d.Term.Node)
	number(c, 3, &d.Seq)
}

func (c *coder) absentee(a *Absentee) {
	text(c, 1, &a.Endpoint)
	c.time(2, &a.Deadline)
}

func (c *coder) jingle(j *Jingle) {
	text(c, 1, &j.SID)
	c.flag(2, &j.Active)
	number(c, 3, &j.ICEGeneration)
	texts(c, 4, &j.Features, maxFeatures)
	c.sources(5, &j.Sources, maxSources)
	text(c, 6, &j.BridgePwd)
	c.flag(7, &j.SCTP)
}

func (c *coder) source(s *room.Source) {
	name(c, 1, &s.Name, room.ParseSourceName)
	text(c, 2, &s.VideoType)
	text(c, 3, &s.MSID)
	records(c, 4, &s.Encodings, maxEncodings, c.encoding)
	c.flag(5, &s.Muted)
	c.flag(6, &s.RareKeyframes)
}

func (c *coder) encoding(e *room.Encoding) {
	number(c, 1, &e.SSRC)
	number(c, 2, &e.RTX)
}

func (c *coder) media(m *Media) {
	number(c, 1, &m.Profile)
	c.bytes(2, &m.LocalKey)
	c.bytes(3, &m.LocalSalt)
	c.bytes(4, &m.RemoteKey)
	c.bytes(5, &m.RemoteSalt)
	c.bytes(6, &m.DTLS)
	text(c, 7, &m.LocalUfrag)
	text(c, 8, &m.LocalPwd)
	text(c, 9, &m.RemoteUfrag)
	text(c, 10, &m.RemotePwd)
	text(c, 11, &m.RemoteFingerprint)
	number(c, 16, &m.Nomination)
	records(c, 12, &m.Sent, maxCounters, c.sentRTP)
	records(c, 13, &m.Received, maxCounters, c.receivedRTP)
	records(c, 14, &m.SentRTCP, maxCounters, c.sentRTCP)
	records(c, 15, &m.ReceivedRTCP, maxCounters, c.receivedRTCP)
}

func (c *coder) sentRTP(s *SentRTP) {
	number(c, 1, &s.SSRC)
	number(c, 2, &s.Index)
	c.window(3, s.Window[:])
}

func (c *coder) receivedRTP(r *ReceivedRTP) { c.sentRTP((*SentRTP)(r)) }

func (c *coder) sentRTCP(s *SentRTCP) {
	number(c, 1, &s.SSRC)
	number(c, 2, &s.Next)
	c.window(3, nil)
}

func (c *coder) receivedRTCP(r *ReceivedRTCP) {
	number(c, 1, &r.SSRC)
	number(c, 2, &r.Index)
	c.shortWindow(3, &r.Window)
}

func (c *coder) forwarding(f *Forwarding) {
	c.bytes(1, &f.Constraints)
	c.bytes(8, &f.AudioSubscription)
	records(c, 2, &f.Slots, maxSlots, c.slot)
	number(c, 3, &f.NextTransportSeq)
	number(c, 4, &f.FeedbackCount)
	number(c, 5, &f.FeedbackMoves)
	number(c, 7, &f.SentTransportSeq)
	records(c, 6, &f.Layers, maxLayers, c.layer)
	c.bitrate(9, &f.BandwidthEstimate)
}

func (c *coder) layer(l *Layer) {
	number(c, 1, &l.SSRC)
	number(c, 2, &l.Extended)
	number(c, 3, &l.Height)
	c.flag(4, &l.Current)
}

func (c *coder) slot(s *Slot) {
	number(c, 1, &s.Kind)
	number(c, 2, &s.SSRC)
	number(c, 3, &s.RTX)
	number(c, 4, &s.RTXSeq)
	name(c, 5, &s.Source, room.ParseSourceName)
	c.record(6, func() { c.rewrite(&s.Rewrite) })
}

func (c *coder) rewrite(r *Rewrite) {
	c.flag(1, &r.Started)
	number(c, 2, &r.InSSRC)
	number(c, 3, &r.SeqOffset)
	number(c, 4, &r.TSOffset)
	number(c, 5, &r.PictureOffset)
	number(c, 6, &r.TL0Offset)
	number(c, 7, &r.LastSeq)
	number(c, 8, &r.LastTS)
	number(c, 9, &r.LastPicture)
	number(c, 10, &r.LastTL0)
	c.time(11, &r.LastSent)
	number(c, 12, &r.Packets)
	number(c, 13, &r.Octets)
	number(c, 14, &r.FrameOffset)
	number(c, 15, &r.LastFrame)
	number(c, 16, &r.Layer)
}
