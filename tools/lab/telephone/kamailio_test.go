//go:build lab && long && linux

package telephone_test

import (
	"context"
	"crypto/x509"
	"fmt"
	"math/big"
	"net"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/testcert"
)

const (
	user       = "4930123"
	registered = `atoll_sip_registered{trunk="provider"}`
)

// provider is Kamailio.
type provider struct {
	host       *lab.Namespace
	folder, ca string
}

func (r rig) startProvider() provider {
	r.Helper()
	p := provider{host: r.lab.Node(carrier), folder: r.lab.Folder("kamailio")}
	address := p.host.Addr().String()
	certificate, key := testcert.Issue(&x509.Certificate{
		SerialNumber: big.NewInt(1), IPAddresses: []net.IP{p.host.Addr().AsSlice()}, NotAfter: time.Now().Add(time.Hour),
	}, nil).PEM()
	p.ca = r.write(p.folder, "certificate", certificate)
	const root = "/opt/atoll-lab/kamailio"
	libraries, _ := filepath.Glob(root + "/usr/lib/*/kamailio")
	if len(libraries) == 0 {
		r.Fatal("Kamailio is missing: tools/lab/install.sh long installs it")
	}
	process, err := p.host.Start("kamailio", "env", "LD_LIBRARY_PATH="+libraries[0], root+"/usr/sbin/kamailio", "-DD", "-E", "-f", "testdata/kamailio.cfg",
		"-L", libraries[0]+"/modules", "-Y", p.folder, "-A", fmt.Sprintf("CERTIFICATE=%q", p.ca), "-A", fmt.Sprintf("KEY=%q", r.write(p.folder, "key", key)),
		"-l", "udp:"+address+":5060", "-l", "tcp:"+address+":5060", "-l", "tls:"+address+":5061")
	r.must(err)
	r.must(process.Ready(20*time.Second, func(ctx context.Context) error {
		conn, err := p.host.Dial(ctx, "tcp", address+":5060")
		if err == nil {
			_ = conn.Close()
		}
		return err
	}))
	return p
}

func (r rig) account(p provider, transport, password string) trunk {
	t := trunk{
		"name": "provider", "account": user + "@" + p.host.Addr().String(), "transport": transport,
		"password-file": r.write(p.folder, "password", []byte(password+"\n")),
	}
	if transport == "tls" {
		t["ca-file"], t["require-srtp"] = p.ca, true
	}
	return t
}

// throughProxy makes the requests of a scenario follow the route that the proxy has recorded.
func throughProxy(scenario string) string {
	return strings.ReplaceAll(scenario, "[next_url] SIP/2.0\n", "[next_url] SIP/2.0\n[routes]\n")
}

func TestTelephoneRegistrationMoves(t *testing.T) {
	r := newRig(t)
	p := r.startProvider()
	hosts := r.lab.Nodes(hub)
	nodes := []node{r.start(hosts[0], r.account(p, "udp", "secret")), r.start(hosts[1]), r.start(hosts[2])} // the trunk is inherited
	// takeRegistered removes the one node that is registered from those that remain.
	takeRegistered := func() (n node) {
		r.Helper()
		r.eventually(30*time.Second, func() error {
			found := slices.DeleteFunc(slices.Clone(nodes), func(n node) bool { return n.metric(registered) != 1 })
			if len(found) != 1 {
				return fmt.Errorf("%d nodes are registered", len(found))
			}
			n = found[0]
			return nil
		})
		nodes = slices.DeleteFunc(nodes, func(other node) bool { return other == n })
		return n
	}
	// call redials until a call has audio, and returns how long that took.
	call := func(room string, since time.Time) time.Duration {
		r.Helper()
		probe := invite(sdp(pcma)) + strings.Replace(expect(200), `rrs="true"`, `rrs="true" timeout="1500"`, 1) + ack + hangUp
		r.eventually(30*time.Second, func() error {
			s := r.sipp(r.lab.Client(carrier), p.host.Addr(), throughProxy(probe))
			<-s.Exited()
			return s.Err()
		})
		h := r.open(nodes[0], room)
		s := r.sipp(r.lab.Client(carrier), p.host.Addr(), throughProxy(dial(room, sdp(pcma))+expect(200)+ack+listen+hangUp), "-rtp_echo")
		s.awaitListening(h, 10*time.Second)
		took := time.Since(since).Round(100 * time.Millisecond)
		if s.succeed(20 * time.Second); took > 30*time.Second {
			r.Errorf("the first call with audio took %v", took)
		}
		return took
	}
	first := takeRegistered()
	call("before", time.Now())
	for _, n := range nodes {
		r.must(n.has(registered, 0)())
	}

	r.must(first.Process.Signal(syscall.SIGTERM))
	r.Logf("RESULT audio %v after the registered node was stopped", call("stopped", time.Now()))
	second := takeRegistered()
	second.Kill()
	r.Logf("RESULT audio %v after the registered node was killed", call("killed", time.Now()))
}

func TestTelephoneWrongPassword(t *testing.T) {
	r := newRig(t)
	p := r.startProvider()
	n := r.start(r.lab.Node(hub), r.account(p, "tcp", "wrong"))
	r.eventually(20*time.Second, n.reports("the server refuses the account or its password: 401"))
	r.account(p, "tcp", "secret") // rewrites the file
	r.Logf("RESULT registered %v after the password was corrected", r.eventually(30*time.Second, n.has(registered, 1)))
}
