package stream

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"golang.org/x/time/rate"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

// phase is how far a stream has come.
type phase int

const (
	opening        phase = iota // nothing was received
	authenticating              // open, features sent
	reopening                   // authenticated, the client opens again
	binding                     // open again, wants bind or resume
	established                 // bound or resumed
	ended
)

// kind says what a step asks of the driver, after it wrote what the step writes.
type kind int

const (
	nothing    kind = iota
	bind            // make a session, call bound
	resume          // find the session of token, acknowledge h, call resumed or managementFailure
	enable          // turn stream management on
	ack             // acknowledge h
	acked           // send an acknowledgement
	routed          // count a stanza and hand it on
	answered        // count a stanza, the answer to which is in write
	clientDone      // the client closed the stream; <close/> is in write
	failed          // the stream is broken; the error and <close/> are in write
	login           // ask who the client is, call judge
)

// step is what comes out of one message.
type step struct {
	kind   kind
	write  [][]byte
	stanza *stanza.Element
	id     string // of the IQ that binds
	token  string
	h      uint32
	// failed: the condition of the stream error
	condition string
	resume    bool // enable: resumption is wanted
	// login: what the client says, with a mechanism when it begins anew
	mechanism string
	data      []byte
	// wait is how long the next message must not be read.
	wait time.Duration
}

// engine is one stream. It is used by one goroutine.
type engine struct {
	domain   string
	streamID string // of the answers to <open/>
	limits   Limits
	phase    phase
	opened   bool // <open/> was sent
	attempts int
	// unmanaged: the transport has its own acknowledgements, so stream management is not offered.
	unmanaged bool
	// asks: somebody finds out who clients are; talking: and has asked this one something. mechanisms are those besides ANONYMOUS.
	asks, talking bool
	mechanisms    []string
	deadline      time.Time // zero when established
	jid           string    // full JID when established
	elements      *rate.Limiter
	bytes         *rate.Limiter
}

const maxLogins = 3

func newEngine(now time.Time, domain, streamID string, limits Limits) *engine {
	return &engine{
		domain: domain, streamID: streamID, limits: limits, deadline: now.Add(limits.Negotiation),
		elements: rate.NewLimiter(rate.Limit(limits.StanzaRate), limits.StanzaBurst),
		bytes:    rate.NewLimiter(rate.Limit(limits.ByteRate), limits.ByteBurst),
	}
}

// maxBytes is how long the next message may be.
func (e *engine) maxBytes() int {
	if e.phase <= authenticating {
		return e.limits.FirstMessage
	}
	return e.limits.Message
}

// receive takes one message.
func (e *engine) receive(now time.Time, message []byte) step {
	if e.phase == ended {
		return step{}
	}
	wait := charge(e.bytes, now, len(message))
	bounds := stanza.Limits{Bytes: e.maxBytes()}
	el, err := stanza.Parse(message, bounds)
	if err != nil && e.phase > authenticating {
		el, err = stanza.Parse(stanza.Strip(message), bounds)
	}
	if err != nil {
		return e.fail(stanza.Condition(err), err.Error(), nil)
	}
	if !el.Is(nsManaging, "a") { // our own questions do not cost the client
		wait = max(wait, charge(e.elements, now, 1))
	}
	s := e.element(now, el)
	s.wait = wait
	return s
}

// charge takes n tokens, on credit if necessary, and returns how long reading must pause to keep the rate. It takes at
// most one burst, because a limiter never grants more.
func charge(l *rate.Limiter, now time.Time, n int) time.Duration {
	return l.ReserveN(now, min(n, l.Burst())).DelayFrom(now)
}

func (e *engine) element(now time.Time, el *stanza.Element) step {
	switch {
	case el.Is(nsFraming, "close"):
		s := step{kind: clientDone, write: e.end(nil)}
		return s
	case el.Is(nsFraming, "open"):
		return e.open(el)
	case e.phase == opening || e.phase == reopening:
		return e.fail("invalid-namespace", "a stream begins with <open/> in "+nsFraming, nil)
	case e.phase == authenticating:
		return e.login(now, el)
	case el.Space == nsManaging && !e.unmanaged:
		return e.management(el)
	case el.Space != stanza.Client:
		return e.fail("unsupported-stanza-type", "", nil)
	case e.phase == binding:
		return e.bind(el)
	}
	return e.stanza(el)
}

func (e *engine) open(el *stanza.Element) step {
	if e.phase != opening && e.phase != reopening {
		return e.fail("policy-violation", "the stream is open", nil)
	}
	// Jitsi's guests have a domain of their own (hosts.anonymousdomain); here it is another name of the same one.
	if to := el.Attr("to"); to != "" && !strings.EqualFold(to, e.domain) && !strings.EqualFold(to, "guest."+e.domain) {
		return e.fail("host-unknown", "", nil)
	}
	if el.Attr("version") != "1.0" {
		return e.fail("unsupported-version", "", nil)
	}
	e.opened = true
	features := mechanismsFrame(e.mechanisms)
	if e.phase == reopening {
		features = featuresFrame(!e.unmanaged)
	}
	e.phase++
	return step{write: [][]byte{openFrame(e.domain, e.streamID), features}}
}

