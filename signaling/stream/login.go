package stream

import (
	"context"
	"encoding/base64"
	"net/netip"
	"time"

	"github.com/atoll-mesh/atoll/signaling/errcode"
	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// Login finds out who clients are. Its methods may be called from several goroutines.
type Login interface {
	// Mechanisms are the SASL mechanisms for those who have a name and a password, the best first. ANONYMOUS is always there.
	Mechanisms(Visitor) []string
	// Begin begins to log a client in, by one of them or by ANONYMOUS; nil when there is no such mechanism.
	Begin(mechanism string, from Visitor) Exchange
}

// Visitor is what is known of a client before it has logged in.
type Visitor struct {
	Token   string       // that it came with
	Network netip.Prefix // not valid when it is not known
	Secure  bool         // nobody on the way can read what it says
	Resumes bool         // it says that it has a session
}

// Exchange is one attempt to log in.
type Exchange interface {
	// Next takes what the client says. It may ask others, for as long as ctx lasts.
	Next(ctx context.Context, message []byte) Verdict
}

// Verdict is the answer to what a client says to log in.
type Verdict struct {
	// Refused is the SASL condition that ends the attempt (RFC 6120 6.5), with a text for people.
	Refused, Text string
	Code          errcode.Code
	// Person is who the client is, for whoever asks [Session.Person], when the attempt is Done; "" for a guest.
	Person string
	Done   bool
	// Late: what the client came with no longer counts. It may resume its session, in which it stays who it was, and nothing else.
	Late bool
	// Data is the challenge, or what comes with success.
	Data []byte
}

// loginTime is how long an answer to a step of a log-in may take.
const loginTime = 8 * time.Second

// visitor returns what is known of the socket's client.
func (k *socket) visitor() Visitor {
	return Visitor{Token: k.token, Network: k.network, Secure: k.secure, Resumes: k.previd != ""}
}

// authenticate hands on what the client says to log in, and waits for the answer: nothing else of it is read meanwhile.
func (k *socket) authenticate(s step) step {
	if s.mechanism != "" {
		k.exchange = k.server.config.Login.Begin(s.mechanism, k.visitor())
	}
	if k.exchange == nil {
		return k.engine.judge(time.Now(), Verdict{Refused: "invalid-mechanism"})
	}
	ctx, cancel := context.WithTimeout(k.server.life, loginTime)
	defer cancel()
	v := k.exchange.Next(ctx, s.data)
	if v.Done || v.Refused != "" {
		k.exchange = nil
	}
	k.person = v.Person
	k.late = v.Late
	return k.engine.judge(time.Now(), v)
}

// sasl reads an element of a log-in.
func (e *engine) sasl(el *stanza.Element) (step, bool) {
	first := el.Local == "auth"
	if !e.asks || !first && (el.Local != "response" || !e.talking) {
		return step{}, false
	}
	s := step{kind: login}
	if first {
		s.mechanism = el.Attr("mechanism")
	}
	if el.Text != "=" { // which is how nothing is said (RFC 6120 6.4.2)
		data, err := base64.StdEncoding.DecodeString(el.Text)
		if err != nil {
			return e.refused("incorrect-encoding", ""), true
		}
		s.data = data
	}
	return s, true
}

// judge answers what the client said to log in.
func (e *engine) judge(now time.Time, v Verdict) step {
	e.talking = false
	switch {
	case v.Refused != "":
		return e.refused(v.Refused, v.Text, v.Code.Attrs()...)
	case !v.Done:
		e.talking = true
		return step{write: [][]byte{saslData("challenge", v.Data)}}
	}
	e.phase = reopening
	e.deadline = now.Add(e.limits.Negotiation)
	return step{write: [][]byte{saslData("success", v.Data)}}
}

// refused ends an attempt to log in, and with the last one the stream.
func (e *engine) refused(condition, text string, attrs ...string) step {
	e.attempts++
	if e.attempts >= maxLogins {
		return e.fail("policy-violation", "too many attempts to log in", nil)
	}
	return step{write: [][]byte{saslFailure(condition, text, attrs...)}}
}

func saslData(name string, data []byte) []byte {
	el := stanza.New(nsSASL, name)
	if len(data) > 0 {
		el.WithText(base64.StdEncoding.EncodeToString(data))
	}
	return el.Bytes()
}
