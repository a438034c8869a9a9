package config

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/atoll-mesh/atoll/node/config/textfile"
)

const maxSpeechRequests = 256

// Speech says where the nodes have speech recognised. Without a server, there are no automatic captions.
type Speech struct {
	Servers  []SpeechServer
	Model    string
	Key      HMACKey
	Requests int // at once, from one node
	Interim  Switch

	keyFile, keyText string
}

// SpeechServer is the server of one region, or of all that have none.
type SpeechServer struct {
	Region string
	URL    *url.URL
}

func (s SpeechServer) String() string {
	if s.Region == "" {
		return s.URL.String()
	}
	return s.Region + "=" + s.URL.String()
}

// IsInRegion reports whether the server is known to be in the region of the nodes that use it.
func (s SpeechServer) IsInRegion() bool {
	return s.Region != "" || Addr{Host: s.URL.Hostname()}.isLoopback()
}

// ServerOf returns the server for the nodes of a region.
func (s *Speech) ServerOf(region string) (SpeechServer, bool) {
	for _, wanted := range []string{region, ""} {
		if i := slices.IndexFunc(s.Servers, func(one SpeechServer) bool { return one.Region == wanted }); i >= 0 {
			return s.Servers[i], true
		}
	}
	return SpeechServer{}, false
}

// parseSpeechServer does not repeat the text in its error, because a URL may hold a token.
func parseSpeechServer(text string) (s SpeechServer, err error) {
	if region, rest, found := strings.Cut(text, "="); found && !strings.Contains(region, "/") {
		if s.Region, err = parseRegion(strings.TrimSpace(region)); err != nil {
			return SpeechServer{}, err
		}
		text = strings.TrimSpace(rest)
	}
	const example = "http://127.0.0.1:8178/v1/audio/transcriptions"
	switch s.URL, err = url.Parse(text); {
	case err != nil || !isHTTPURL(s.URL):
		return SpeechServer{}, invalid("it is not an HTTP URL", "one such as "+example+", with REGION= before it for one region, or off")
	case s.URL.User != nil:
		return SpeechServer{}, invalid("the URL has a user name or password", "a URL without them, and --speech-key-file FILE")
	case strings.Trim(s.URL.Path, "/") == "":
		return SpeechServer{}, invalid("the URL has no path", "the whole URL, such as "+example)
	}
	return s, nil
}

func parseSpeechRequests(text string) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < 1 || n > maxSpeechRequests {
		return 0, invalid(quote(text)+" is not a number of requests", fmt.Sprintf("1 to %d", maxSpeechRequests))
	}
	return n, nil
}

func (c *Config) checkSpeech(report report) {
	s := &c.Speech
	for i, server := range s.Servers {
		if slices.ContainsFunc(s.Servers[:i], func(o SpeechServer) bool { return o.Region == server.Region }) {
			report("speech-url", "two servers are named for the same nodes", "one for each region, and one without a region")
		}
		host := server.URL.Hostname()
		if ip, _ := netip.ParseAddr(host); server.URL.Scheme == "http" && !ip.IsPrivate() && !(Addr{Host: host}).isLoopback() {
			c.Warnings = append(c.Warnings, c.where("speech-url")+": speech travels unencrypted to "+host+"; use https")
		}
	}
	name, text := "speech-key", s.keyText
	s.keyText = ""
	switch inline, inFile := c.Given("speech-key"), c.Given("speech-key-file"); {
	case inline && inFile:
		report(name, "--speech-key-file is also set", "one of them")
		return
	case inFile:
		name = "speech-key-file"
		contents, ok := c.readable(name, s.keyFile, report)
		if !ok {
			return
		}
		c.warnIfWorldReadable(c.where(name), s.keyFile)
		text, _ = textfile.Text(contents) // what is not text is not a key either
	case !inline:
		return
	case c.where(name) == "--speech-key":
		c.Warnings = append(c.Warnings, "--speech-key: every user of this machine can see it in the process list; use --speech-key-file")
	}
	text = textfile.Value(text)
	if text == "" || strings.ContainsFunc(text, func(r rune) bool { return r <= ' ' || r > '~' }) {
		report(name, "it is not an API key", "the key alone on one line")
		return
	}
	s.Key = HMACKey(text)
}
