//go:build load && linux

package transcription

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/tools/freeport"
	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/participant"
	"github.com/atoll-mesh/atoll/tools/release"
	"github.com/atoll-mesh/atoll/tools/tier"
)

const (
	current  = "../../../bin/atoll"
	released = "../../../" + release.Program
)

func startNode(t *testing.T, binary string, flags ...string) *load.Node {
	if _, err := os.Stat(binary); err != nil {
		t.Skipf("make captions-test builds it: %v", err)
	}
	n, err := load.StartNode(t.Context(), binary, flags...)
	check(t, err)
	t.Cleanup(func() { check(t, n.Stop()) })
	return n
}

// startPair returns a node of the last release and a current one, both with some flags.
func startPair(t *testing.T, flags ...string) []*load.Node {
	if _, err := os.Stat(released); err != nil {
		t.Skipf("make captions-test builds it: %v", err)
	}
	c, err := load.StartCluster(t.Context(), released, 1, flags...)
	check(t, err)
	t.Cleanup(func() { check(t, c.Stop()) })
	_, err = c.Add(t.Context(), current, flags...)
	check(t, err)
	return c.Nodes
}

func joinAt(t *testing.T, n *load.Node, name string) *person {
	p, err := enter(t, participant.Config{URL: n.URL, Domain: n.Domain, Room: "hall", Name: name})
	check(t, err)
	t.Cleanup(p.stop)
	return p
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(100 * time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatalf("waited in vain for %s", what)
		}
	}
}

// TestCost compares the CPU time of a node with and without captions, for the same real speech. A stub answers at once, so
// that every interim request is made.
func TestCost(t *testing.T) {
	const speakers, window = 4, 30 * time.Second
	var sounds []sound
	for _, c := range corpus(t) {
		sounds = append(sounds, c.sounds(t)...)
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		answer(http.StatusOK, `{"text": "a few words"}`)(w, r)
	}))
	defer server.Close()
	n := startNode(t, current, "--speech-url", server.URL+apiPath)
	var people []*person
	for i := range speakers {
		people = append(people, joinAt(t, n, fmt.Sprint("P", i)))
	}
	check(t, people[speakers-1].AwaitMedia(t.Context()))
	measure := func() time.Duration {
		time.Sleep(3 * time.Second)
		before, err := load.CPU(n.PID)
		check(t, err)
		for i, p := range people {
			p.utter(sounds[i*len(sounds)/(2*speakers):][:window/frame])
		}
		time.Sleep(window)
		after, err := load.CPU(n.PID)
		check(t, err)
		return after - before
	}
	without := measure()
	people[0].do("start")
	with := measure()
	all := people[0].take()
	for _, p := range people {
		if transcript(all, p.name) == "" {
			t.Errorf("%s is not captioned", p.name)
		}
	}
	t.Logf("%v of CPU without captions, %v with; %d captions, %d of them final", without, with, len(all), len(finals(all)))
	tier.AtMost("CPU for each speaker (% of a core)", 100*(with-without).Seconds()/window.Seconds()/speakers, 1.5, 1.5).Report(t)
}

// TestLastRelease has a node of that release open the meeting, and pocketsphinx caption real speech at both.
func TestLastRelease(t *testing.T) {
	sentence := corpus(t)[1]
	sounds := sentence.sounds(t)
	nodes := startPair(t, "--speech-url", startPocketsphinx(t), "--speech-interim", "off")
	olga := joinAt(t, nodes[0], "Olga")
	ann := joinAt(t, nodes[1], "Ann")
	check(t, ann.AwaitMedia(t.Context()))
	check(t, olga.AwaitMedia(t.Context()))
	if refusal := olga.request(olga.RoomJID(), `<query xmlns="http://jabber.org/protocol/muc#admin"><item nick="`+ann.Endpoint()+`" role="moderator"/></query>`); refusal != "" {
		t.Fatal(refusal)
	}
	eventually(t, "the start", func() bool { return ann.try("start") == "" })
	time.Sleep(3 * time.Second) // until both nodes have told their participants
	olga.utter(sounds)
	time.Sleep(time.Until(ann.utter(sounds)))
	for p, speaker := range map[*person]string{olga: "Ann", ann: "Olga"} {
		var all []result
		eventually(t, "the captions of "+speaker, func() bool {
			all = append(all, p.take()...)
			return wordErrors(sentence.text, transcript(all, speaker)) <= 50
		})
		p.seen(func() {
			if p.packets < len(sounds)/2 || !p.InRoom() || p.Err() != nil {
				t.Errorf("%s has heard %d of %d packets: %v", p.name, p.packets, len(sounds), p.Err())
			}
		})
	}
}

