package conference

import (
	"time"

	"github.com/atoll-mesh/atoll/cascade/identity"
	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/focus"
	"github.com/atoll-mesh/atoll/signaling/muc"
)

// A client that ends its sessions, or whose legs die, gets a new one at once this many times, then one every so often: each
// costs a leg, and every other participant new source maps.
const (
	inviteBurst    = 4
	inviteInterval = 10 * time.Second
)

// participant is an occupant served by this node: its stream, its Jingle session, its leg and its bridge channel.
type participant struct {
	jid      string
	endpoint room.EndpointID
	session  Session
	focus    *focus.Participant

	suspendedAt  time.Time // zero while the socket is there
	lastReceived time.Time // when something came from it last, as far as was looked

	featuresKnown bool      // features are known: may be invited
	ended         bool      // the client ended its session for good
	failed        bool      // its last session failed
	closedMedia   *receiver // whose media ended on its own: a failure, unless the participant leaves
	waitingSince  time.Time // since when it should have media and has none
	withoutMedia  bool      // for too long
	inviteDebt    time.Time // when the invitations so far are made up for
	inviteAt      time.Time // when to invite who was invited too often, zero: nothing is due
	transport     Transport
	media         *receiver
	channel       *bridge.Channel
	// channelDeadline is until when its bridge channel has to be back, zero: it is, or nobody waits for it.
	channelDeadline time.Time
	// topologyAt is when it wants to be told of the topology again, zero: it does not.
	topologyAt      time.Time
	channelPassword string // of the bridge channel
	preferences     receiverPreferences
	ticket          issuedTicket
	sources         []room.Source // what it sends
	// earlyTypes are the video types of sources that it has not signalled yet. The syntax of source names allows 110.
	earlyTypes      map[room.SourceName]bridge.VideoType
	epoch           room.Epoch
	claim           claim
	admitted        room.Context                // what an arrival has passed at its former node, until it is published
	backlog         *backlog                    // nil: nothing is to be made up for
	recallDeadlines map[identity.Name]time.Time // until when nodes may say again what it missed on its way here
	// onAnswer waits for the client's answer to a transport of another node, nil: nobody does.
	onAnswer func(Answer)
	// leaveDeadline is until when it may go to another node that it was invited to: then it is invited here again.
	leaveDeadline time.Time
}

func (c *Conference) newParticipant(now time.Time, s Session, o muc.Occupant) *participant {
	return &participant{
		lastReceived:    now,
		jid:             s.JID(),
		endpoint:        room.EndpointID(o.Nick),
		session:         s,
		channelPassword: randomHex(16),
		epoch:           1,
		focus: focus.NewParticipant(focus.Config{
			Room:     c.jid,
			JID:      s.JID(),
			Endpoint: room.EndpointID(o.Nick),
			Roster:   c,
			Codecs:   c.rooms.cfg.Codecs,
			Caps:     &c.rooms.caps,

			ICERestart: c.rooms.cfg.Renew != nil,
		}),
	}
}

// reserveInvitation returns when p may be invited once more, the zero time when that is now: then it counts.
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

// Standing says whether there is an occupant of that nick, and whether it is a moderator. The focus asks.
func (c *Conference) Standing(nick string) (present, moderator bool) {
	o, ok := c.muc.Occupant(nick)
	return ok, o.Moderator()
}
