package ice

import (
	"encoding/binary"
	"errors"
	"net/netip"
	"strings"
	"time"

	"github.com/pion/stun/v4"
)

// Reasons why a message was dropped without a response.
var (
	ErrMalformed   = errors.New("malformed STUN message")
	ErrIgnored     = errors.New("STUN message is not a binding request or response")
	ErrInactive    = errors.New("the ICE agent is inactive")
	ErrUsername    = errors.New("STUN request for another username")
	ErrIntegrity   = errors.New("STUN integrity or fingerprint is wrong")
	ErrRateLimited = errors.New("too many requests from unknown addresses")
	ErrUnmatched   = errors.New("STUN response matches no transaction")
)

// maxMessageSize bounds what is parsed; ICE messages are far smaller.
const maxMessageSize = 1280

// peerReflexivePriority is the priority that the peer gives to a candidate of ours that it learns from a check: type
// preference 110, component 1 (RFC 8445 5.1.2.1).
const peerReflexivePriority = 110<<24 | 65535<<8 | 255

// attrNomination is the NOMINATION attribute, as libwebrtc and pion/ice number it.
const attrNomination stun.AttrType = 0xC001

// LocalUfrag returns the username fragment that a binding request is addressed to, without validating the request. The
// result aliases raw, and is nil if raw is not such a request.
func LocalUfrag(raw []byte) []byte {
	if len(raw) < 20 || raw[0] != 0 || raw[1] != 1 {
		return nil
	}
	for b := raw[20:]; len(b) >= 4; {
		size := int(binary.BigEndian.Uint16(b[2:]))
		padded := (size + 3) &^ 3
		if len(b)-4 < padded {
			return nil
		}
		if binary.BigEndian.Uint16(b) == uint16(stun.AttrUsername) {
			for i, c := range b[4 : 4+size] {
				if c == ':' {
					return b[4 : 4+i]
				}
			}
			return nil
		}
		b = b[4+padded:]
	}
	return nil
}

// Authentic reports whether a STUN message was sent by somebody who knows the password.
func Authentic(raw []byte, pwd string) bool {
	var m stun.Message
	if _, err := m.Write(raw); err != nil {
		return false
	}
	return stun.NewShortTermIntegrity(pwd).Check(&m) == nil
}

// HandleSTUN processes a STUN message that arrived on a candidate pair. A message that is not from the peer is dropped;
// the error only says why, and needs no action.
func (a *Agent) HandleSTUN(now time.Time, at CandidatePair, raw []byte) error {
	if a.expired {
		return ErrInactive
	}
	if len(raw) < 20 || len(raw) > maxMessageSize || len(raw) != 20+int(binary.BigEndian.Uint16(raw[2:])) {
		return ErrMalformed
	}
	// The message is copied, because the integrity check writes past its end.
	if _, err := a.buffers().in.Write(raw); err != nil {
		return ErrMalformed
	}
	if a.scratch.in.Type.Method != stun.MethodBinding {
		return ErrIgnored
	}
	var err error
	switch a.scratch.in.Type.Class {
	case stun.ClassRequest:
		err = a.handleRequest(now, at)
	case stun.ClassSuccessResponse, stun.ClassErrorResponse:
		err = a.handleResponse(now, at)
	default:
		return ErrIgnored // an indication only keeps a NAT binding open
	}
	if err != nil {
		return err
	}
	a.run(now)
	return nil
}

// authenticate verifies MESSAGE-INTEGRITY and FINGERPRINT, which must be the last attribute.
func (a *Agent) authenticate(key stun.MessageIntegrity) bool {
	attrs := a.scratch.in.Attributes
	return len(key) > 0 && len(attrs) > 0 && attrs[len(attrs)-1].Type == stun.AttrFingerprint &&
		stun.Fingerprint.Check(&a.scratch.in) == nil && key.Check(&a.scratch.in) == nil
}

func (a *Agent) handleRequest(now time.Time, at CandidatePair) error {
	if !a.mode.Answer {
		return ErrInactive
	}
	user, err := a.scratch.in.Get(stun.AttrUsername)
	if err != nil {
		return ErrMalformed
	}
	local, remote, ok := strings.Cut(string(user), ":")
	if !ok || local != a.local.Ufrag || a.remote.Ufrag != "" && remote != a.remote.Ufrag {
		return ErrUsername
	}
	p := a.findPair(at)
	if p == nil && !a.allowUnknown(now) {
		return ErrRateLimited
	}
	if !a.authenticate(a.localIntegrity) {
		return ErrIntegrity
	}
	priority, err := a.scratch.in.Get(stun.AttrPriority)
	if err != nil || len(priority) != 4 {
		return ErrMalformed
	}
	if conflict, err := a.resolveRoleConflict(); err != nil {
		return err
	} else if conflict {
		a.sendConflict(at)
		return nil
	}
	if p == nil {
		p = a.addPair(now, at, remote)
	}
	p.priority = binary.BigEndian.Uint32(priority)
	p.lastReceived = now
	if a.controlled && a.scratch.in.Contains(stun.AttrUseCandidate) {
		p.peerNominated = true
		if p.valid {
			a.selectPair(p)
		}
	}
	a.sendResponse(at)
	if !p.valid && now.Sub(p.lastCheck) >= minCheckSpacing {
		if p.attempts >= maxChecks {
			p.attempts = 0
		}
		p.nextCheck = now // a triggered check
	}
	return nil
}

