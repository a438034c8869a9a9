package sip

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"mime"
	"mime/multipart"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode"

	sipgo "github.com/emiago/sipgo/sip"

	"github.com/atoll-mesh/atoll/node/gateway/sip/transport"
)

const (
	sdpType = "application/sdp"
	methods = "INVITE, ACK, BYE, CANCEL, OPTIONS, INFO, UPDATE"
	maxText = 64
)

// extensions are those that a request may require. The node sends no provisional responses, so all of them are reliable.
var extensions = []string{"timer", "100rel"}

// header returns the value of the first header that has one of the names.
func header(m sipgo.Message, names ...string) string {
	for _, name := range names {
		if found := m.GetHeaders(name); len(found) > 0 {
			return found[0].Value()
		}
	}
	return ""
}

// tokens returns the items of all headers with the names, in lower case.
func tokens(m sipgo.Message, names ...string) (all []string) {
	for _, name := range names {
		for _, h := range m.GetHeaders(name) {
			all = append(all, strings.FieldsFunc(strings.ToLower(h.Value()), func(r rune) bool { return r == ',' || r == ';' || r <= ' ' })...)
		}
	}
	return all
}

func capabilities() []sipgo.Header {
	return []sipgo.Header{sipgo.NewHeader("Allow", methods), sipgo.NewHeader("Supported", "timer")}
}

func minSE(interval time.Duration) sipgo.Header {
	return sipgo.NewHeader("Min-SE", fmt.Sprint(int(interval/time.Second)))
}

func warning(err error) sipgo.Header {
	return sipgo.NewHeader("Warning", fmt.Sprintf("399 atoll %q", err))
}

// description returns the SDP of a message, which gateways send beside ISUP or a location in a multipart body.
func description(m sipgo.Message) []byte {
	kind, parameters, _ := mime.ParseMediaType(header(m, "Content-Type"))
	if kind == sdpType && len(m.Body()) > 0 {
		return m.Body()
	}
	parts := multipart.NewReader(bytes.NewReader(m.Body()), parameters["boundary"])
	for {
		part, err := parts.NextRawPart()
		if err != nil {
			return nil
		}
		if kind, _, _ := mime.ParseMediaType(part.Header.Get("Content-Type")); kind == sdpType {
			text, _ := io.ReadAll(part) // the parser judges what has been read
			return text
		}
	}
}

func setDescription(m sipgo.Message, text []byte) {
	if text != nil {
		m.AppendHeader(sipgo.NewHeader("Content-Type", sdpType))
	}
	m.SetBody(text)
}

// userOf returns the user of a SIP URI or the number of a tel: URI, without parameters.
func userOf(uri sipgo.Uri) string {
	user, _, _ := strings.Cut(cmp.Or(uri.User, uri.Raw()), ";")
	if unescaped, err := url.PathUnescape(user); err == nil {
		return unescaped
	}
	return user
}

// addressOf returns the address in a URI, which is not valid for a name. The port may be 0.
func addressOf(uri sipgo.Uri) netip.AddrPort {
	address, _ := netip.ParseAddr(strings.Trim(uri.Host, "[]"))
	return netip.AddrPortFrom(address.Unmap(), uint16(uri.Port))
}

var (
	telephoneNumber = regexp.MustCompile(`^\+?[0-9]{1,24}$`)
	separators      = strings.NewReplacer("-", "", ".", "", "(", "", ")", "")
	quotedPairs     = strings.NewReplacer(`\\`, `\`, `\"`, `"`)
)

// callerOf returns what the caller has not withheld (RFC 3323). P-Asserted-Identity is for the network, not for people.
func callerOf(invite *sipgo.Request) (number, name string) {
	from := invite.From()
	user := userOf(from.Address)
	withheld := slices.ContainsFunc(tokens(invite, "Privacy"), func(kind string) bool { return kind == "id" || kind == "user" || kind == "header" })
	if withheld || strings.EqualFold(user, "anonymous") {
		return "", ""
	}
	return telephoneNumber.FindString(separators.Replace(user)), printable(quotedPairs.Replace(from.DisplayName))
}

// printable returns a peer's text on one line, without control and formatting characters.
func printable(text string) string {
	kept := []rune(strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return -1
	}, strings.Join(strings.Fields(strings.ToValidUTF8(text, "")), " ")))
	return strings.TrimSpace(string(kept[:min(len(kept), maxText)]))
}

func contactURI(user string, at netip.AddrPort, over string) sipgo.Uri {
	uri := sipgo.Uri{Scheme: "sip", User: user, Host: at.Addr().WithZone("").String(), Port: int(at.Port())}
	if over != transport.UDP {
		uri.UriParams.Add("transport", over)
	}
	return uri
}

// newRequest returns a request without a body. Its Via asks for the response at the request's source.
func newRequest(method sipgo.RequestMethod, to sipgo.Uri, over string, from netip.AddrPort, sequence uint32, headers ...sipgo.Header) *sipgo.Request {
	via := &sipgo.ViaHeader{
		ProtocolName: "SIP", ProtocolVersion: "2.0", Transport: sipgo.NetworkToUpper(over), Host: from.Addr().WithZone("").String(), Port: int(from.Port()),
	}
	via.Params.Add("branch", sipgo.GenerateBranch())
	via.Params.Add("rport", "")
	request := sipgo.NewRequest(method, to)
	for _, h := range slices.Concat([]sipgo.Header{via, new(sipgo.MaxForwardsHeader(70)), &sipgo.CSeqHeader{SeqNo: sequence, MethodName: method}}, headers) {
		request.AppendHeader(h)
	}
	request.SetBody(nil)
	return request
}
