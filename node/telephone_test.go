package node

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/config/settings"
	"github.com/atoll-mesh/atoll/node/gateway/phone"
	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
	"github.com/atoll-mesh/atoll/node/gateway/phone/transcode"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
	"github.com/atoll-mesh/atoll/tools/tier"
)

func TestCallerTalksWithAParticipantAtAnotherNode(t *testing.T) {
	for _, rate := range tier.Pick([]int{16000}, []int{8000, 16000}) {
		t.Run(strconv.Itoa(rate), func(t *testing.T) {
			dialIn(t, func(w *dialWorld) {
				h := w.host()
				p := w.call(func(l *line) { l.SampleRate, l.Name = rate, "<b>Bo\u202e</b>\n&" })
				start := time.Now()
				p.press(w.pin()).expect(menu.Welcome, menu.Joined)
				h.expectAudio(p, true, true)
				in, out := h.since(start), p.since(start)
				first := max(in[slices.IndexFunc(in, hasCaller)].at.Sub(start), out[slices.IndexFunc(out, hasHost)].at.Sub(start))
				var own, other float64
				for _, f := range out[len(out)-50:] {
					own, other = own+f.caller*f.caller, other+f.host*f.host
				}
				margin := 10 * math.Log10(other/own)
				if w.T.Logf("audio both ways %v after #; own tone %.0f dB down", first, margin); first > 2*time.Second || margin < 35 {
					w.T.Error("want at most 2 s, and at least 35 dB")
				}
				seen := h.sees("conference")
				if name := h.State().Occupants[seen.nick]; !strings.Contains(seen.presence, ">☎ &lt;b&gt;Bo &lt;/b&gt; &amp; …1234</nick>") {
					w.T.Errorf("the caller is %q in %s", name, seen.presence)
				}
				grant := `<query xmlns="http://jabber.org/protocol/muc#admin"><item role="moderator" nick="` + seen.nick + `"/></query>`
				if reply, err := h.Stream().Request(w.ctx, h.RoomJID(), "set", grant); err != nil || reply.Attr("type") != "error" {
					w.T.Error("a caller was made a moderator")
				}
				p.hangUp()
				time.Sleep(time.Second)
				if seen := h.sees("conference"); !strings.Contains(seen.presence, "unavailable") {
					w.T.Errorf("after hanging up: %s", seen.presence)
				}
			})
		})
	}
}

// delays returns how long each of a speaker's pulses took until a listener had it, without the two links between them.
func delays(speaker *ear, heard []heardFrame, tone func(heardFrame) float64) (all []time.Duration) {
	speaker.mu.Lock()
	defer speaker.mu.Unlock()
	for i := 1; i < len(heard); i++ {
		if isLoud := func(f heardFrame) bool { return tone(f) > 0.15 }; !isLoud(heard[i]) || slices.ContainsFunc(heard[max(i-6, 0):i], isLoud) || i < 6 {
			continue
		}
		n, _ := slices.BinarySearchFunc(speaker.pulses, heard[i].at, time.Time.Compare)
		all = append(all, heard[i].at.Sub(speaker.pulses[n-1])-2*dialDelay)
	}
	return all
}

