//go:build lab && long && linux

package telephone_test

import (
	"context"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

const callerHz = 900

// line is how baresip calls.
type line struct {
	codec     string
	rate      int
	transport string
	options   string // of its account
}

var lines = []line{{"PCMA", 8000, "udp", ""}, {"PCMU", 8000, "tcp", ";dtmfmode=info"}, {"G722", 16000, "tls", ";mediaenc=srtp-mand"}}

type baresip struct {
	*lab.Process
	rig    rig
	host   *lab.Namespace
	folder string
	rate   int
}

// baresip returns when its call is established. It plays a tone, and records what it hears.
func (r rig) baresip(from *lab.Namespace, to netip.Addr, l line) baresip {
	r.Helper()
	b := baresip{rig: r, host: from, folder: r.lab.Folder("baresip-" + l.codec), rate: l.rate}
	r.write(b.folder, "config", fmt.Appendf(nil, "module_path /usr/lib/baresip/modules\nmodule %s.so\nmodule_tmp account.so\nmodule_app menu.so\n"+
		"cons_listen 127.0.0.1:5555\nnet_interface eth0\nsnd_path %s\naudio_source aufile,%s\naudio_player aubridge,ear\naudio_alert aubridge,bell\n",
		strings.ReplaceAll("g711 g722 srtp aufile aubridge sndfile cons", " ", ".so\nmodule "), b.folder, r.write(b.folder, "tone.wav", toneFile(callerHz, l.rate, time.Minute))))
	r.write(b.folder, "accounts", fmt.Appendf(nil, "<sip:+493055501234@%s;transport=%s>;regint=0;audio_codecs=%s/%d/1%s\n", from.Addr(), l.transport, l.codec, l.rate, l.options))
	var err error
	b.Process, err = from.Start("baresip", "stdbuf", "-oL", "baresip", "-4", "-f", b.folder, "-e", fmt.Sprintf("/dial sip:%s@%s;transport=%s", user, to, l.transport))
	r.must(err)
	r.Cleanup(b.Kill)
	b.await("Call established")
	return b
}

func (b baresip) await(text string) {
	b.rig.Helper()
	b.rig.must(b.Ready(20*time.Second, func(context.Context) error {
		if !strings.Contains(b.Log(), text) {
			return fmt.Errorf("baresip has not logged %q", text)
		}
		return nil
	}))
}

// enter keys a PIN, and returns when the last key went down.
func (b baresip) enter(pin string) (hash time.Time) {
	b.rig.Helper()
	console, err := b.host.Dial(b.rig.Context(), "udp", "127.0.0.1:5555")
	b.rig.must(err)
	defer console.Close()
	for _, key := range pin + "#" {
		time.Sleep(400 * time.Millisecond)
		hash = time.Now()
		_, err = console.Write([]byte{byte(key)})
		b.rig.must(err)
	}
	return hash
}

// hangUp returns how long after a time the caller began to hear a tone, and by how much that was finally louder than its own.
func (b baresip) hangUp(hertz float64, since time.Time) (after time.Duration, margin float64) {
	b.rig.Helper()
	end := time.Now()
	_ = b.Stop(5 * time.Second) // it sends BYE, and completes its files
	recordings, _ := filepath.Glob(filepath.Join(b.folder, "*-dec.wav"))
	if len(recordings) != 1 {
		b.rig.Fatalf("baresip has recorded %q", recordings)
	}
	file, err := os.ReadFile(recordings[0])
	b.rig.must(err)
	heard := make([]int16, (len(file)-44)/2)
	_, err = binary.Decode(file[44:], binary.LittleEndian, heard)
	b.rig.must(err)
	last := heard[max(0, len(heard)-2*b.rate):]
	for len(heard) >= b.rate/10 && siptest.Level(heard[:b.rate/10], b.rate, hertz) < 2*audible {
		heard = heard[b.rate/50:]
	}
	after = end.Sub(since) - time.Duration(len(heard))*time.Second/time.Duration(b.rate)
	return after.Round(10 * time.Millisecond), siptest.Level(last, b.rate, hertz) - siptest.Level(last, b.rate, callerHz)
}

// noteOnset runs in a page, and notes when it begins to play the caller's tone.
var noteOnset = fmt.Sprintf(`{
	clearInterval(window.meter);
	window.onset = 0;
	const context = window.metering ??= new AudioContext(), analysers = new Map(), bins = new Float32Array(1024);
	window.meter = setInterval(() => {
		for (const track of [...document.querySelectorAll('audio, video')].flatMap((element) => element.srcObject?.getAudioTracks() ?? [])) {
			if (!analysers.has(track)) {
				analysers.set(track, new AnalyserNode(context, { fftSize: 2048, smoothingTimeConstant: 0 }));
				context.createMediaStreamSource(new MediaStream([track])).connect(analysers.get(track));
			}
			analysers.get(track).getFloatFrequencyData(bins);
			if (bins[Math.round(%d * 2048 / context.sampleRate)] > -40) window.onset ||= Date.now();
		}
	}, 20);
}`, callerHz)

func TestTelephoneBehindNAT(t *testing.T) {
	r := newRig(t)
	nodes := r.lab.Nodes(hub)
	near := r.start(nodes[0], byAddress("office", netip.MustParseAddr("10.2.3.10"))) // the outside of the carrier's NAT
	r.start(nodes[1])
	browser, err := r.lab.Browser(r.lab.Client(hub), lab.BrowserOptions{Media: lab.Media{Participant: 1, Device: true}, Secure: []string{near.Origin()}})
	r.must(err)
	page, err := browser.Open(near.Origin() + "/demo#userInfo.displayName=%22Ann%22&config.startWithVideoMuted=true")
	r.must(err)
	r.must(page.Click(`[data-testid="join"]`))
	r.eventually(30*time.Second, near.has("atoll_participants", 1))
	pin := r.pin(near, "demo")
	for _, l := range lines {
		t.Run(l.codec+"-"+l.transport, func(t *testing.T) {
			r := r.in(t)
			phone := r.baresip(r.lab.NATClient(carrier), nodes[1].Addr(), l)
			r.must(page.Eval(noteOnset, nil))
			hash := phone.enter(pin)
			time.Sleep(5 * time.Second)
			var onset int64
			r.must(page.Eval("window.onset", &onset))
			inbound := time.UnixMilli(onset).Sub(hash).Round(10 * time.Millisecond)
			outbound, margin := phone.hangUp(picture.Tone(1), hash)
			t.Logf("RESULT the browser hears after %v, the caller after %v; its own tone is %.0f dB down", inbound, outbound, margin)
			if min(inbound, outbound) < 0 || max(inbound, outbound) > 2*time.Second || margin < 35 {
				t.Fail()
			}
		})
	}
}

// The node has no forwarded port, and is not told its public address.
func TestTelephoneNodeBehindNAT(t *testing.T) {
	for _, l := range lines {
		t.Run(l.codec+"-"+l.transport, func(t *testing.T) {
			r := newRig(t)
			r.must(r.lab.Firewall(hub))
			p := r.startProvider()
			r.cluster.DiscoverAddrs = true
			n := r.start(r.lab.NATClient(hub), r.account(p, l.transport, "secret"))
			r.eventually(20*time.Second, n.has(registered, 1))
			h := r.open(n, "demo")
			phone := r.baresip(r.lab.Client(carrier), p.host.Addr(), l)
			hash := phone.enter(r.pin(n, "demo"))
			r.eventually(5*time.Second, h.hears(callerHz))
			time.Sleep(3 * time.Second)
			after, margin := phone.hangUp(hostHz, hash)
			t.Logf("RESULT the caller hears after %v; its own tone is %.0f dB down", after, margin)
			if after < 0 || after > 2*time.Second || margin < 35 {
				t.Fail()
			}
			r.eventually(5*time.Second, n.has(`atoll_sip_active_calls{trunk="provider"}`, 0))
		})
	}
}
