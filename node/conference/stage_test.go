package conference

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/room"
	"github.com/atoll-mesh/atoll/node/gateway/whip/encoder"
	"github.com/atoll-mesh/atoll/node/media/audience"
	"github.com/atoll-mesh/atoll/node/media/broadcast"
	"github.com/atoll-mesh/atoll/node/sfu"
	"github.com/atoll-mesh/atoll/signaling/bridge"
	"github.com/atoll-mesh/atoll/signaling/module"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// studio is an encoder with a silent audio track, which ignores keyframe requests.
type studio struct {
	*encoder.Encoder
	endpoint room.EndpointID
	codec    sfu.Codec
	seq      uint16
}

func (r *rig) studio(host *client, name string, codec sfu.Codec) *studio {
	r.t.Helper()
	transport := new(fakeTransport)
	e, err := r.encoders.Join(r.t.Context(), encoder.Config{
		Room: testRoom, StreamKey: host.broadcastView().StreamKey, Name: name, Transport: transport,
		Audio: []room.Encoding{{SSRC: 1}}, Video: []room.Encoding{{SSRC: 2}}, VideoType: room.Camera,
	})
	if err != nil {
		r.t.Fatal(err)
	}
	input := e.Input.(*receiver)
	transport.to = input
	e.Input.Connected()
	wait(time.Second)
	return &studio{Encoder: e, endpoint: input.p.endpoint, codec: codec}
}

// film sends 10 frames a second beside the clients, beginning with a keyframe if key is set.
func (s *studio) film(d time.Duration, key bool, clients ...*client) {
	heads := map[sfu.Codec][2]string{sfu.H264: {"\x41", "\x67"}, sfu.AV1: {"\x10\x30", "\x18\x30"}}[s.codec]
	format := sfu.DefaultFormats[slices.IndexFunc(sfu.DefaultFormats, func(f sfu.Format) bool { return f.Codec == s.codec })]
	for range d / (100 * time.Millisecond) {
		s.seq++
		b := binary.BigEndian.AppendUint16([]byte{0x80, 0x80 | format.PayloadType}, s.seq)
		b = binary.BigEndian.AppendUint64(b, uint64(s.seq)*9000<<32|2)
		s.Input.RTP(fmt.Append(b, heads[map[bool]int{true: 1}[key]], strings.Repeat(" ", 500), string(s.endpoint), "/0"), time.Now())
		s.Input.Tick(time.Now())
		key = false
		film(100*time.Millisecond, clients...)
	}
}

func (s *studio) isSeenBy(viewer *spectator) bool { return viewer.sees(&client{id: s.endpoint}, 0) }

func (c *client) chooseStage(choice string) {
	c.send(`<message to="metadata.example.org" xmlns="jabber:client"><room_metadata xmlns="http://jitsi.org/jitmeet">` +
		`{"key":"stage","data":` + choice + `}</room_metadata></message>`)
}

func TestChoiceOfTheStageHoldsAtEveryNode(t *testing.T) {
	tier.Sim(t)
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		stores := c.giveStores(1)
		first, heir, guest := c.at(0), c.at(1), c.at(1)
		first.commandBroadcast("start")
		viewer := c.nodes[2].spectate("")
		guest.chooseStage(`{"source":"` + string(guest.id) + `-v0"}`)
		film(3*time.Second, first, heir, guest)
		if !viewer.sees(first, 0) {
			t.Error("a guest has chosen the stage")
		}
		first.chooseStage(`{"source":"` + string(guest.id) + `-v0"}`)
		film(2*time.Second, first, heir, guest)
		if !viewer.sees(guest, 0) {
			t.Error("the choice is not shown")
		}

		first.send(`<presence to="` + testRoom + `/` + string(first.id) + `" type="unavailable" xmlns="jabber:client"/>`)
		c.stop(c.nodes[0])
		film(30*time.Second, heir, guest)
		late := c.nodes[1].spectate("")
		heir.askJibri("start")
		film(3*time.Second, heir, guest)
		if !viewer.sees(guest, 0) || !late.sees(guest, 0) || !stores[1].has(1) {
			t.Error("the choice has not outlived its node")
		}
		film(5*time.Second, heir)
		if !viewer.sees(heir, 0) {
			t.Error("a chosen camera that sends nothing keeps the stage")
		}
		film(3*time.Second, heir, guest)
		if !viewer.sees(guest, 0) {
			t.Error("the chosen camera has not returned")
		}
		heir.chooseStage(`{}`)
		film(2*time.Second, heir, guest)
		if !viewer.sees(heir, 0) {
			t.Error("the stage is not automatic again")
		}
	})
}