func TestCallerIsModeratedLikeEverybody(t *testing.T) {
	dialIn(t, func(w *dialWorld) {
		h := w.host()
		p := w.enter()
		nick := h.sees("conference").nick
		shows := func(text string) {
			w.T.Helper()
			if presence := h.sees("conference").presence; !regexp.MustCompile(text).MatchString(presence) {
				w.T.Fatalf("no %s in %s", text, presence)
			}
		}
		p.press("*6").expect(menu.Muted)
		shows(`muted\S+:true`)
		h.expectAudio(p, true, false)
		p.press("6*6").expect(menu.Unmuted)
		h.expectAudio(p, true, true)

		h.request(h.RoomJID()+"/focus", "set", `<mute xmlns="http://jitsi.org/jitmeet/audio" jid="`+h.RoomJID()+"/"+nick+`">true</mute>`)
		p.expect(menu.Muted)
		h.expectAudio(p, true, false)
		p.press("*6").expect(menu.Unmuted)

		h.message("avmoderation.localhost", `<av_moderation mediaType="audio" enable="true"/>`)
		p.expect(menu.Muted)
		p.press("*6").expect(menu.CannotUnmute)
		p.press("*9").expect(menu.HandRaised)
		shows(`raisedHand[^>]*>[1-9]`)
		h.message("avmoderation.localhost", `<av_moderation mediaType="audio" jidToWhitelist="`+h.RoomJID()+"/"+nick+`"/>`)
		p.expect(menu.AskedToUnmute)
		h.expectAudio(p, true, false)
		p.press("*6").expect(menu.Unmuted)
		h.expectAudio(p, true, true)
		if err := h.Bridge(map[string]any{"colibriClass": "EndpointMessage", "to": "", "msgPayload": map[string]string{"name": "lower-hand-message"}}); err != nil {
			w.T.Fatal(err)
		}
		p.expect(menu.HandLowered)
		shows(`raisedHand[^>]*>0`)

		h.administer(`<item role="none" nick="` + nick + `"/>`)
		p.expectEnd(menu.Removed)
		p = w.call().press(w.pin())
		p.expect(menu.Welcome, menu.Joined, menu.Muted)
		h.administer(`<item affiliation="outcast" jid="` + h.sees("conference").jid + `"/>`)
		p.expectEnd(menu.Removed)
		w.call().press(w.pin()).expectEnd(menu.Welcome, menu.Denied)
		p = w.call(func(l *line) { l.Number = "" }).press(w.pin())
		p.expect(menu.Welcome, menu.Joined, menu.Muted)
		h.request(h.RoomJID(), "set", `<query xmlns="http://jabber.org/protocol/muc#owner"><destroy/></query>`)
		p.expectEnd(menu.Ended)
	})
}

func TestCallerWaitsForAModerator(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	withToken := func(cfg *participant.Config) {
		cfg.URL += "?token=" + testtoken.Sign(t, testtoken.HS256(secret), map[string]any{"iss": "app", "room": cfg.Room, "exp": time.Now().Add(time.Hour).Unix()})
	}
	for name, c := range map[string]struct {
		field, value string
		flags        []string
		options      []func(*participant.Config)
	}{
		"lobby":    {field: "membersonly", value: "true"},
		"password": {field: "roomsecret", value: "sesame"},
		"tokens": {
			flags:   []string{"--login", fmt.Sprintf(`{"tokens": {"issuer": "app", "secret-file": %q}}`, testfile.Temp(t, "secret", secret))},
			options: []func(*participant.Config){withToken},
		},
	} {
		t.Run(name, func(t *testing.T) {
			dialIn(t, func(w *dialWorld) {
				h := w.host(c.options...)
				if c.field != "" {
					h.configure(c.field, c.value)
				}
				showsLobby := func() bool {
					return strings.Contains(h.request(h.RoomJID(), "get", `<query xmlns="http://jabber.org/protocol/disco#info"/>`), "muc#roominfo_lobbyroom")
				}
				knock := func() (*telephone, seenCaller) {
					changes := len(h.received(`104`))
					p := w.call().press(w.pin())
					p.expect(menu.Welcome, menu.Lobby)
					if !showsLobby() || name != "lobby" && len(h.received(`104`)) == changes {
						w.T.Fatal("the moderator is not led to the lobby")
					}
					h.JoinLobby("standup@lobby.localhost")
					time.Sleep(time.Second)
					return p, h.sees("lobby")
				}
				p, waiting := knock()
				h.request("standup@lobby.localhost", "set", `<query xmlns="http://jabber.org/protocol/muc#admin"><item role="none" nick="`+waiting.nick+`"/></query>`)
				p.expectEnd(menu.Denied)
				h.expectNoAudioEver(p)

				p, waiting = knock()
				h.expectNoAudioEver(p)
				h.message(h.RoomJID(), `<x xmlns="http://jabber.org/protocol/muc#user"><invite to="`+waiting.jid+`"/></x>`)
				p.expect(menu.Joined)
				h.expectAudio(p, true, true)
				if showsLobby() != (name == "lobby") {
					w.T.Error("the lobby is not as it was before the call")
				}

				forger, _ := knock() // with the number of the caller who was admitted
				if slices.ContainsFunc(forger.since(time.Time{}), hasHost) {
					w.T.Error("a waiting caller hears the meeting")
				}
			}, c.flags...)
		})
	}
}

