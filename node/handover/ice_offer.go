package handover

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/conference"
	"github.com/atoll-mesh/atoll/node/edge"
	"github.com/atoll-mesh/atoll/node/edge/ice"
	"github.com/atoll-mesh/atoll/node/handover/plan"
	"github.com/atoll-mesh/atoll/signaling/focus"
)

var errClientUnreachable = errors.New("the offer could not be sent to the client")

// restart offers the client a new ICE session at this node within its existing media session. It returns the
// transport's previous ICE session, which the caller must close.
func (m *Mover) restart(jid string, endpoint room.EndpointID, transport *edge.Transport) (previous *edge.ICESession, err error) {
	p, err := m.cfg.Edge.NewICESession(edge.Credentials{}, false)
	if err != nil {
		return nil, err
	}
	defer func() {
		transport.DuplicateTo(nil)
		if err != nil {
			p.Close()
		}
	}()
	valid, answers := make(chan struct{}, 1), make(chan conference.Answer, 1)
	p.OnEvent(func(e edge.ICEEvent) {
		if e == edge.ICEPairValid {
			select {
			case valid <- struct{}{}:
			default:
			}
		}
	})
	p.Redirect(func(protected []byte) { transport.Deliver(protected) })
	local := p.LocalCredentials()
	t := focus.Transport{Ufrag: local.Ufrag, Pwd: local.Pwd, Fingerprint: m.cfg.Edge.Fingerprint()}
	for _, c := range m.cfg.Edge.Candidates() {
		t.Candidates = append(t.Candidates, focus.Candidate{Foundation: c.Foundation, Protocol: "udp", Priority: c.Priority, Addr: c.Addr, Type: "host"})
	}
	ctx, cancel := context.WithTimeout(m.ctx, operationTimeout)
	defer cancel()
	answered := func(a conference.Answer) {
		select {
		case answers <- a:
		default:
		}
	}
	transport.DuplicateTo(p)
	if err := m.cfg.Rooms.Restart(ctx, jid, endpoint, m.cfg.Self, t, answered); err != nil {
		return nil, fmt.Errorf("%w: %w", errClientUnreachable, err)
	}
	var answer conference.Answer
	timer := time.NewTimer(plan.AnswerTimeout)
	defer timer.Stop()
	for {
		select {
		case answer = <-answers:
			p.SetRemote(ice.Credentials{Ufrag: answer.Ufrag, Pwd: answer.Pwd})
			timer.Reset(plan.CheckTimeout)
		case <-valid:
			return transport.ReplaceICESession(p, edge.Credentials{Ufrag: answer.Ufrag, Pwd: answer.Pwd})
		case <-timer.C:
			return nil, errors.New("the client did not answer the ICE restart, or no candidate pair became valid")
		case <-m.ctx.Done():
			return nil, errClientUnreachable
		}
	}
}
