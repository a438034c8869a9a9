package muc

import (
	"time"

	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Meeting is what an entrance knows of a meeting with regard to one applicant.
type Meeting struct {
	// Open says that the applicant would not be the one who opens it.
	Open   bool
	Banned bool
	// Veto asks the modules, such as the lobby and the password. It is nil where the answer grants nothing of the
	// meeting: in the conference request and at the lobby's door.
	Veto func() *module.Refusal
}

// Decide returns why an applicant may not enter a meeting, or nil. Every entrance asks it: the conference request, joins
// over all transports with or without a ticket, the lobby, encoders and viewers.
func Decide(rights Rights, m Meeting) *module.Refusal {
	switch {
	case m.Banned:
		return &module.Refusal{Type: "auth", Condition: "forbidden"}
	case !rights.Enter:
		return &module.Refusal{Type: "cancel", Condition: "not-allowed", Text: rights.Why, Detail: stanza.New(nsJitmeet, "authentication-required")}
	case !rights.Open && !m.Open:
		return module.NoHost()
	case m.Veto != nil:
		return m.Veto()
	}
	return nil
}

// Throttle limits the guesses of a password; see [module.Applicant].
type Throttle = func(right bool) (wait time.Duration)

// Admission answers who may enter a room. It admits nobody.
type Admission struct{ r *Room }

// Admission returns the room's admission.
func (r *Room) Admission() *Admission { return &Admission{r} }

func (r *Room) decideJoin(now time.Time, o *occupant, join *stanza.Element, rights Rights) *module.Refusal {
	return Decide(rights, Meeting{
		Open: r.isOpenFor(o), Banned: r.state.isBanned(o) || r.isClaimRevoked(o),
		Veto: func() *module.Refusal { return r.vetoJoin(o, join, r.throttleOf(now, o, join)) },
	})
}

// isOpenFor lets the holder of a ticket and an encoder that reconnects into a meeting that has no participant.
func (r *Room) isOpenFor(o *occupant) bool {
	return r.Admission().IsOpen() || o.joined != 0 || r.isEncoder(o.jid) && r.HasMedia()
}

// throttleOf returns nil for a join that guesses nothing, so that a neighbour's guesses do not keep a ticket's holder out.
func (r *Room) throttleOf(now time.Time, o *occupant, join *stanza.Element) Throttle {
	hasTicket := r.claim != nil && r.claim.Password == module.FieldPassword.Get(r.state.values)
	if r.cfg.Throttle == nil || hasTicket || childText(join.Child(nsMUC, "x"), nsMUC, "password") == "" {
		return nil
	}
	return r.cfg.Throttle(now, o.jid)
}

// AdmitViewer returns why a viewer with a secret may not watch the room's broadcast, or nil. throttle may be nil.
func (a *Admission) AdmitViewer(rights Rights, secret string, throttle Throttle) *module.Refusal {
	return Decide(rights, Meeting{
		Open: true, Banned: a.IsBanned(a.UserOf(rights)),
		Veto: func() *module.Refusal { return a.r.cfg.Modules.VetoViewer(a.r.forModules(), secret, throttle) },
	})
}

// IsBanned reports whether a [Rights].User is banned from the meeting.
func (a *Admission) IsBanned(user string) bool { return module.IsBanned(a.r.state.values, user) }

func (h *state) isBanned(o *occupant) bool {
	return h.affiliationOf(o) == affOutcast || module.IsBanned(h.values, o.user)
}