func TestRuleKeepsCallersOut(t *testing.T) {
	dialIn(t, func(w *dialWorld) {
		h := w.host()
		inside := w.enter()
		h.configure("membersonly", "true")
		knocking := w.call().press(w.pin())
		knocking.expect(menu.Welcome, menu.Lobby)
		const rules = `[{"name": "standup", "telephone": "off"}, {"open": "everybody", "moderate": "everybody"}]`
		request, _ := json.Marshal(settings.Request{
			Settings: "login: {tokens: {issuer: app, secret-file: /secret}, rooms: " + rules + "}\n",
			Files:    map[string][]byte{"/secret": []byte(strings.Repeat("s", 32))},
		})
		url := w.Machines[0].AdminURL("/api/v1/settings/apply")
		response, text := w.Fetch(http.MethodPost, url, string(request), "Content-Type", "application/json")
		if response.StatusCode != http.StatusOK {
			w.T.Fatal(text)
		}
		inside.expectEnd(menu.Unavailable)
		knocking.expectEnd(menu.Unavailable)
		h.configure("membersonly", "false") // the rule has taken nothing from the host
		w.call().press(w.pin()).expect(menu.Welcome, menu.NotFound)
		w.call(func(l *line) { l.Room = w.room }).expectEnd(menu.Unavailable)
	})
}

func TestEncryptedMeetingsRefuseCallers(t *testing.T) {
	announce := func(h *host, children string) {
		h.Stream().Send(`<presence xmlns="jabber:client" to="` + h.RoomJID() + "/" + h.Endpoint() + `">` + children + `</presence>`)
		time.Sleep(time.Second / 2)
	}
	t.Run("link", func(t *testing.T) {
		dialIn(t, func(w *dialWorld) {
			w.room = "other"
			h := w.host()
			w.room = "standup"
			h.Stream().Send(`<presence xmlns="jabber:client" to="standup@conference.localhost/` + h.Endpoint() + `">` +
				`<x xmlns="http://jabber.org/protocol/muc"/><e2ee xmlns="urn:atoll:e2ee" check="AAAAAAAAAAAAAAAAAAAAAA"/></presence>`)
			w.call().press(w.pin()).expectEnd(menu.Welcome, menu.Encrypted)
			if seen := h.received("@caller.localhost"); len(seen) > 0 {
				w.T.Errorf("the caller was in the room: %q", seen)
			}
		})
	})
	t.Run("later", func(t *testing.T) {
		dialIn(t, func(w *dialWorld) {
			const encrypts = `<jitsi_participant_e2ee.enabled>true</jitsi_participant_e2ee.enabled>`
			moderator, guest := w.host(func(cfg *participant.Config) { cfg.SignallingOnly = true }), w.host()
			p := w.enter()
			guest.expectAudio(p, true, true)
			announce(guest, encrypts)
			guest.expectAudio(p, false, true)
			announce(moderator, encrypts)
			guest.expectAudio(p, false, false)
			p.expectEnd(menu.Encrypted)
			w.call().press(w.pin()).expectEnd(menu.Welcome, menu.Encrypted)
		})
	})
}

func TestCallerIsToldBeforeItIsHeard(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		h := w.host()
		h.record("start")
		p := w.call()
		p.hold(true) // it hears no prompt then
		p.press(w.pin()).expect(menu.Welcome)
		if slices.ContainsFunc(h.since(time.Time{}), hasCaller) {
			w.T.Fatal("the caller was heard before it was told")
		}
		p.hold(false)
		p.expect(menu.Recording, menu.Joined)
		h.expectAudio(p, true, true)

		h.record("pause")
		p.expect()
		for _, c := range []struct {
			begin func()
			menu.Prompt
		}{
			{func() { h.record("resume") }, menu.Recording},
			{func() { h.message("broadcast.localhost", `<broadcast xmlns="urn:atoll:broadcast" action="start"/>`) }, menu.Broadcast},
			{func() {
				h.request("captions.localhost", "set", `<captions xmlns="urn:atoll:captions" action="appoint" id="`+h.Endpoint()+`"/>`)
			}, menu.Captions},
		} {
			p.hold(true)
			c.begin()
			time.Sleep(time.Second / 5)
			h.expectAudio(p, true, false)
			p.hold(false)
			p.press("5#").expect(c.Prompt)
			h.expectAudio(p, true, true)
		}
		h.request("captions.localhost", "set", `<captions xmlns="urn:atoll:captions" action="dismiss" id="`+h.Endpoint()+`"/>`)
		w.call().press(w.pin()).expect(menu.Welcome, menu.Recording, menu.Broadcast, menu.Joined)
	}, "--recordings", t.TempDir())
}

