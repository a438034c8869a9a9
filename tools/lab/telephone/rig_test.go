//go:build lab && long && linux

package telephone_test

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/rtp"

	"github.com/atoll-mesh/atoll/node/media/opus"
	"github.com/atoll-mesh/atoll/signaling/stanza"
	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/siptest"
)

const (
	hub, carrier = "hub", "carrier"
	admin        = "http://127.0.0.1:9090"
	frame        = 20 * time.Millisecond
	hostHz       = 440
	// audible is the level from which a tone counts as heard, in dB below that of its source.
	audible = -12
)

// rig is a lab with a cluster. A subtest takes a copy with [rig.in].
type rig struct {
	*testing.T
	lab     *lab.Lab
	cluster *lab.Cluster
}

func newRig(t *testing.T) rig {
	t.Helper()
	r := rig{T: t, lab: lab.New(t, lab.Topology{
		Regions: []lab.Region{{Name: hub, Nodes: 3, NAT: true}, {Name: carrier, Clients: 4, NAT: true}},
		Links:   []lab.Link{{A: hub, B: carrier, Impairment: wan.Impairment{Delay: 5 * time.Millisecond}}}, Seed: 1,
	})}
	var err error
	r.cluster, err = r.lab.Cluster(cmp.Or(os.Getenv("ATOLL_LAB_BINARY"), "../../../bin/atoll"))
	r.must(err)
	return r
}

func (r rig) in(t *testing.T) rig { return rig{t, r.lab, r.cluster} }