func TestQuietEncoderComesOnStageAtItsKeyframe(t *testing.T) {
	inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
		host := c.at(0)
		host.commandBroadcast("start")
		viewer, vp8Only := c.nodes[1].spectate(""), new(spectator)
		var err error
		if vp8Only.Admission, err = c.nodes[1].viewers.Watch(t.Context(), testRoom, broadcast.Viewer{}); err != nil {
			t.Fatal(err)
		}
		if _, err := vp8Only.Audience().Add(vp8Only, audience.Formats{Video: audience.Stream{SSRC: 2, RTX: 3, Formats: sfu.DefaultFormats[1:2]}}); err != nil {
			t.Fatal(err)
		}
		film(2*time.Second, host)
		obs := c.nodes[0].studio(host, "Studio", sfu.H264)
		for second := range 10 {
			if obs.film(time.Second, false, host); !viewer.sees(host, 0) {
				t.Fatalf("the camera is gone in second %d before the encoder's keyframe", second)
			}
		}
		obs.film(4*time.Second, true, host)
		if !obs.isSeenBy(viewer) || !vp8Only.sees(host, 0) {
			t.Error("the viewers do not get the best video in their codecs")
		}
	})
}

// omissions returns the last list that the client was told, and the lines in its chat.
func (c *client) omissions() (list string, chat []string) {
	c.count(func(st *stanza.Element) bool {
		var m struct {
			Type, Message string
			Recording     any
			Omissions     []module.Omission
		}
		switch e := st.Child("*", "json-message"); {
		case e == nil || json.Unmarshal([]byte(e.Text), &m) != nil:
		case m.Type == "system_chat_message" && m.Recording == nil:
			chat = append(chat, m.Message)
		case m.Type == "recording_omissions":
			list = ""
			for _, o := range m.Omissions {
				for _, who := range o.Who {
					list += fmt.Sprint(o.Reason, " ", who.Nick, ";")
				}
			}
		}
		return false
	})
	return list, chat
}

func (c *client) wantOmissions(t *testing.T, want string, wantChat ...string) {
	t.Helper()
	wait(2 * time.Second)
	if list, chat := c.omissions(); list != want || !slices.Equal(chat, wantChat) {
		t.Errorf("%s was told %q and %q, want %q and %q", c.id, list, chat, want, wantChat)
	}
}

func TestHostIsToldWhoIsLeftOut(t *testing.T) {
	inCluster(t, 1, 3, func(t *testing.T, c *cluster) {
		c.giveStores(1)
		host, guest := c.at(1), c.at(1)
		host.wantOmissions(t, "")
		host.askJibri("start")
		host.wantOmissions(t, "")

		encrypt := func(on string) {
			guest.send(`<presence to="` + testRoom + `/` + string(guest.id) + `" xmlns="jabber:client"><nick xmlns="http://jabber.org/protocol/nick">&lt;Bob %s</nick>` +
				`<jitsi_participant_e2ee.enabled>` + on + `</jitsi_participant_e2ee.enabled></presence>`)
		}
		const encrypted = "Left out because of end-to-end encryption: <Bob %s."
		encrypt("true")
		host.wantOmissions(t, "encryption "+string(guest.id)+";", encrypted)
		encrypt("false")
		host.wantOmissions(t, "", encrypted)
		guest.wantOmissions(t, "")
	})
}

func TestHostIsToldOfVideoThatNeedsFFmpeg(t *testing.T) {
	for _, test := range []struct {
		codec             sfu.Codec
		hasFFmpeg, isDark bool
	}{{sfu.H264, false, true}, {sfu.H264, true, false}, {sfu.AV1, false, false}} {
		inCluster(t, 1, 2, func(t *testing.T, c *cluster) {
			c.giveStores(0)
			c.nodes[0].recorder.CanConvert = test.hasFFmpeg
			host := c.nodes[0].client()
			host.join()
			host.commandBroadcast("create-keys")
			obs := c.nodes[1].studio(host, "Studio", test.codec) // whose video the host's node does not receive
			host.sendVideoType("v0", bridge.None)
			obs.film(time.Second, true)
			dark := "codec " + string(obs.endpoint) + ";"
			host.wantOmissions(t, map[bool]string{true: dark}[test.isDark])
			if !test.hasFFmpeg {
				host.sendVideoType("v0", bridge.Camera)
				host.wantOmissions(t, dark)
				host.askJibri("start")
				host.sendVideoType("v0", bridge.None)
				host.wantOmissions(t, dark, "The video of Studio is kept, but stays dark in the recording until the operator sets up ffmpeg.")
			}
		})
	}
}
