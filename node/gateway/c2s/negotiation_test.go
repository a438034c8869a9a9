package c2s

import (
	"regexp"
	"strings"
	"testing"
	"time"
)

func TestPlainAndAnonymousAreAlwaysOfferedAfterTLS(t *testing.T) {
	for want, offered := range map[string]login{"PLAIN ANONYMOUS": nil, "SCRAM-SHA-1 PLAIN ANONYMOUS": {"SCRAM-SHA-1", "PLAIN"}} {
		atStage(t, opened, func(s *Server) { s.cfg.Login = offered }, func(f *fixture) {
			features := f.secure(startTLS + "<dropped-because-in-clear/>")
			f.check("mechanisms", strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(features, " ")), strings.Fields(want))
		})
	}
}

func TestLoginDecidesThePersonAndTheBoundJID(t *testing.T) {
	plain := func(name, password string) string { return sasl("auth", "PLAIN", "\x00"+name+"\x00"+password) }
	const home = "<resource>home</resource>"
	passwords := login{"SCRAM-SHA-1", "PLAIN"}
	for name, c := range map[string]struct {
		login                       login
		sasl, resource, person, jid string
	}{
		"password":         {passwords, plain("Ann@example.org", "a.b.c"), home, "PLAIN:", "ann@x/home"},
		"token":            {passwords, plain("ann", "eyJ.b.c"), "", "ANONYMOUS:eyJ.b.c", "ann@x/random"},
		"nearly a token":   {passwords, plain("ann", "eyJ.b"), "<resource/>", "PLAIN:", "ann@x/random"},
		"no passwords":     {nil, plain("ann", "key"), home, "ANONYMOUS:key", "ann@x/home"},
		"invalid name":     {passwords, plain("a:b", "a"), home, "PLAIN:", "random@x/random"},
		"no first message": {passwords, sasl("auth", "PLAIN", "") + sasl("response", "", "\x00ann\x00a"), home, "PLAIN:", "ann@x/home"},
		"SCRAM":            {passwords, sasl("auth", "SCRAM-SHA-1", "n,,n=ann,r=more") + sasl("response", "", ""), home, "SCRAM-SHA-1:", "ann@x/home"},
		"guest":            {passwords, " \t\r\n" + sasl("auth", "ANONYMOUS", "n,,n=ann"), home, "ANONYMOUS:", "random@x/home"},
		"third attempt":    {passwords, strings.Repeat(plain("ann", "wrong"), 2) + sasl("auth", "ANONYMOUS", ""), home, "ANONYMOUS:", "random@x/home"},
	} {
		t.Run(name, func(t *testing.T) {
			atStage(t, secured, func(s *Server) { s.cfg.Login = c.login }, func(f *fixture) {
				f.authenticate(c.sasl)
				f.check("sessions", f.server.Sessions(), 0)
				random := regexp.MustCompile(`[0-9a-f-]{8,}`)
				f.check("bound JID", random.ReplaceAllString(f.bind(c.resource), "random"), c.jid)
				f.check("JID in rooms", random.ReplaceAllString(f.session.JID(), "random"), "random@x/random")
				f.check("session", []any{f.session.Person(), f.session.Network().String(), f.server.Sessions()}, []any{c.person, "192.0.2.2/32", 1})
				f.session.SetPerson("bob")
				f.check("new person", f.session.Person(), "bob")
			})
		})
	}
}

func TestSASLAnswers(t *testing.T) {
	for _, c := range []struct {
		request, want string
		after         time.Duration
	}{
		{sasl("abort", "", ""), "<aborted/></failure>", 0},
		{sasl("response", "ANONYMOUS", ""), "<malformed-request/>", 0},
		{sasl("auth", "EXTERNAL", "a"), "<invalid-mechanism/>", 0},
		{sasl("auth", "PLAIN", "ann\x00a"), "<malformed-request/>", 0},
		{`<auth xmlns='` + nsSASL + `' mechanism='PLAIN'>?</auth>`, "<incorrect-encoding/>", 0},
		{`<auth xmlns='` + nsSASL + `' mechanism='ANONYMOUS'> = </auth>`, "</success>", 0},
		{sasl("auth", "SCRAM-SHA-1", "more"), ">d2h5</challenge>", 0},
		{sasl("auth", "SCRAM-SHA-1", "wrong"), `<not-authorized/><text xml:lang="en">no</text></failure>`, 0},
		{sasl("auth", "SCRAM-SHA-1", "slow"), "<temporary-auth-failure/>", 8 * time.Second},
	} {
		atStage(t, secured, nil, func(f *fixture) {
			f.send(c.request)
			f.await(c.want, c.after)
		})
	}
}

