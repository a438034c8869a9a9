package conference

import (
	"net/netip"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/node/media/colibri"
	"github.com/atoll-mesh/atoll/node/part"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/module"
)

// A client that keeps ending its sessions, or whose transports keep failing, gets inviteBurst new sessions at once and
// then one per inviteInterval. Each session costs a transport, and new source maps for every other participant.
const (
	inviteBurst    = 4
	inviteInterval = 10 * time.Second
)

// participant is an occupant that this node serves. Its fields are grouped by the part that maintains them. A zero
// deadline means that nothing is due.
type participant struct {
	jid      string
	endpoint room.EndpointID

	// The XMPP session.
	session     Session
	suspendedAt time.Time          // zero while the socket is connected
	offline     atomic.Bool        // suspendedAt is set; the edge reads it
	owner       *session.Ownership // shared by its participants in the main room and a breakout room

	// Where it is in the meeting, if it is not in this room.
	place         string    // see [muc.Occupant].Place
	placeDeadline time.Time // when its transit, or its visit to a removed room, is ended
	visit         *visit    // nil unless a breakout room serves it

	// The Jingle session and its transport.
	focus         *focus.Participant
	transport     Transport
	media         *receiver
	featuresKnown bool         // it may be invited
	hadMedia      bool         // it has accepted a session
	ended         bool         // the client ended its session for good
	failed        bool         // its last session failed
	closedMedia   *receiver    // media that ended by itself: a failure, unless the participant leaves
	inviteDebt    time.Time    // when the invitations so far are paid off
	inviteAt      time.Time    // when a postponed invitation is due
	onAnswer      func(Answer) // waits for the client's answer to another node's transport
	leaveDeadline time.Time    // when it is invited here again, if it has not moved to the node that it was invited to

	// What it sends.
	sources []room.Source
	// forwarded are those of the sources that the SFU knows of. The others are vetoed.
	forwarded []room.Source
	// earlyTypes are the video types of sources that it has not signalled yet. The syntax of source names allows 110.
	earlyTypes map[room.SourceName]bridge.VideoType

	// The bridge channel.
	channel         *bridge.Channel
	channelPassword string
	channelDeadline time.Time       // when a closed channel must have reconnected
	hangingChannel  *hangingChannel // nil unless its channel was at a node that has crashed
	topologyAt      time.Time       // when its next topology update is due
	preferences     colibri.Preferences
	videoPrepared   bool // its constraints have preceded the channel
	missedMessages  []bridge.EndpointMessage

	// The fallback from the WebSocket to SCTP.
	webSocketDeadline time.Time // when the session's first WebSocket must have opened
	webSocketFailed   bool      // it has missed that deadline

	// Connectivity and media health.
	lastReceived time.Time // as of the last connectivity check
	waitingSince time.Time // since when it should have media and has none
	withoutMedia bool      // it has waited for too long

	// Hand-over and restarts.
	admitted        room.Context                // the restrictions that it passed at its former node; kept until it is published
	backlog         *backlog                    // nil if it has missed nothing
	needsPresence   bool                        // see maxPromptRefresh
	recallDeadlines map[identity.Name]time.Time // until when each node may resend the messages that it missed
	hasStaleSSRCs   bool                        // see [arrivals.importSignalledSources]
	recorded        *recordMark                 // of its last standby record; nil if the next round must make one
	ticket          issuedTicket
}

// isChatOnly reports whether the client of a session has no media. Such a session cannot move to another node.
func isChatOnly(s Session) bool {
	_, ok := s.(interface{ ChatOnly() })
	return ok
}

func (p *participant) Endpoint() room.EndpointID { return p.endpoint }
func (p *participant) JID() string               { return p.jid }
func (p *participant) Person() string            { return p.session.Person() }
func (p *participant) SuspendedAt() time.Time    { return p.suspendedAt }
func (p *participant) Send(stanza []byte)        { p.session.Send(stanza) }

func (p *participant) Kind() string {
	if o := p.occupant(); o != nil {
		return o.cfg.Kind
	}
	if isChatOnly(p.session) {
		return "chat"
	}
	return ""
}

func (p *participant) Media() (part.Media, bool) {
	r := p.media
	if !r.hasConnected() {
		return part.Media{}, false
	}
	connectedAt := time.UnixMilli(r.connectedAt.Load())
	return part.Media{SFU: r.Participant, ConnectedAt: connectedAt, Baseline: r.baseline, Continued: r.continued}, true
}

func (p *participant) RemoteAddr() netip.AddrPort {
	if t, ok := p.transport.(interface{ RemoteAddr() netip.AddrPort }); ok {
		return t.RemoteAddr()
	}
	return netip.AddrPort{}
}

func (p *participant) isAway() bool { return p.place != "" }

// setPlace also starts the timeout of a participant in transit.
func (p *participant) setPlace(now time.Time, place string) {
	if place != p.place {
		p.place = place
		p.placeDeadline = time.Time{}
		p.recorded = nil
	}
	if place == module.InTransit && p.placeDeadline.IsZero() {
		p.placeDeadline = now.Add(transitTimeout)
	}
}

// setSuspended records since when the socket has been lost, or the zero time.
func (p *participant) setSuspended(at time.Time) {
	p.suspendedAt = at
	p.offline.Store(!at.IsZero())
}

func (p *participant) isSuspended() bool { return !p.suspendedAt.IsZero() }

func (p *participant) isConnected() bool { return p.transport != nil && p.transport.Connected() }

// hasMedia reports whether its Jingle session is established and its transport is connected.
func (p *participant) hasMedia() bool {
	return p.transport != nil && p.focus.Active() && p.transport.Connected()
}

// reserveInvitation counts an invitation and returns the zero time if the rate limit allows one now. Otherwise it
// returns when to try again.
func (p *participant) reserveInvitation(now time.Time) time.Time {
	if at := p.inviteDebt.Add(-(inviteBurst - 1) * inviteInterval); now.Before(at) {
		return at
	}
	if p.inviteDebt.Before(now) {
		p.inviteDebt = now
	}
	p.inviteDebt = p.inviteDebt.Add(inviteInterval)
	return time.Time{}
}

// deliverAnswer passes the client's answer to the waiting hand-over, if there is one.
func (p *participant) deliverAnswer(a Answer) {
	if f := p.onAnswer; f != nil {
		p.onAnswer = nil
		f(a)
	}
}
