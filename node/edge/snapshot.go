package edge

import (
	"fmt"
	"slices"

	"github.com/atoll-mesh/atoll/cascade/session"
)

// Snapshot returns the state of a connected transport without stopping it. Another node can continue from it if this
// one dies, after [session.Participant.Jump]. It omits the DTLS state, so that node cannot send close_notify.
// [Transport.AddCeilings] must succeed before the state leaves this node.
func (t *Transport) Snapshot() (session.Media, error) {
	if t.CarriesSCTP() {
		return session.Media{}, fmt.Errorf("snapshot transport: %w", ErrNotMovable)
	}
	t.mu.Lock()
	if t.phase != connected {
		t.mu.Unlock()
		return session.Media{}, fmt.Errorf("snapshot transport: %w", ErrNotConnected)
	}
	m := t.staticState()
	t.mu.Unlock()

	t.out.Lock()
	if p := t.out.protector; p != nil {
		m.Sent, m.SentRTCP = exportSent(p)
	}
	t.out.Unlock()
	t.in.Lock()
	if u := t.in.unprotector; u != nil {
		m.Received, m.ReceivedRTCP = exportReceived(u)
	}
	t.in.Unlock()
	return m, nil
}

// staticState returns the part of the state that packets do not change. The caller holds t.mu.
func (t *Transport) staticState() session.Media {
	return session.Media{
		Profile:    uint16(t.config.Profile),
		LocalKey:   slices.Clone(t.config.Keys.LocalMasterKey),
		LocalSalt:  slices.Clone(t.config.Keys.LocalMasterSalt),
		RemoteKey:  slices.Clone(t.config.Keys.RemoteMasterKey),
		RemoteSalt: slices.Clone(t.config.Keys.RemoteMasterSalt),
		LocalUfrag: t.local.Ufrag, LocalPwd: t.local.Pwd,
		RemoteUfrag: t.remote.Ufrag, RemotePwd: t.remote.Pwd,
		RemoteFingerprint: t.fingerprintText, Nomination: t.nomination,
	}
}

func exportSent(outbound *protector) (rtp []session.SentRTP, rtcp []session.SentRTCP) {
	for ssrc, w := range outbound.rtp.All() {
		rtp = append(rtp, session.SentRTP{SSRC: ssrc, Index: w.Highest, Window: w.Seen})
	}
	for ssrc, next := range outbound.rtcp.All() {
		rtcp = append(rtcp, session.SentRTCP{SSRC: ssrc, Next: next})
	}
	return rtp, rtcp
}

func exportReceived(inbound *unprotector) (rtp []session.ReceivedRTP, rtcp []session.ReceivedRTCP) {
	for ssrc, w := range inbound.rtp.All() {
		rtp = append(rtp, session.ReceivedRTP{SSRC: ssrc, Index: w.Highest, Window: w.Seen})
	}
	for ssrc, w := range inbound.rtcp.All() {
		rtcp = append(rtcp, session.ReceivedRTCP{SSRC: ssrc, Index: w.Highest, Window: w.Seen})
	}
	return rtp, rtcp
}
