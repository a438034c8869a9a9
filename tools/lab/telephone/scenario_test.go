//go:build lab && long && linux

package telephone_test

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
)

// The following functions return steps of a SIPp scenario.

func sdp(lines ...string) string {
	return "v=0\no=- 1 [cseq] IN IP4 [local_ip]\ns=-\nc=IN IP4 [media_ip]\nt=0 0\n" + strings.Join(lines, "\n")
}

const pcma = "m=audio [media_port] RTP/AVP 8 101\na=rtpmap:8 PCMA/8000\na=rtpmap:101 telephone-event/8000"

func send(attributes, body string, lines ...string) string {
	if body != "" {
		lines = append(lines, "Content-Type: application/sdp")
	}
	return fmt.Sprintf("<send%s><![CDATA[\n%s\nContent-Length: [len]\n\n%s\n]]></send>\n", attributes, strings.Join(lines, "\n"), body)
}

func request(method, target, to, body string, headers ...string) string {
	attributes := ` retrans="500"`
	if method == "ACK" {
		attributes = ""
	}
	return send(attributes, body, append([]string{
		method + " " + target + " SIP/2.0", "Via: SIP/2.0/[transport] [local_ip]:[local_port];branch=[branch]",
		"From: <sip:+4930[pid][call_number]@[local_ip]>;tag=[pid]-[call_number]", "To: <sip:[service]@[remote_ip]>" + to, "Call-ID: [call_id]",
		"CSeq: [cseq] " + method, "Contact: <sip:sipp@[local_ip]:[local_port];transport=[transport]>", "Max-Forwards: 70",
	}, headers...)...)
}

func invite(body string, headers ...string) string {
	return request("INVITE", "sip:[service]@[remote_ip]:[remote_port]", "", body, headers...)
}

func within(method, body string, headers ...string) string {
	return request(method, "[next_url]", "[peer_tag_param]", body, headers...)
}

// expect fails the call unless the response matches all patterns.
func expect(status int, patterns ...string) string {
	checks := ""
	for _, pattern := range patterns {
		checks += fmt.Sprintf(`<ereg regexp=%q search_in="msg" check_it="true" assign_to="match"/>`, pattern)
	}
	if checks != "" {
		checks = "<action>" + checks + `<log message="[$match]"/></action>`
	}
	return fmt.Sprintf(`<recv response="100" optional="true"/><recv response="%d" rrs="true">%s</recv>`+"\n", status, checks)
}

var ack = within("ACK", "")

// dial calls a room by its name.
func dial(room, body string, headers ...string) string {
	return invite(body, append(headers, "Jitsi-Conference-Room: "+room)...)
}

func await(method string, limit time.Duration, body string) string {
	return fmt.Sprintf(`<recv request="%s" timeout="%d"/>`+"\n", method, limit.Milliseconds()) +
		send("", body, "SIP/2.0 200 OK", "[last_Via:]", "[last_From:]", "[last_To:]", "[last_Call-ID:]", "[last_CSeq:]", "Contact: <sip:sipp@[local_ip]:[local_port]>")
}

func pause(d time.Duration) string {
	return fmt.Sprintf(`<pause milliseconds="%d"/>`+"\n", d.Milliseconds())
}

var hangUp = within("BYE", "") + expect(200)

// listen gives the test ten seconds to check the audio; see [sipp.awaitListening].
var listen = `<nop><action><exec command="touch FOLDER/listening"/></action></nop>` + "\n" + pause(10*time.Second)

type sipp struct {
	*lab.Process
	rig    rig
	folder string
}

var sippRuns atomic.Int32

// sipp runs a scenario, once unless the flags say otherwise.
func (r rig) sipp(from *lab.Namespace, to netip.Addr, scenario string, flags ...string) sipp {
	r.Helper()
	n := sippRuns.Add(1)
	s := sipp{rig: r, folder: r.lab.Folder(fmt.Sprint("sipp", n))}
	scenario = `<?xml version="1.0"?>` + "\n<scenario>\n" + strings.ReplaceAll(scenario, "FOLDER", s.folder) + "</scenario>\n"
	var err error
	s.Process, err = from.Start("sipp", append([]string{
		"sipp", to.String(), "-sf", r.write(s.folder, "scenario.xml", []byte(scenario)), "-s", user, "-m", "1", "-nostdin",
		"-i", from.Addr().String(), "-p", fmt.Sprint(5100 + n), "-mp", fmt.Sprint(6000 + 10*n), "-trace_err", "-error_file", filepath.Join(s.folder, "errors"),
	}, flags...)...)
	r.must(err)
	return s
}

func (s sipp) errors() string {
	text, _ := os.ReadFile(filepath.Join(s.folder, "errors"))
	return cmp.Or(string(text[:min(len(text), 3000)]), s.Log())
}

// succeed waits until all calls have ended as their scenario says.
func (s sipp) succeed(limit time.Duration) {
	s.rig.Helper()
	select {
	case <-s.Exited():
		if s.Err() != nil {
			s.rig.Fatalf("SIPp: %v\n%s", s.Err(), s.errors())
		}
	case <-time.After(limit):
		s.rig.Fatalf("SIPp has not finished after %v\n%s", limit, s.errors())
	}
}

// awaitListening waits for the step listen, and then for a fresh second of the host's own tone.
func (s sipp) awaitListening(h *host, limit time.Duration) {
	s.rig.Helper()
	marker := filepath.Join(s.folder, "listening")
	for start := time.Now(); os.Remove(marker) != nil; time.Sleep(100 * time.Millisecond) {
		select {
		case <-s.Exited():
		default:
			if time.Since(start) < limit {
				continue
			}
		}
		s.rig.Fatalf("SIPp has not got as far as listening\n%s", s.errors())
	}
	h.forget()
	s.rig.eventually(9*time.Second, h.hears(hostHz))
}
