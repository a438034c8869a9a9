//go:build lab && long && linux

package lab_test

import (
	"bytes"
	"crypto/ecdh"
	"crypto/hkdf"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

const (
	// duoDelay is the delay between the two nodes, and duoRTT the round trip between their pages.
	duoDelay = 20 * ms
	duoRTT   = 2 * (duoDelay + 2*homeDelay)

	audioMarker, videoMarker = "lab-marker-in-audio-frame", "lab-marker-in-video-frame" // as in testdata/framemeter.js
	chatMarker               = "lab-marker-in-room-chat"
	privateMarker            = "lab-marker-in-private-chat"

	// meterDelay is how long the frame meter takes to report a dropped frame.
	meterDelay = 1300 * ms
)

var base64url = base64.RawURLEncoding.EncodeToString

// linkSecret is the secret of an encrypted meeting. Its methods follow deploy/docs/develop/encryption-protocol.md, not the page's code.
type linkSecret []byte

func newSecret() linkSecret {
	s := make(linkSecret, 32)
	_, _ = rand.Read(s) // it never fails
	return s
}

func (s linkSecret) parameter() string { return "key=" + base64url(s) }

func keyLabel(parts ...string) []byte {
	label, _ := json.Marshal(append([]string{"Atoll E2EE 1"}, parts...)) // strings always marshal
	return label
}

func (s linkSecret) derive(purpose string, length int) []byte {
	key, _ := hkdf.Key(sha256.New, s, nil, string(keyLabel(purpose)), length) // it fails only for longer keys
	return key
}

func (s linkSecret) check() string { return base64url(s.derive("check", 16)) }

func newPublicKey() string {
	private, _ := ecdh.P256().GenerateKey(rand.Reader) // that reader never fails
	return base64url(private.PublicKey().Bytes())
}

func roomJID(room string) string { return room + "@conference.localhost" }

// arrival returns the presence of a participant who has the link but never acknowledges a key.
func (s linkSecret) arrival(room, endpoint string) string {
	key, mac := newPublicKey(), hmac.New(sha256.New, s.derive("proof key", 32))
	mac.Write(keyLabel("proof", roomJID(room), endpoint, key))
	return fmt.Sprintf(`<presence xmlns="jabber:client" from="%s/%s"><x xmlns="http://jabber.org/protocol/muc#user"><item affiliation="none" role="participant"/></x>`+
		`<e2ee xmlns="urn:atoll:e2ee" v="1" check="%s" key="%s" mac="%s"/></presence>`, roomJID(room), endpoint, s.check(), key, base64url(mac.Sum(nil)))
}

func removal(room, endpoint string) string {
	return fmt.Sprintf(`<presence xmlns="jabber:client" type="unavailable" from="%s/%s"><x xmlns="http://jabber.org/protocol/muc#user">`+
		`<item affiliation="none" role="none"/><status code="307"/></x></presence>`, roomJID(room), endpoint)
}

// duo is Chromium at the node of eu, and Firefox at that of fr.
type duo struct {
	*mesh
	taps   map[string]*tap // by region; empty if the nodes are as released
	room   string
	secret linkSecret
}

func newDuo(t *testing.T, tapped bool, media lab.Media, flags ...string) *duo {
	t.Helper()
	var binary string
	if tapped {
		binary, flags = tappedProgram(t), append(flags, "--http", hiddenHTTP)
	}
	topology := lab.Topology{Regions: []lab.Region{{Name: "eu"}, {Name: "fr"}}, Links: []lab.Link{{A: "eu", B: "fr", Impairment: wan.Impairment{Delay: duoDelay}}}}
	p := &duo{mesh: newMesh(t, topology), taps: map[string]*tap{}, secret: newSecret()}
	for k, engine := range []string{"chromium", "firefox"} {
		v := &visitor{number: uint8(k + 1), home: topology.Regions[k].Name}
		host := p.lab.Node(v.home)
		if tapped {
			p.cluster.Program, p.taps[v.home] = binary, newTap(t, host)
		}
		_, err := p.cluster.Start(v.home, append(flags, "--node-url", lab.Origin(host), "--origins", strings.Join(p.origins, ","), "--log", "debug")...)
		p.must(err)
		media.Participant = v.number
		v.browser, err = p.lab.Browser(p.lab.Client(lab.Home(v.home)), lab.BrowserOptions{
			Engine: engine, Media: media, Secure: p.origins, Window: lab.Window{Width: 1000, Height: 600},
		})
		p.must(err)
		p.people = append(p.people, v)
	}
	p.must(p.cluster.Await(t.Context(), 10*time.Second))
	return p
}

func (p *duo) other(v *visitor) *visitor { return p.people[2-v.number] }

const collectFrames = `(() => {
	Object.assign(atollLab, { frames: [], keysAt: [], meter: new BroadcastChannel('framemeter') });
	atollLab.meter.onmessage = ({ data }) => (data.frames ? atollLab.frames.push(...data.frames) : atollLab.keysAt.push(data.keyAt));
})()`

// markInClear gives the senders of a page without a key the frame meter alone.
const markInClear = `(() => {
	const worker = new Worker('/framemeter.js'), { setRemoteDescription } = RTCPeerConnection.prototype;
	RTCPeerConnection.prototype.setRemoteDescription = async function (description) {
		await setRemoteDescription.call(this, description);
		for (const sender of this.getSenders()) sender.transform ??= new RTCRtpScriptTransform(worker, { track: '' });
	};
})()`

// openAndJoin opens the page of a region's node in place of the visitor's last one, and clicks Join. A nil secret makes a link without a key.
func (p *duo) openAndJoin(v *visitor, region string, secret linkSecret) {
	p.Helper()
	if v.page != nil {
		p.must(v.page.Close())
	}
	link := fmt.Sprintf("%s/%s#userInfo.displayName=%%22%s%%22", p.cluster.Member(region).Origin(), p.room, name(v.number))
	if secret != nil {
		link += "&" + secret.parameter()
	}
	var err error
	v.page, err = v.browser.Open(link)
	p.must(err)
	p.must(v.page.Wait("document.querySelector('[data-testid=join]')", 20*time.Second))
	p.must(v.page.Eval(collectFrames, nil))
	if secret == nil && len(p.taps) > 0 {
		p.must(v.page.Eval(markInClear, nil))
	}
	p.must(v.page.Click("[data-testid=join]"))
}

// joinBoth brings both into a new room, each at its own node.
func (p *duo) joinBoth(room string, secrets ...linkSecret) {
	p.Helper()
	p.room = room
	for k, v := range p.people {
		p.openAndJoin(v, v.home, secrets[k])
		p.awaitJoined(v)
	}
}

// checkMedia checks that the two see and hear each other.
func (p *duo) checkMedia() {
	p.Helper()
	p.awaitVideo(p.people...)
	time.Sleep(2 * time.Second) // buffers settle
	for _, problems := range p.checkMeeting(p.people, 10)(p.judge(3*time.Second, p.people)) {
		p.Error(problems)
	}
}

// verify is measure for a test with further steps. Only the step that other processes have starved is inconclusive.
func (p *duo) verify(step string, run func() problemList) {
	p.Helper()
	var problems problemList
	load, err := p.lab.Load(func() { problems = run() })
	p.must(err)
	p.Run(step, func(t *testing.T) { report(t, load, problems) })
}

// sendChat sends a chat message to all, or to one.
func (p *duo) sendChat(v, to *visitor, text string) {
	p.Helper()
	input, recipient := p.openChat(v), ""
	if to != nil {
		recipient = to.endpoint
	}
	p.must(v.page.Eval(fmt.Sprintf(`((to) => { to.value = %q; to.dispatchEvent(new Event('change', { bubbles: true })); })(document.querySelector('[data-testid=chat-to]'))`, recipient), nil))
	p.must(v.page.Fill(input, text))
	p.must(v.page.Press(input, "Enter"))
}

func reads(text string) string {
	return fmt.Sprintf(`[...document.querySelectorAll('[data-testid=chat-body]')].some((b) => b.innerText.includes(%q))`, text)
}

// frameRecord is the frame meter's record of one frame.
type frameRecord struct {
	At      int64   // ms since 1970
	Sent    bool    // otherwise it was received
	Kind    string  // audio or video
	Passed  bool    // it has left the transform
	Took    float64 // ms
	Added   int     // bytes
	KID     string  // 12 hexadecimal digits, of which the first 8 are its sender's endpoint id
	Counter string
}

// frames returns the frames that entered a page's transforms from one moment up to another, in that order.
func (p *duo) frames(v *visitor, from, to time.Time) (sent, received []frameRecord) {
	p.Helper()
	time.Sleep(time.Until(to.Add(meterDelay)))
	var all []frameRecord
	p.must(v.page.Eval(fmt.Sprintf("atollLab.frames.filter(({ at }) => at >= %d && at < %d).sort((a, b) => a.at - b.at)", from.UnixMilli(), to.UnixMilli()), &all))
	for _, f := range all {
		if f.Sent {
			sent = append(sent, f)
		} else {
			received = append(received, f)
		}
	}
	return sent, received
}

func countFrames(frames []frameRecord, ok func(frameRecord) bool) (n int) {
	for _, f := range frames {
		if ok(f) {
			n++
		}
	}
	return n
}

func hasPassed(f frameRecord) bool { return f.Passed }

// wantNothingPlayed checks for three seconds that a page plays no received video and no audio at all.
func (p *duo) wantNothingPlayed(v *visitor) {
	p.Helper()
	r := p.judge(3*time.Second, []*visitor{v})[0]
	for _, video := range r.Remote() {
		if len(video.Samples) > 0 || video.FPS() > 0 {
			p.Errorf("%v shows %d frames, %.0f per second", v, len(video.Samples), video.FPS())
		}
	}
	for _, s := range r.Audios {
		if s.Remote && s.Playing && slices.ContainsFunc(s.Spectra, func(peaks [][2]float64) bool { return len(peaks) > 0 }) {
			p.Errorf("%v plays audio: %s", v, describeAudio(r, s))
		}
	}
}

// encodingsOf returns a value verbatim, in hexadecimal, and in both kinds of base64 at each of the three offsets.
func encodingsOf(value []byte) [][]byte {
	all := [][]byte{value, []byte(hex.EncodeToString(value))}
	for offset := range 3 {
		whole := value[offset:]
		whole = whole[:len(whole)/3*3]
		all = append(all, []byte(base64url(whole)), []byte(base64.RawStdEncoding.EncodeToString(whole)))
	}
	return all
}

func occurs(value, in []byte) bool {
	return slices.ContainsFunc(encodingsOf(value), func(s []byte) bool { return bytes.Contains(in, s) })
}

// found returns which markers, and whether the secret, are in what a node has received since the last call or in its log.
func (p *duo) found(region string) (markers []string) {
	p.Helper()
	signalling, media := p.taps[region].take()
	log := p.cluster.Member(region).Process.Log()
	all := slices.Concat(signalling, media, []byte(log))
	for _, marker := range []string{audioMarker, videoMarker, chatMarker, privateMarker} {
		if occurs([]byte(marker), all) {
			markers = append(markers, marker)
		}
	}
	if occurs(p.secret, all) {
		markers = append(markers, "the secret")
	}
	p.Logf("%s has received %d bytes of requests and messages and %d of media, and logged %d: found %q", region, len(signalling), len(media), len(log), markers)
	return markers
}

func (p *duo) wantNothingFound(regions ...string) {
	p.Helper()
	for _, region := range regions {
		if markers := p.found(region); len(markers) > 0 {
			p.Errorf("the node of %s has %q", region, markers)
		}
	}
}
