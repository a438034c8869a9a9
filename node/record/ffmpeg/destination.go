package ffmpeg

import (
	"cmp"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/signaling/errcode"
)

const (
	youTubeHost = "a.rtmps.youtube.com"
	youTube     = "rtmps://" + youTubeHost + "/live2/"
	// youTubeInClear is where Jibri sends a bare key. To allow it is to allow youTube.
	youTubeInClear = "a.rtmp.youtube.com"

	maxStreamIDBytes = 1024

	// A path has no spaces and backslashes, which RTMP libraries read as the start of options and as escapes.
	pathSigns = "-._~/?=&%+:,!*"
	keySigns  = "-._~?=&%+"
)

var errStreamID = errcode.StreamAddressInvalid.Wrap(errors.New("want a stream key, or a URL such as rtmp://host/app/key"))

// Destination returns the URL for a stream ID: an RTMP or RTMPS URL, or a bare key, which means YouTube by RTMPS. Its
// errors are for the participant, and never hold the key.
func (t *Tool) Destination(streamID string) (url string, err error) {
	id := strings.TrimSpace(streamID)
	if id != "" && consistsOf(id, keySigns) {
		id = youTube + id
	}
	if len(id) > maxStreamIDBytes {
		return "", errcode.StreamAddressInvalid.Wrap(fmt.Errorf("the stream's URL is longer than %d characters", maxStreamIDBytes))
	}
	scheme, rest, _ := strings.Cut(id, "://")
	authority, path, _ := strings.Cut(rest, "/")
	validCharacters := consistsOf(scheme, "") && consistsOf(authority, "-._:[]") && consistsOf(path, pathSigns)
	if !validCharacters || path == "" {
		return "", errStreamID
	}
	scheme = strings.ToLower(scheme)
	defaultPort := map[string]string{"rtmp": "1935", "rtmps": "443"}[scheme]
	host, port, ok := splitAuthority(strings.ToLower(authority))
	if defaultPort == "" || !ok {
		return "", errStreamID
	}
	port = cmp.Or(port, defaultPort)
	names := []string{host + ":" + port}
	authority = names[0]
	if port == defaultPort {
		authority, names = host, append(names, host)
	}
	if scheme == "rtmps" && authority == youTubeHost {
		names = append(names, youTubeInClear, youTubeInClear+":1935")
	}
	if !slices.ContainsFunc(*t.hosts.Load(), func(allowed string) bool { return slices.Contains(names, allowed) }) {
		return "", errcode.StreamHostNotAllowed.With(authority).Wrap(fmt.Errorf("streaming to %s is not allowed on this server", authority))
	}
	return scheme + "://" + authority + "/" + path, nil
}

// splitAuthority returns the canonical host, with the brackets of an IPv6 address, and the port or "".
func splitAuthority(authority string) (host, port string, ok bool) {
	host = authority
	if i := strings.LastIndexByte(authority, ':'); i > strings.LastIndexByte(authority, ']') {
		number, err := strconv.ParseUint(authority[i+1:], 10, 16)
		if err != nil || number == 0 {
			return "", "", false
		}
		host, port = authority[:i], strconv.FormatUint(number, 10)
	}
	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		ip, err := netip.ParseAddr(host[1 : len(host)-1])
		return "[" + ip.String() + "]", port, err == nil && ip.Is6()
	}
	return host, port, host != "" && consistsOf(host, "-._")
}

// consistsOf reports whether text has only ASCII letters, digits and the given signs.
func consistsOf(text, signs string) bool {
	const alphanumerics = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
	return strings.TrimLeft(text, alphanumerics+signs) == ""
}
