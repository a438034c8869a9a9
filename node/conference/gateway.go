package conference

import (
	"bytes"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/cascade/session"
	"github.com/atoll-mesh/atoll/signaling/mapper"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// gatewaySession is the XMPP stream that encoders and callers do not have. It cannot be resumed or moved.
type gatewaySession struct{}

func (gatewaySession) Network() netip.Prefix              { return netip.Prefix{} }
func (gatewaySession) SocketURL() string                  { return "" }
func (gatewaySession) Call(mapper.Room)                   {}
func (gatewaySession) Person() string                     { return "" }
func (gatewaySession) SetPerson(string)                   {}
func (gatewaySession) AfterAck(func([]byte) bool, func()) {}
func (gatewaySession) Suspend()                           {}
func (gatewaySession) Export() session.Stream             { return session.Stream{} }
func (gatewaySession) Snapshot() (session.Stream, bool)   { return session.Stream{}, false }

// isGateway reports whether the conference speaks for p, which has no Jingle session and cannot be invited to one.
func (p *participant) isGateway() bool {
	return p.occupant() != nil || p.encoder() != nil || p.caller() != nil
}

// declineIQ answers a stanza to a gateway's session, if it is another occupant's request.
func (c *Conference) declineIQ(s Session, raw []byte) {
	if !bytes.HasPrefix(raw, []byte("<iq")) {
		return
	}
	if st, err := stanza.Parse(raw, stanza.Limits{Bytes: len(raw)}); err == nil && isRequest(st) {
		reply := stanza.ErrorReply(st, "cancel", "service-unavailable", "")
		c.Post(func(now time.Time) { c.sessions.handleStanza(now, s, reply) })
	}
}
