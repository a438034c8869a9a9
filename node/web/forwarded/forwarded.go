package forwarded

import (
	"net/http"
	"strings"
)

// hop is a request as one proxy saw it. A field that the proxy did not report is empty.
type hop struct {
	scheme, host, port, client string
}

// parseHops returns the hops in the forwarding headers, starting with the proxy nearest to the client. Forwarded takes
// precedence over X-Forwarded-*.
func parseHops(header http.Header) []hop {
	if values := header.Values("Forwarded"); len(values) > 0 {
		return parseForwarded(strings.Join(values, ","))
	}
	return parseXForwarded(header)
}

// HasForwardingHeaders reports whether header has a field that proxies set.
func HasForwardingHeaders(header http.Header) bool {
	for name := range header {
		if isForwardingHeader(name) {
			return true
		}
	}
	return false
}

func isForwardingHeader(name string) bool {
	return name == "Forwarded" || name == "X-Real-Ip" || strings.HasPrefix(name, "X-Forwarded-")
}

// parseXForwarded parses the X-Forwarded-* headers, which predate RFC 7239. Proxies append to X-Forwarded-For, but may
// append to or replace the other headers. The lists are therefore aligned at their last element, which is always the
// last proxy's.
func parseXForwarded(header http.Header) []hop {
	var all []hop
	for _, client := range headerList(header, "X-Forwarded-For") {
		all = append(all, hop{client: client})
	}
	if len(all) == 0 {
		all = []hop{{}}
	}
	for _, attr := range []struct {
		names []string // the first header that is present takes precedence
		field func(*hop) *string
	}{
		{[]string{"X-Forwarded-Proto", "X-Forwarded-Scheme"}, func(h *hop) *string { return &h.scheme }},
		{[]string{"X-Forwarded-Host"}, func(h *hop) *string { return &h.host }},
		{[]string{"X-Forwarded-Port"}, func(h *hop) *string { return &h.port }},
	} {
		for _, name := range attr.names {
			values := headerList(header, name)
			for back := 1; back <= min(len(values), len(all)); back++ {
				*attr.field(&all[len(all)-back]) = values[len(values)-back]
			}
			if len(values) > 0 {
				break
			}
		}
	}
	return all
}

func headerList(header http.Header, name string) []string {
	var all []string
	for element := range strings.SplitSeq(strings.Join(header.Values(name), ","), ",") {
		element = strings.TrimSpace(element)
		if element != "" {
			all = append(all, element)
		}
	}
	return all
}

// parseForwarded parses the elements of a Forwarded header (RFC 7239 section 4), starting with the first proxy's.
func parseForwarded(text string) []hop {
	var hops []hop
	var h hop
	for text != "" {
		var name, value string
		name, value, text = cutPair(text)
		switch strings.ToLower(name) {
		case "proto":
			h.scheme = value
		case "host":
			h.host = value
		case "for":
			h.client = value
		}
		if text == "" || text[0] == ',' {
			hops = append(hops, h)
			h = hop{}
		}
		if text != "" {
			text = text[1:] // skip the comma or semicolon
		}
	}
	return hops
}

// cutPair cuts name=value off text, where value is a token or a quoted string. rest begins with "," or ";" or is empty.
func cutPair(text string) (name, value, rest string) {
	end := strings.IndexAny(text, "=,;")
	if end < 0 {
		return "", "", ""
	}
	name, rest = strings.TrimSpace(text[:end]), text[end:]
	if rest[0] != '=' {
		return "", "", rest
	}
	rest = rest[1:]
	if !strings.HasPrefix(rest, `"`) {
		end = strings.IndexAny(rest, ",;")
		if end < 0 {
			end = len(rest)
		}
		return name, strings.TrimSpace(rest[:end]), rest[end:]
	}
	var quoted strings.Builder
	i := 1
	for ; i < len(rest) && rest[i] != '"'; i++ {
		if rest[i] == '\\' && i+1 < len(rest) {
			i++
		}
		quoted.WriteByte(rest[i])
	}
	rest = rest[min(i+1, len(rest)):]
	end = strings.IndexAny(rest, ",;")
	if end < 0 {
		end = len(rest)
	}
	return name, quoted.String(), rest[end:]
}