// allowUnknown applies the rate limit to a request from an unknown address.
func (a *Agent) allowUnknown(now time.Time) bool {
	if d := now.Sub(a.unknownBudgetAt); a.unknownBudgetAt.IsZero() || d >= time.Second {
		a.unknownBudget, a.unknownBudgetAt = MaxUnknownPerSecond, now
	}
	if a.unknownBudget == 0 {
		return false
	}
	a.unknownBudget--
	return true
}

// resolveRoleConflict examines the role that the peer claims (RFC 8445 7.3.1.1). It reports whether the peer must
// switch its role; otherwise there is no conflict, or this agent has switched.
func (a *Agent) resolveRoleConflict() (bool, error) {
	claim := stun.AttrICEControlling
	if a.controlled {
		claim = stun.AttrICEControlled
	}
	v, err := a.scratch.in.Get(claim)
	if err != nil {
		return false, nil
	}
	if len(v) != 8 {
		return false, ErrMalformed
	}
	theirs := binary.BigEndian.Uint64(v)
	if ours := a.tieBreaker >= theirs; ours != a.controlled {
		return true, nil
	}
	a.switchRole()
	return false, nil
}

// switchRole switches between controlling and controlled.
func (a *Agent) switchRole() {
	a.controlled = !a.controlled
	a.nominating = nil
}

func (a *Agent) handleResponse(now time.Time, at CandidatePair) error {
	p := a.findPair(at)
	if p == nil {
		return ErrUnmatched
	}
	var t *transaction
	for i := range p.transactions {
		if p.transactions[i].id == a.scratch.in.TransactionID && p.transactions[i].id != [stun.TransactionIDSize]byte{} {
			t = &p.transactions[i]
		}
	}
	if t == nil {
		return ErrUnmatched
	}
	if !a.authenticate(a.remoteIntegrity) {
		return ErrIntegrity
	}
	done := *t
	*t = transaction{}
	p.lastReceived = now
	if a.scratch.in.Type.Class == stun.ClassErrorResponse {
		var code stun.ErrorCodeAttribute
		if code.GetFrom(&a.scratch.in) == nil && code.Code == stun.CodeRoleConflict && done.controlling != a.controlled {
			a.switchRole()
			p.nextCheck = now
		}
		return nil
	}
	p.lastResponse, p.unresponsive, a.consentSince = now, false, now
	if a.renominated && a.nominating != nil && a.nominating != p {
		a.nominating.unresponsive = true
	}
	a.renominated = false
	if !p.valid {
		p.valid = true
		a.emit(PairValid, p.CandidatePair)
	}
	switch {
	case done.nominates && p == a.nominating:
		a.nominating = nil
		a.selectPair(p)
	case a.controlled && p.peerNominated:
		a.selectPair(p)
	}
	if p != a.nominating {
		a.scheduleConsentCheck(now, p)
	}
	return nil
}

// selectPair makes a nominated pair the selected one.
func (a *Agent) selectPair(p *pair) {
	if a.selected == p {
		return
	}
	for _, other := range a.pairs {
		other.peerNominated = other.peerNominated && other == p
	}
	a.selected, a.suspectSince = p, time.Time{}
	a.emit(PairSelected, p.CandidatePair)
}

func (a *Agent) sendRequest(p *pair, t *transaction) {
	m := a.beginMessage(stun.ClassRequest, t.id)
	m.Add(stun.AttrUsername, a.username)
	role := stun.AttrICEControlling
	if a.controlled {
		role = stun.AttrICEControlled
	}
	m.Add(role, binary.BigEndian.AppendUint64(nil, a.tieBreaker))
	m.Add(stun.AttrPriority, binary.BigEndian.AppendUint32(nil, peerReflexivePriority))
	if t.nominates {
		m.Add(stun.AttrUseCandidate, nil)
		if a.nomination != 0 {
			m.Add(attrNomination, binary.BigEndian.AppendUint32(nil, a.nomination))
		}
	}
	a.finishMessage(p.CandidatePair, a.remoteIntegrity)
}

func (a *Agent) sendResponse(at CandidatePair) {
	m := a.beginMessage(stun.ClassSuccessResponse, a.scratch.in.TransactionID)
	mapped := stun.XORMappedAddress{IP: ip(at.Remote), Port: int(at.Remote.Port())}
	if mapped.AddTo(m) != nil {
		return // unreachable: a datagram's address is IPv4 or IPv6
	}
	a.finishMessage(at, a.localIntegrity)
}

func (a *Agent) sendConflict(at CandidatePair) {
	m := a.beginMessage(stun.ClassErrorResponse, a.scratch.in.TransactionID)
	if stun.CodeRoleConflict.AddTo(m) != nil {
		return
	}
	a.finishMessage(at, a.localIntegrity)
}

func (a *Agent) beginMessage(class stun.MessageClass, id [stun.TransactionIDSize]byte) *stun.Message {
	m := &a.buffers().out
	m.Reset()
	m.SetType(stun.NewType(stun.MethodBinding, class))
	m.TransactionID = id
	m.WriteHeader()
	return m
}

func (a *Agent) finishMessage(at CandidatePair, key stun.MessageIntegrity) {
	s := a.scratch
	if key.AddTo(&s.out) != nil || stun.Fingerprint.AddTo(&s.out) != nil {
		return
	}
	start := len(s.arena)
	s.arena = append(s.arena, s.out.Raw...)
	s.datagrams = append(s.datagrams, Datagram{at, s.arena[start:len(s.arena):len(s.arena)]})
}

func ip(a netip.AddrPort) []byte { return a.Addr().Unmap().AsSlice() }
