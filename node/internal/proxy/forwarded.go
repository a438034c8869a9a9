package proxy

import (
	"net/http"
	"strings"
)

// hop is a request as one proxy saw it; "" is what it did not say.
type hop struct {
	scheme, host, port, client string
}

// hops returns what the proxies said, the first proxy first.
func hops(header http.Header) []hop {
	if values := header.Values("Forwarded"); len(values) > 0 {
		return forwarded(strings.Join(values, ","))
	}
	return xForwarded(header)
}

// HasForwardingHeaders reports whether a header comes from a proxy.
func HasForwardingHeaders(header http.Header) bool {
	for name := range header {
		if byProxy(name) {
			return true
		}
	}
	return false
}

func byProxy(name string) bool {
	return name == "Forwarded" || name == "X-Real-Ip" || strings.HasPrefix(name, "X-Forwarded-")
}

// xForwarded reads the headers that grew before RFC 7239. Proxies append to the list of clients; what else they say they append too, or
// replace: the last element is always the last proxy's.
func xForwarded(header http.Header) []hop {
	var all []hop
	for _, client := range list(header, "X-Forwarded-For") {
		all = append(all, hop{client: client})
	}
	if len(all) == 0 {
		all = []hop{{}}
	}
	for _, one := range []struct {
		names []string // of which the first that is there counts
		field func(*hop) *string
	}{
		{[]string{"X-Forwarded-Proto", "X-Forwarded-Scheme"}, func(h *hop) *string { return &h.scheme }},
		{[]string{"X-Forwarded-Host"}, func(h *hop) *string { return &h.host }},
		{[]string{"X-Forwarded-Port"}, func(h *hop) *string { return &h.port }},
	} {
		for _, name := range one.names {
			said := list(header, name)
			for back := 1; back <= min(len(said), len(all)); back++ {
				*one.field(&all[len(all)-back]) = said[len(said)-back]
			}
			if len(said) > 0 {
				break
			}
		}
	}
	return all
}

func list(header http.Header, name string) []string {
	var all []string
	for element := range strings.SplitSeq(strings.Join(header.Values(name), ","), ",") {
		if element = strings.TrimSpace(element); element != "" {
			all = append(all, element)
		}
	}
	return all
}

// forwarded reads the elements of a Forwarded header (RFC 7239 4), the first proxy's first.
func forwarded(text string) []hop {
	var hops []hop
	var h hop
	for text != "" {
		var name, value string
		name, value, text = pair(text)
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
			text = text[1:] // the comma or the semicolon
		}
	}
	return hops
}

// pair takes name=value off text, where value is a token or a quoted string; rest begins with "," or ";" or is empty.
func pair(text string) (name, value, rest string) {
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
		if end = strings.IndexAny(rest, ",;"); end < 0 {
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
	if end = strings.IndexAny(rest, ",;"); end < 0 {
		end = len(rest)
	}
	return name, quoted.String(), rest[end:]
}
