package sdp

import (
	"errors"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
)

const (
	head   = "v=0\no=- 1 1 IN IP4 192.0.2.1\ns=-\nc=IN IP4 192.0.2.1\nt=0 0\n"
	inline = " inline:QUJDREVGR0hJSktMTU5PUFFSU1RVVldYWVowMTIz"
)

var offers = map[string]struct {
	offer, remote string
	want          []string // in the answer
	err           error
}{
	"the peer's first choice": {head + "m=audio 4000 RTP/AVP 18 0 9 8\n", "192.0.2.1:4000", []string{"m=audio 20000 RTP/AVP 0\r", "a=sendrecv"}, nil},
	"c= after t=, no newline": {"v=0\r\nt=0 0\r\nc=IN IP4 192.0.2.2/127\r\nm=audio 4000/2 RTP/AVP 9", "192.0.2.2:4000", []string{"a=rtpmap:9 G722/8000"}, nil},
	"fax and video": {
		head + "m=image 5000 udptl t38\nc=IN IP4 192.0.2.9\nm=audio 4000 RTP/AVP 8\nm=video 6000 RTP/AVP 96 97\na=inactive\n", "192.0.2.1:4000",
		[]string{"t=0 0\r\nm=image 0 udptl t38\r\nm=audio 20000 ", "a=sendrecv\r\nm=video 0 RTP/AVP 96\r\n"},
		nil,
	},
	"dynamic types": {
		head + "m=audio 4000 RTP/AVP 95 96 97 98 99\nc=IN IP6 2001:db8::1\na=rtpmap:95 PCMA/16000\na=rtpmap:96 PCMA/8000/2\na=rtpmap: 97 pcma/8000/1\n" +
			"a=rtpmap:98 telephone-event/48000\na=rtpmap:99 telephone-event/8000\n", "[2001:db8::1]:4000", []string{"AVP 97 99\r", "a=rtpmap:97 PCMA/8000"}, nil,
	},
	"hold for the session": {head + "a=sendonly\nm=audio 4000 RTP/AVP 8\n", "192.0.2.1:4000", []string{"a=recvonly"}, nil},
	"a listener":           {head + "a=inactive\nm=audio 4000 RTP/AVP 8\na=recvonly\n", "192.0.2.1:4000", []string{"a=sendonly"}, nil},
	"a name":               {"c=IN IP4 pbx.example.net\nm=audio 4000 RTP/AVP 8\n", "invalid AddrPort", []string{"a=sendrecv"}, nil},
	"the longer tag": {
		head + "m=audio 4000 RTP/SAVP 8\na=crypto:1 AEAD_AES_256_GCM" + inline + "\na=crypto:2 " + string(SHA32) + inline + "\na=crypto:3 " + string(SHA80) + inline + "|2^31|1:4\n",
		"192.0.2.1:4000",
		[]string{"RTP/SAVP", "a=crypto:3 " + string(SHA80) + " inline:AAAA"},
		nil,
	},
	"SRTP as an alternative": {
		head + "m=audio 4000 RTP/AVP 8\nm=audio 4002 RTP/SAVP 8\na=crypto:1 " + string(SHA32) + inline, "192.0.2.1:4002", []string{"m=audio 0 RTP/AVP 8", "a=crypto:1"}, nil,
	},
	"SRTP without encryption": {offer: head + "m=audio 4000 RTP/SAVP 8\na=crypto:1 " + string(SHA80) + inline + " UNENCRYPTED_SRTP", err: ErrNoKey},
	"a short key":             {offer: head + "m=audio 4000 RTP/SAVP 8\na=crypto:1 " + string(SHA80) + " inline:QUJD", err: ErrNoKey},
	"DTLS":                    {offer: head + "m=audio 4000 UDP/TLS/RTP/SAVPF 8\n", err: ErrNoCodec},
	"no port":                 {offer: head + "m=audio 0 RTP/AVP 8\n", err: ErrNoCodec},
	"no media":                {offer: head, err: ErrMalformed},
	"too many media":          {offer: head + strings.Repeat("m=audio 4000 RTP/AVP 8\n", maxSections+1), err: ErrMalformed},
	"a control character":     {offer: head + "m=audio 4000 RTP/AVP 8\nm=\x1b 1 x y\n", err: ErrMalformed},
}

func newSession() *Session { return &Session{Local: netip.MustParseAddrPort("198.51.100.1:20000")} }

func TestAnswers(t *testing.T) {
	for name, c := range offers {
		s := newSession()
		answer, err := s.Answer([]byte(c.offer))
		lacks := func(text string) bool { return !strings.Contains(string(answer), text) }
		if !errors.Is(err, c.err) || slices.ContainsFunc(c.want, lacks) || err == nil && s.Stream().Remote.String() != c.remote {
			t.Errorf("%s: to %s, %v\n%s", name, s.Stream().Remote, err, answer)
		}
	}
}

func TestLaterOffers(t *testing.T) {
	s := newSession()
	for _, step := range [][2]string{{"8", "o=- 0 1 "}, {"9 0 8", "o=- 0 1 "}, {"9 0", "o=- 0 2 "}} {
		if answer, _ := s.Answer([]byte(head + "m=audio 4000 RTP/AVP " + step[0])); !strings.Contains(string(answer), step[1]) {
			t.Errorf("%s: want %q in\n%s", step[0], step[1], answer)
		}
	}
	s = newSession()
	if _, err := s.Answer([]byte(offers["the longer tag"].offer)); err != nil || s.Stream().Key.MKI != "\x00\x00\x00\x01" {
		t.Errorf("%+v, %v", s.Stream(), err)
	}
	if s.Offer(); !errors.Is(s.Accept([]byte(head+"m=audio 4000 RTP/AVP 8")), ErrNoKey) {
		t.Error("an answer has ended SRTP")
	}
	s = newSession()
	if s.RequireSRTP = true; !strings.Contains(string(s.Offer()), "RTP/SAVP 9 8 0 101") || s.Accept([]byte(offers["the longer tag"].offer)) != nil {
		t.Errorf("the offer is\n%s", s.Repeat())
	}
}

// FuzzSession checks that whatever the node says is a description that another session agrees with.
func FuzzSession(f *testing.F) {
	var all []string
	for _, c := range offers {
		all = append(all, c.offer)
	}
	slices.Sort(all)
	random := rand.New(rand.NewPCG(1, 1))
	for range 300 {
		first, second := all[random.IntN(len(all))], all[random.IntN(len(all))]
		f.Add([]byte(first), []byte(first[:random.IntN(len(first))]+second[random.IntN(len(second)):]))
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		s := newSession()
		for _, offer := range [][]byte{first, second} {
			before := s.Stream()
			answer, err := s.Answer(offer)
			if err != nil {
				if s.Stream() != before {
					t.Fatalf("a refused offer has changed %+v to %+v", before, s.Stream())
				}
				continue
			}
			ours, peer := s.Stream(), newSession()
			_, err = peer.Answer(answer)
			if theirs := peer.Stream(); err != nil || theirs.Remote != s.Local || theirs.Codec != ours.Codec || theirs.Key.Suite != ours.Key.Suite ||
				theirs.Direction != ours.Direction.reverse() || before.Key.Suite != "" && ours.Key.Suite == "" {
				t.Fatalf("%+v and %+v, %v\n%s", ours, theirs, err, answer)
			}
		}
		if _, err := newSession().Answer(s.Offer()); err != nil {
			t.Fatalf("%v\n%s", err, s.Repeat())
		}
		_ = s.Accept(first)
	})
}