func TestLoginAndBindingEachHaveATimeout(t *testing.T) {
	atStage(t, opened, nil, func(f *fixture) {
		time.Sleep(4 * time.Second)
		f.secure(startTLS)
		f.send(" ")
		f.awaitEnd("connection-timeout", 6*time.Second)
	})
	atStage(t, secured, nil, func(f *fixture) {
		time.Sleep(4 * time.Second)
		f.send(sasl("auth", "ANONYMOUS", ""))
		f.await("<stream:stream", 10*time.Second)
		f.awaitEnd("connection-timeout", 0)
	})
}

func TestStreamErrors(t *testing.T) {
	const clientError = `<stream:error><conflict xmlns='urn:ietf:params:xml:ns:xmpp-streams'/></stream:error>`
	wrong := sasl("auth", "ANONYMOUS", "wrong")
	padded := func(element string, size int) string {
		return strings.Replace(element, " ", strings.Repeat(" ", size-len(element)+1), 1)
	}
	for name, c := range map[string]struct {
		stage                  int
		input, condition, text string
	}{
		"another domain":        {connected, strings.Replace(header, "'x'", "'y'", 1), "host-unknown", ""},
		"a server":              {connected, strings.Replace(header, ":client", ":server", 1), "invalid-namespace", "clients only"},
		"an old version":        {connected, strings.Replace(header, "'1.0' to", "'0.9' to", 1), "unsupported-version", ""},
		"Latin-1":               {connected, `<?xml version='1.0' encoding='latin1'?>`, "unsupported-encoding", ""},
		"an error as header":    {connected, strings.Replace(clientError, ">", " xmlns:stream='http://etherx.jabber.org/streams'>", 1), "", ""},
		"login in clear":        {opened, sasl("auth", "ANONYMOUS", ""), "policy-violation", "STARTTLS is required"},
		"no starttls":           {opened, `<proceed xmlns='` + nsTLS + `'/>`, "policy-violation", "STARTTLS is required"},
		"an early end":          {opened, footer, "", ""},
		"a stanza before login": {secured, roomQuery, "not-authorized", ""},
		"a stanza after a try":  {secured, wrong + roomQuery, "not-authorized", ""},
		"three failures":        {secured, wrong + wrong + padded(wrong, 500), "policy-violation", "too many attempts"},
		"a long login":          {secured, padded(wrong, 501), "policy-violation", "at most 500 bytes"},
		"a stanza before bind":  {authenticated, roomQuery, "not-authorized", ""},
		"bind by get":           {authenticated, `<iq type='get'><bind xmlns='` + nsBind + `'/></iq>`, "not-authorized", ""},
		"no bind":               {authenticated, `<iq type='set'><unbind xmlns='` + nsBind + `'/></iq>`, "not-authorized", ""},
		"the longest stanza":    {bound, padded("<presence />", 1000) + footer, "", ""},
		"a longer stanza":       {bound, padded(roomQuery, 1001), "policy-violation", "at most 1000 bytes"},
		"deep nesting":          {bound, strings.Repeat("<a>", 129), "policy-violation", "nested too deeply"},
		"no stanza":             {bound, `<a/>`, "unsupported-stanza-type", ""},
		"another namespace":     {bound, `<iq xmlns='urn:a'/>`, "unsupported-stanza-type", ""},
		"own addresses":         {bound, `<presence from='Ann@x'/><presence from='ann@x/home'/>` + footer, "", ""},
		"another resource":      {bound, `<presence from='ann@x/ho'/>`, "invalid-from", ""},
		"another sender":        {bound, `<presence from='bob@x'/>`, "invalid-from", ""},
		"a stray end tag":       {bound, `</iq>`, "not-well-formed", ""},
		"a double attribute":    {bound, `<iq a='1' a='2'/>`, "not-well-formed", ""},
		"a comment":             {bound, `<!-- a -->`, "restricted-xml", ""},
		"a late declaration":    {bound, `<?xml version='1.0'?>`, "restricted-xml", ""},
		"text":                  {bound, `text<iq/>`, "not-well-formed", "outside of an element"},
		"the client's error":    {bound, clientError, "", ""},
	} {
		t.Run(name, func(t *testing.T) {
			atStage(t, c.stage, nil, func(f *fixture) {
				f.send(c.input)
				got := f.awaitEnd(c.condition, 0)
				if !strings.Contains(got, c.text) {
					f.t.Errorf("got %s, want the text %q", got, c.text)
				}
				f.check("has a header", strings.Count(got, "<stream:stream") == 1, c.stage == connected)
				f.check("routed stanzas", len(f.routed), 0)
				if c.stage == bound {
					f.check("closed by the client", <-f.closed, c.condition == "")
				} else {
					f.check("ended sessions", len(f.closed), 0)
				}
			})
		})
	}
}