// emptyModel returns a Whisper model without weights, which whisper.cpp loads for tests and which recognises nothing.
func emptyModel(t *testing.T) string {
	const magic, multilingualWords, mels, bins = 0x67676d6c, 51865, 80, 201
	var file bytes.Buffer
	check(t, binary.Write(&file, binary.LittleEndian, slices.Concat(
		[]int32{magic, multilingualWords, 1500, 64, 1, 1, 448, 64, 1, 1, mels, 1}, // context, state, heads and layers of encoder and decoder
		[]int32{mels, bins}, make([]int32, mels*bins), []int32{1, 1}))) // the filters, and a vocabulary of one word of one byte
	file.WriteByte(' ')
	path := filepath.Join(t.TempDir(), "empty.bin")
	check(t, os.WriteFile(path, file.Bytes(), 0o600))
	return path
}

// startWhisper has the arguments of the manual's recipe, and returns the server's origin.
func startWhisper(t *testing.T, more ...string) (origin string, stop func()) {
	program := cmp.Or(os.Getenv("ATOLL_WHISPER_SERVER"), "/opt/atoll-lab/whisper/bin/whisper-server")
	if _, err := os.Stat(program); err != nil {
		t.Skipf("make install-long installs it: %v", err)
	}
	_, port, _ := net.SplitHostPort(freeport.Get(t))
	command := exec.CommandContext(t.Context(), program, append([]string{
		"--model", emptyModel(t), "--host", "127.0.0.1", "--port", port, "--inference-path", apiPath, "--suppress-nst", "--no-timestamps",
	}, more...)...)
	command.Dir = t.TempDir()
	check(t, command.Start())
	stop = func() {
		_ = command.Process.Kill()
		_ = command.Wait()
	}
	t.Cleanup(stop)
	eventually(t, "whisper-server", func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+port)
		return err == nil && conn.Close() == nil
	})
	return "http://127.0.0.1:" + port, stop
}

func wantFinding(t *testing.T, n *load.Node, status doctor.Status, text string) {
	t.Helper()
	body, err := n.Get(t.Context(), "/api/v1/doctor")
	check(t, err)
	got := captionFindings(t, body)
	if t.Logf("%+v", got); len(got) != 1 || (got[0].Status == doctor.Fail) != (status == doctor.Fail) || !strings.Contains(got[0].Text+got[0].Remedy, text) {
		t.Errorf("want %s with %q", status, text)
	}
}

func TestWhisperServer(t *testing.T) {
	sounds := corpus(t)[1].sounds(t)
	requests := func(n *load.Node, outcome string) float64 {
		metrics, err := n.Get(t.Context(), "/metrics")
		check(t, err)
		value, err := load.Metric(metrics, `atoll_speech_requests_total{outcome="`+outcome+`"}`)
		check(t, err)
		return value
	}
	speaker := func(n *load.Node) *person {
		ann := joinAt(t, n, "Ann")
		eventually(t, "the offer", func() bool { return ann.told().Available })
		ann.do("start")
		check(t, ann.AwaitMedia(t.Context()))
		return ann
	}
	t.Run("it accepts the requests", func(t *testing.T) {
		origin, stop := startWhisper(t)
		n := startNode(t, current, "--speech-url", origin+apiPath, "--speech-requests", "1", "--speech-interim", "off")
		wantFinding(t, n, doctor.OK, "a sample")
		ann := speaker(n)
		for i, language := range []string{"de-DE", "zz"} {
			ann.announce(`<jitsi_participant_transcription_language>` + language + `</jitsi_participant_transcription_language>`)
			time.Sleep(time.Until(ann.utter(sounds)))
			eventually(t, "an answer", func() bool { return requests(n, "answered") > float64(i) })
		}
		if ann.wantTold(true, ""); requests(n, "failed") > 0 {
			t.Errorf("requests have failed: %s", n.Log())
		}
		stop()
		wantFinding(t, n, doctor.Fail, "cannot be reached")
	})
	t.Run("a wrong path", func(t *testing.T) {
		origin, _ := startWhisper(t)
		wantFinding(t, startNode(t, current, "--speech-url", origin+"/inference"), doctor.Fail, "--inference-path")
	})
	t.Run("an error with 200", func(t *testing.T) {
		origin, _ := startWhisper(t, "--convert", "--tmp-dir", "missing")
		n := startNode(t, current, "--speech-url", origin+apiPath)
		wantFinding(t, n, doctor.Fail, "without a text (status 200)")
		ann := speaker(n)
		ann.utter(sounds)
		eventually(t, "the notice", func() bool { return ann.told().omitted() == "server-failing Ann" })
	})
}