func (r rig) must(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

func (r rig) eventually(limit time.Duration, check func() error) time.Duration {
	r.Helper()
	start := time.Now()
	r.must(lab.Eventually(r.Context(), limit, func(context.Context) error { return check() }))
	return time.Since(start).Round(100 * time.Millisecond)
}

func (r rig) write(folder, name string, contents []byte) string {
	r.Helper()
	path := filepath.Join(folder, name)
	r.must(os.WriteFile(path, contents, 0o600))
	return path
}

type trunk map[string]any

func byAddress(name string, from netip.Addr) trunk {
	return trunk{"name": name, "networks": from.String()}
}

type node struct {
	*lab.Member
	host *lab.Namespace
}

// start runs a node whose first prompts are so short that they hide no tone.
func (r rig) start(host *lab.Namespace, trunks ...trunk) node {
	r.Helper()
	prompts := r.lab.Folder("prompts-" + host.Name)
	for _, name := range []string{"welcome.wav", "joined.wav"} {
		r.write(prompts, name, toneFile(3000, 8000, 100*time.Millisecond))
	}
	flags := []string{"--sip-prompts", prompts, "--sip-tls", ":5061", "--https", ":8443"}
	if trunks != nil {
		section, err := json.Marshal(map[string]any{"numbers": map[string]string{"DE": "+49 30 1234567"}, "trunks": trunks})
		r.must(err)
		flags = append(flags, "--telephone", string(section))
	}
	member, err := r.cluster.StartOn(host, fmt.Sprint("node", len(r.cluster.Members)), flags...)
	r.must(err)
	r.must(r.cluster.Await(r.Context(), 30*time.Second))
	return node{member, host}
}

func (n node) get(url string) string {
	ctx, cancel := context.WithTimeout(context.Background(), 15*time.Second)
	defer cancel()
	body, err := n.host.Get(ctx, url)
	if err != nil {
		return err.Error()
	}
	return string(body)
}

// metric returns the value of a series, or NaN.
func (n node) metric(series string) float64 {
	for line := range strings.Lines(n.get(admin + "/metrics")) {
		if text, ok := strings.CutPrefix(line, series+" "); ok {
			value, _ := strconv.ParseFloat(strings.TrimSpace(text), 64)
			return value
		}
	}
	return math.NaN()
}

func (n node) has(series string, want float64) func() error {
	return func() error {
		if got := n.metric(series); got != want {
			return fmt.Errorf("%s is %v, want %v", series, got, want)
		}
		return nil
	}
}

func (n node) reports(finding string) func() error {
	return func() error {
		if report := n.get(admin + "/api/v1/doctor"); !strings.Contains(report, finding) {
			return fmt.Errorf("the doctor does not report %q: %s", finding, report)
		}
		return nil
	}
}

func (r rig) pin(n node, room string) string {
	r.Helper()
	var code struct{ ID uint64 }
	r.eventually(5*time.Second, func() error { // the route is rate limited
		return json.Unmarshal([]byte(n.get(n.Origin()+"/api/v1/dial-in/pin?conference="+room+"@conference.localhost")), &code)
	})
	return fmt.Sprint(code.ID)
}

func toneFile(hertz float64, rate int, length time.Duration) []byte {
	pcm := make([]int16, int(length.Seconds()*float64(rate)))
	siptest.Tone(hertz, rate)(pcm)
	var file bytes.Buffer
	for _, field := range []any{
		[]byte("RIFF"), uint32(36 + 2*len(pcm)), []byte("WAVEfmt "), uint32(16), uint16(1), uint16(1), uint32(rate), uint32(2 * rate), uint16(2), uint16(16),
		[]byte("data"), uint32(2 * len(pcm)), pcm,
	} {
		_ = binary.Write(&file, binary.LittleEndian, field)
	}
	return file.Bytes()
}

// host is the participant who keeps a meeting open.
type host struct {
	mu      sync.Mutex
	packets []rtp.Packet // of the last second
	last    time.Time
	callers map[string]bool // all that have been in the meeting
}

func (r rig) open(n node, room string) *host {
	r.Helper()
	h := &host{callers: map[string]bool{}}
	p, err := participant.Join(r.Context(), participant.Config{
		URL: "ws" + strings.TrimPrefix(n.Origin(), "http") + "/xmpp-websocket", Domain: "localhost", Room: room, Name: "host", Network: n.host,
		SSRCs: participant.SSRCs{Audio: 1000}, OnRTP: h.onRTP, OnStanza: h.onStanza,
	})
	r.must(err)
	var speaking sync.WaitGroup
	r.Cleanup(func() {
		speaking.Wait()
		p.Abort()
	})
	speaking.Go(func() {
		packet := rtp.Packet{Header: rtp.Header{Version: 2, PayloadType: 111, SSRC: 1000}}
		for i, start := 0, time.Now(); r.Context().Err() == nil; i++ {
			time.Sleep(time.Until(start.Add(time.Duration(i) * frame)))
			packet.SequenceNumber, packet.Timestamp, packet.Payload = uint16(i), uint32(960*i), hostTone()[i%len(hostTone())]
			if raw, err := packet.Marshal(); err == nil && p.Transport() != nil {
				_ = p.Transport().WriteRTP(raw) // it fails until the transport is connected
			}
		}
	})
	return h
}

// hostTone is a second of Opus that can be repeated.
var hostTone = sync.OnceValue(func() (packets [][]byte) {
	var encoder opus.Encoder
	tone, samples, pcm := siptest.Tone(hostHz, opus.Rate), make([]int16, 960), make([]float32, 960)
	for range 100 {
		tone(samples)
		for i, sample := range samples {
			pcm[i] = float32(sample) / (1 << 15)
		}
		packet, _ := encoder.Encode(pcm)
		packets = append(packets, slices.Clone(packet))
	}
	return packets[50:]
})

func (h *host) onRTP(_ *rtp.Header, raw []byte, arrived time.Time) {
	var packet rtp.Packet
	if packet.Unmarshal(slices.Clone(raw)) != nil || packet.PayloadType != 111 {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.packets, h.last = append(h.packets[max(0, len(h.packets)-49):], packet), arrived
}

func (h *host) onStanza(raw []byte, st *stanza.Element) {
	if st.Local == "presence" && bytes.Contains(raw, []byte("☎")) && !strings.Contains(st.Attr("from"), "@lobby.") {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.callers[st.Attr("from")] = true
	}
}

func (h *host) countCallers() int {
	h.mu.Lock()
	defer h.mu.Unlock()
	return len(h.callers)
}

// hears returns a check that a tone is arriving, and has filled the last second.
func (h *host) hears(hertz float64) func() error {
	return func() error {
		h.mu.Lock()
		packets, age := slices.Clone(h.packets), time.Since(h.last)
		h.mu.Unlock()
		if len(packets) < 50 || age > time.Second {
			return fmt.Errorf("the host has %d packets, the last one %v ago", len(packets), age)
		}
		var decoder opus.Decoder
		var heard []int16
		pcm := make([]float32, opus.MaxSamples)
		for _, packet := range packets {
			n, _ := decoder.Decode(packet.Payload, pcm)
			for _, sample := range pcm[:n] {
				heard = append(heard, int16(sample*(1<<15-1)))
			}
		}
		if level := siptest.Level(heard, opus.Rate, hertz); level < audible {
			return fmt.Errorf("the host hears %v Hz at %.0f dB", hertz, level)
		}
		return nil
	}
}

// forget drops what the host has heard.
func (h *host) forget() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.packets = nil
}