func (e *engine) login(now time.Time, el *stanza.Element) step {
	if el.Space != nsSASL {
		return e.fail("not-authorized", "", nil)
	}
	if s, ok := e.sasl(el); ok {
		return s
	}
	switch {
	case el.Is(nsSASL, "auth") && el.Attr("mechanism") == "ANONYMOUS":
		return e.judge(now, Verdict{Done: true})
	case el.Local == "auth":
		return e.refused("invalid-mechanism", "")
	case el.Local == "abort":
		e.talking = false
		return e.refused("aborted", "")
	}
	return e.refused("malformed-request", "")
}

func (e *engine) management(el *stanza.Element) step {
	if e.phase == binding {
		if el.Local != "resume" {
			return step{write: [][]byte{managementFailure("unexpected-request")}}
		}
		h, err := counter(el)
		if err != nil {
			return e.fail("invalid-xml", err.Error(), nil)
		}
		return step{kind: resume, token: el.Attr("previd"), h: h}
	}
	switch el.Local {
	case "enable":
		r := el.Attr("resume")
		return step{kind: enable, resume: r == "true" || r == "1"}
	case "a":
		h, err := counter(el)
		if err != nil {
			return e.fail("invalid-xml", err.Error(), nil)
		}
		return step{kind: ack, h: h}
	case "r":
		return step{kind: acked}
	case "resume":
		return step{write: [][]byte{managementFailure("unexpected-request")}}
	}
	return e.fail("unsupported-stanza-type", "", nil)
}

func counter(el *stanza.Element) (uint32, error) {
	h, err := strconv.ParseUint(el.Attr("h"), 10, 32)
	if err != nil {
		return 0, fmt.Errorf("read the counter h: %w", err)
	}
	return uint32(h), nil
}

func (e *engine) bind(el *stanza.Element) step {
	if el.Local != "iq" || el.Attr("type") != "set" || el.Attr("id") == "" || el.Child(nsBind, "bind") == nil {
		return e.fail("not-authorized", "", nil)
	}
	return step{kind: bind, id: el.Attr("id")}
}

// bound makes the stream that of jid and returns the answer to the IQ that asked for it.
func (e *engine) bound(id, jid string) []byte {
	e.establish(jid)
	return stanza.New(stanza.Client, "iq", "type", "result", "id", id).With(
		stanza.New(nsBind, "bind").With(stanza.New(nsBind, "jid").WithText(jid))).Bytes()
}

// establish makes the stream that of jid.
func (e *engine) establish(jid string) {
	e.phase = established
	e.jid = jid
	e.deadline = time.Time{}
}

func (e *engine) stanza(el *stanza.Element) step {
	if el.Local != "iq" && el.Local != "message" && el.Local != "presence" {
		return e.fail("unsupported-stanza-type", "", nil)
	}
	bare, _, _ := strings.Cut(e.jid, "/")
	if from := el.Attr("from"); from != "" && from != e.jid && from != bare {
		return e.fail("invalid-from", "", nil)
	}
	el.Set("from", e.jid)
	if el.Local != "iq" {
		return step{kind: routed, stanza: el}
	}
	asks := false
	switch el.Attr("type") {
	case "get", "set":
		asks = true
	case "result", "error":
	default:
		return answer(stanza.ErrorReply(el, "modify", "bad-request", "an iq has one of the types get, set, result and error"))
	}
	switch {
	case el.Attr("id") == "" && asks:
		return answer(stanza.ErrorReply(el, "modify", "bad-request", "an iq has an id"))
	case el.Attr("id") == "":
		return step{kind: answered}
	case asks && len(el.Children) != 1:
		return answer(stanza.ErrorReply(el, "modify", "bad-request", "an iq of type get or set has one child"))
	case asks && el.Children[0].Is(nsSession, "session"):
		return answer(stanza.Result(el))
	case asks && el.Children[0].Is(nsBind, "bind"):
		return answer(stanza.ErrorReply(el, "cancel", "not-allowed", "one stream binds one resource"))
	}
	return step{kind: routed, stanza: el}
}

func answer(el *stanza.Element) step { return step{kind: answered, write: [][]byte{el.Bytes()}} }

// fail ends the stream with an error.
func (e *engine) fail(condition, text string, extra *stanza.Element) step {
	return step{kind: failed, condition: condition, write: e.end(errorFrame(condition, text, extra))}
}

// failLate ends the stream of a client that wants to bind after a late log-in (see [Verdict]).
func (e *engine) failLate() step {
	return e.fail("not-authorized", "what the client logged in with no longer counts", nil)
}

// timeout ends a stream that was not established before the deadline.
func (e *engine) timeout() step {
	return e.fail("connection-timeout", "", nil)
}

// end ends the stream and returns what is to be written last.
func (e *engine) end(errorFrame []byte) [][]byte {
	var write [][]byte
	if errorFrame != nil {
		if !e.opened {
			write = append(write, openFrame(e.domain, e.streamID))
		}
		write = append(write, errorFrame)
	}
	e.phase = ended
	return append(write, closeFrame)
}
