//go:build load

package load_test

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/cascade/member"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/siptest"
	"github.com/atoll-mesh/atoll/tools/tier"
)

// All callers send audio, and three of them speak. The cost is the whole node's, less that of the meeting without callers.
func TestThirtyCalls(t *testing.T) {
	const calls, window = 30, 20 * time.Second
	tones := []float64{400, 700, 1100}
	sip := freeport.Get(t)
	node, err := load.StartNode(t.Context(), binary(t),
		"--telephone", `{"trunks": {"name": "pbx", "networks": "127.0.0.1"}}`, "--sip", sip, "--sip-media", "19100-19199")
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := node.Stop(); err != nil || t.Failed() {
			t.Errorf("stop: %v; log:\n%s", err, node.Log())
		}
	}()
	host, err := participant.Join(t.Context(), participant.Config{
		URL: node.URL, Domain: node.Domain, Room: "calls", SSRCs: participant.SSRCs{Audio: 1, Video: []uint32{2}, RTX: []uint32{3}}, Muted: true,
	})
	if err != nil {
		t.Fatal(err)
	}
	defer host.Leave()
	measure := func(d time.Duration) (cores float64, memory int64) {
		cores = cpuPerSecond(t, []*load.Node{node}, d)[0].Seconds()
		if memory, err = load.RSS(node.PID); err != nil {
			t.Fatal(err)
		}
		return cores, memory
	}
	idleCores, idleMemory := measure(3 * time.Second)

	peer := siptest.NewPeer(t, member.Sockets{}, "127.0.0.1:0", netip.MustParseAddrPort(sip))
	var all []*siptest.Call
	for i := range calls {
		all = append(all, peer.Dial(siptest.Invite{Number: fmt.Sprint("+4930555", 1000+i), Headers: []string{"Jitsi-Conference-Room: calls"}}))
		if i < len(tones) {
			all[i].Speak(tones[i])
		}
	}
	pause(t, 10*time.Second) // the prompts end
	start := time.Now()
	cores, memory := measure(window)
	for i, call := range all {
		heard := call.Heard(start)
		for speaker, hertz := range tones {
			if level := siptest.Level(heard, 8000, hertz); i == speaker && level > -35 || i != speaker && level < -6 {
				t.Errorf("caller %d hears speaker %d at %.0f dB", i, speaker, level)
			}
		}
		call.HangUp()
	}
	tier.AtMost("% of a core for each call", 100*(cores-idleCores)/calls, 2.5, 2.5).Report(t)
	tier.AtMost("MB for each call", float64(memory-idleMemory)/calls/1e6, 2, 2).Report(t)
}