func TestCallerWaitsForTheMeetingAndKeepsNoneOpen(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		p := w.call().press(w.pin())
		p.expect(menu.Welcome, menu.NotFound)
		h := w.host()
		time.Sleep(2 * time.Second)
		p.expect(menu.Joined)
		h.expectAudio(p, true, true)

		wrong := w.call().press("1111111111#")
		wrong.expect(menu.Welcome, menu.NotFound)
		if slices.ContainsFunc(wrong.since(time.Time{}), hasHost) {
			w.T.Error("a wrong PIN lets a caller hear the meeting")
		}
		wrong.hangUp()

		p.press("*6").expect(menu.Muted)
		h.Leave()
		p.expect(menu.Alone)
		h = w.host()
		time.Sleep(2 * time.Second)
		p.expect(menu.Joined, menu.Muted)
		h.expectAudio(p, true, false)

		h.Leave()
		p.expect(menu.Alone)
		for _, m := range w.Machines {
			if counts := m.Node.rooms.Counts(); counts.Participants > 0 {
				w.T.Errorf("node %s still has %+v", m.Name, counts)
			}
		}
		time.Sleep(time.Minute)
		p.expectEnd(menu.Ended)
	})
}

func TestCallersStayOutOfRoomsBoundElsewhere(t *testing.T) {
	dialIn(t, func(w *dialWorld) {
		h := w.host()
		p := w.call().press(w.pin())
		p.expectEnd(menu.Welcome, menu.Unavailable)
		h.expectNoAudioEver(p)
		p = w.call(func(l *line) { l.Room = w.room })
		p.expectEnd(menu.Unavailable)
		h.expectNoAudioEver(p)
	}, "--regions", `{"rooms": {"name": "standup", "region": "eu"}}`)
}

// The call passes SIP and RTP, and the trunk names the room.
func TestCallerOnABadLine(t *testing.T) {
	tier.Sim(t)
	dialIn(t, func(w *dialWorld) {
		h, node, pbx := w.host(), w.Machines[1], w.Network.Host("127.0.4.1")
		peer := siptest.NewPeer(w.T, simnet.Sockets{Host: pbx}, "127.0.4.1:5060", netip.AddrPortFrom(node.Host.Addr(), 5060))
		call := peer.Dial(siptest.Invite{Number: callerNumber, Name: callerNumber, Headers: []string{phone.RoomHeader + ": " + w.room}})
		var speaker ear
		frames := 0
		call.Play(func(pcm []int16) {
			speaker.notePulse(frames)
			transcode.Quantize(pcm, pulse(frames, callerHertz, 8000))
			frames++
		})
		measure := func(d time.Duration) []time.Duration {
			start := time.Now()
			time.Sleep(d)
			all := delays(&speaker, h.since(start), func(f heardFrame) float64 { return f.caller })
			if level := siptest.Level(call.Heard(start), 8000, hostHertz); len(all) < int(d.Seconds())*3/4 || level < -20 {
				w.T.Fatalf("%d pulses have arrived in %v, and the host at %.0f dB", len(all), d, level)
			}
			slices.Sort(all)
			return all
		}
		time.Sleep(time.Second)
		clean := slices.Max(measure(2*time.Second)) - dialDelay
		const jitter = 40 * time.Millisecond
		w.Network.SetLink(pbx, node.Host, simnet.Link{Delay: dialDelay, Jitter: jitter, Reorder: true, Loss: 0.02})
		var medians []time.Duration
		for range tier.Pick(1, 10) {
			all := measure(tier.Pick(5*time.Second, time.Minute))
			medians = append(medians, (all[len(all)/2] - dialDelay).Round(time.Millisecond))
		}
		w.T.Logf("inbound delay %v; with the line's own jitter %v", clean, medians)
		if clean > 40*time.Millisecond || slices.Max(medians) > jitter {
			w.T.Error("the node delays the caller by more than 40 ms")
		}
		ctx, cancel := context.WithTimeout(w.ctx, time.Minute)
		defer cancel()
		node.Node.Drain(ctx)
		w.Network.SetLink(pbx, node.Host, simnet.Link{Delay: dialDelay})
		late := peer.NewCall(siptest.Invite{})
		if answer := late.Invite(late.SDP()); answer.Status() != http.StatusServiceUnavailable {
			w.T.Errorf("a draining node answers %s", answer.Start)
		}
		select {
		case <-call.Ended():
		case <-time.After(5 * time.Second):
			w.T.Error("a draining node does not hang up")
		}
	}, "--telephone", `{"trunks": {"name": "pbx", "networks": "127.0.4.1"}}`)
}
