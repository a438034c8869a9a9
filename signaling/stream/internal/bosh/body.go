// Package bosh implements the server's side of BOSH (XEP-0124, XEP-0206): the <body/> wrapper, and the [Window] that
// orders a session's requests and decides what each response carries. It is an engine; signaling/stream is its driver.
//
// # Requests
//
// [ParseHeader] reads only the start tag, which is all that is needed to find the session. [Split] cuts the payload
// into elements without validating them, so that they pass the same parser and limits as the messages of a WebSocket.
//
// Requests are read in the order of their rid, and each element once. At most one request is held, so a client has at
// most two open, plus one that terminates. A request therefore acknowledges the responses to all but its predecessor;
// the others are kept and repeated on request. The optional acknowledgements, pauses, key sequences and multiple
// streams are not offered, and the attributes route and content are ignored.
//
// # Strophe
//
// Strophe, which lib-jitsi-meet uses, shapes three rules:
//
//   - It handles responses as they arrive, not in the order of their requests. Two responses with payloads are
//     therefore sent 100 ms apart, unless an empty request shows that the first has arrived.
//   - It gives up after the third attempt at a request, and waits 8 s before that one. A repeated request is therefore
//     answered at once: the next one has all its attempts again.
//   - lib-jitsi-meet aborts its open requests when it terminates by sendBeacon. A terminating request therefore waits
//     only 1 s for those before it.
package bosh

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/atoll-mesh/atoll/signaling/stanza"
)

const (
	nsBind = "http://jabber.org/protocol/httpbind"
	nsXMPP = "urn:xmpp:xbosh"

	maxRID = 1<<53 - 1 // XEP-0124 14.1
	blanks = " \t\r\n"
)

// The terminal binding conditions that are used (XEP-0124 17.2).
const (
	BadRequest        = "bad-request"
	HostUnknown       = "host-unknown"
	ItemNotFound      = "item-not-found"
	PolicyViolation   = "policy-violation"
	RemoteStreamError = "remote-stream-error"
	SystemShutdown    = "system-shutdown"
)

// Header is the start tag of a request.
type Header struct {
	RID                uint64
	SID                string // empty in a session creation request
	To                 string
	Wait               time.Duration // how long a request may be held; only in a session creation request
	Restart, Terminate bool
}

var errMalformed = errors.New("the request is not one <body/> element")

// ParseHeader reads the start tag of a request, of which b may be only the beginning.
func ParseHeader(b []byte) (Header, error) {
	tag, _, err := startTag(b)
	if err != nil {
		return Header{}, err
	}
	el, err := stanza.Parse(slices.Concat(bytes.TrimSuffix(tag[:len(tag)-1], []byte("/")), []byte("/>")), stanza.Limits{})
	if err != nil {
		return Header{}, fmt.Errorf("read the <body/> tag: %w", err)
	}
	if !el.Is(nsBind, "body") {
		return Header{}, errMalformed
	}
	restart := el.Attr("{" + nsXMPP + "}restart")
	h := Header{SID: el.Attr("sid"), To: el.Attr("to"), Restart: restart == "true" || restart == "1", Terminate: el.Attr("type") == "terminate"}
	if h.RID, err = strconv.ParseUint(el.Attr("rid"), 10, 64); err != nil || h.RID == 0 || h.RID > maxRID {
		return Header{}, errors.New("the rid is not a positive integer of at most 53 bits")
	}
	if h.SID != "" {
		return h, nil
	}
	wait, waitErr := strconv.ParseUint(el.Attr("wait"), 10, 32)
	hold, holdErr := strconv.ParseUint(el.Attr("hold"), 10, 32)
	if err := errors.Join(waitErr, holdErr); err != nil {
		return Header{}, fmt.Errorf("read wait and hold: %w", err)
	}
	if hold > 0 {
		h.Wait = time.Duration(wait) * time.Second
	}
	return h, nil
}

// Split returns the elements of a whole request. They share its bytes.
func Split(b []byte) (elements [][]byte, err error) {
	tag, rest, err := startTag(b)
	if err != nil {
		return nil, err
	}
	for closed := isEmptyTag(tag); !closed; {
		rest = bytes.TrimLeft(rest, blanks)
		n := elementLength(rest)
		closed = bytes.HasPrefix(rest, []byte("</"))
		if closed {
			n = tagLength(rest)
			if n == 0 || !bytes.Equal(bytes.TrimRight(rest[2:n-1], blanks), tag[1:bytes.IndexAny(tag, blanks+">")]) {
				return nil, errMalformed
			}
		} else {
			if n == 0 {
				return nil, errMalformed
			}
			elements = append(elements, rest[:n:n])
		}
		rest = rest[n:]
	}
	if len(bytes.TrimLeft(rest, blanks)) > 0 {
		return nil, errMalformed
	}
	return elements, nil
}

// startTag returns the first tag after an optional XML declaration, and what follows it.
func startTag(b []byte) (tag, rest []byte, err error) {
	if bytes.HasPrefix(b, []byte("<?xml ")) {
		_, b, _ = bytes.Cut(b, []byte("?>"))
	}
	b = bytes.TrimLeft(b, blanks)
	n := tagLength(b)
	if n == 0 {
		return nil, nil, errMalformed
	}
	return b[:n], b[n:], nil
}

func isEmptyTag(tag []byte) bool { return bytes.HasSuffix(tag, []byte("/>")) }

// tagLength returns the length of the tag that b begins with, or 0.
func tagLength(b []byte) int {
	if len(b) == 0 || b[0] != '<' {
		return 0
	}
	var quote byte
	for i, c := range b {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case c == '"' || c == '\'':
			quote = c
		case c == '>':
			return i + 1
		}
	}
	return 0
}

// elementLength returns the length of the element that b begins with, or 0.
func elementLength(b []byte) int {
	for at, depth := 0, 0; ; {
		rest := b[at:]
		n := 0
		if depth > 0 && bytes.HasPrefix(rest, []byte("<![CDATA[")) {
			if end := bytes.Index(rest, []byte("]]>")); end >= 0 {
				n = end + len("]]>")
			}
		} else {
			n = tagLength(rest)
			switch {
			case n == 0:
				return 0
			case rest[1] == '/':
				depth--
			case !isEmptyTag(rest[:n]):
				depth++
			}
		}
		at += n
		text := bytes.IndexByte(b[at:], '<')
		switch {
		case n > 0 && depth == 0:
			return at
		case n == 0 || depth < 0 || text < 0:
			return 0
		}
		at += text
	}
}

// Response returns a response that carries some elements.
func Response(elements [][]byte) []byte { return wrap("", elements...) }

// Created returns the session creation response.
func Created(sid, domain string, wait, inactivity time.Duration, elements [][]byte) []byte {
	hold := 1
	if wait == 0 {
		hold = 0
	}
	// Neither a session id nor a domain name has a character that needs escaping.
	return wrap(fmt.Sprintf(
		` xmlns:xmpp="%s" sid="%s" from="%s" wait="%d" hold="%d" requests="%d" inactivity="%d" ver="1.6" xmpp:version="1.0" xmpp:restartlogic="true"`,
		nsXMPP, sid, domain, wait/time.Second, hold, requests, inactivity/time.Second), elements...)
}

// Terminal returns the response that ends a session. The condition is empty if there is no error. streamError may be nil.
func Terminal(condition string, streamError []byte) []byte {
	attrs := ` type="terminate"`
	if condition != "" {
		attrs += ` condition="` + condition + `"`
	}
	if streamError == nil {
		return wrap(attrs)
	}
	return wrap(attrs, streamError)
}

func wrap(attrs string, elements ...[]byte) []byte {
	start := `<body xmlns="` + nsBind + `"` + attrs
	if len(elements) == 0 {
		return []byte(start + "/>")
	}
	return slices.Concat(slices.Concat([][]byte{[]byte(start + ">")}, elements, [][]byte{[]byte("</body>")})...)
}
