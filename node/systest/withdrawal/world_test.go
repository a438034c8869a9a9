package withdrawal

import (
	"fmt"
	"net/netip"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/node"
	"github.com/atoll-mesh/atoll/node/login/account"
	"github.com/atoll-mesh/atoll/tools/fake/ldap"
	"github.com/atoll-mesh/atoll/tools/roomtest"
	"github.com/atoll-mesh/atoll/tools/simnet"
	"github.com/atoll-mesh/atoll/tools/siptest"
	"github.com/atoll-mesh/atoll/tools/testcluster"
	"github.com/atoll-mesh/atoll/tools/testfile"
	"github.com/atoll-mesh/atoll/tools/testtoken"
)

// Ann's login methods, as the prefixes of her key.
const (
	byAccount    = "account:"
	byDirectory  = "directory:"
	byToken      = "token:app:"
	byBriefToken = "token:brief:"
)

const (
	password      = "correct horse"
	apiKey        = "the-key-of-the-operator-0123456789"
	tokenSecret   = "the-secret-of-the-application-0123"
	briefLifetime = 20 * time.Second
	recheck       = 10 * time.Second

	rules     = "rooms: [{name: free, enter: users}, {%s}]"
	usualRule = "enter: everybody, moderate: [teachers, staff]"
)

const settings = `
domain: localhost
recordings: %s
api-keys-file: %s
telephone: {numbers: {DE: "+49 30 1234567"}, trunks: {name: pbx, networks: 127.0.4.1}}
login:
  accounts: %s
  tokens: {issuer: [app, brief, other], secret-file: %s}
  ` + rules + "\n"

var annsEntry = ldap.Entry{DN: "uid=ann," + ldap.Base, Attributes: map[string][]string{
	"uid": {"ann"}, "userPassword": {password}, "entryUUID": {"1"}, "memberOf": {"cn=teachers," + ldap.Base},
}}

// world has Ann of the group teachers, and Bob and Cy of the group staff.
type world struct {
	*testcluster.Cluster[*node.Node]

	here, admin roomtest.Node // where rights are given and lost
	there       roomtest.Node // where they are tried
	trunk       *siptest.Peer
	directory   *ldap.Server
	accounts    string // the file

	method, password string        // Ann's
	ann, bob, cy     string        // tokens
	annAgain         func() string // a token of this try

	running, later *room // Ann's, with Bob as co-host
	bobs           *room // with Ann as co-host

	seat                  *roomtest.Connection   // Ann's in the running meeting
	idle                  []*roomtest.Connection // Ann's in no meeting, one for each try
	recording, link, pass string
	// captioner makes the key after Cy has tried the host link, or it would also end with that.
	captioner func() string
}

// room is a stored room with its first keys.
type room struct {
	*world
	roomtest.Room

	guestLink string               // its first name
	host      *roomtest.Connection // Bob's
}

func inWorld(t *testing.T, method string, test func(*world)) {
	w := &world{method: method, password: password}
	if method == byDirectory { // nodes reach it by real sockets, so it runs outside the bubble
		w.directory = ldap.Start(t, ldap.Entry{DN: ldap.Base}, annsEntry)
		w.directory.Anonymous.Store(true)
	}
	testcluster.Run(t, time.Millisecond, node.StartOn, func(_ *testing.T, c *testcluster.Cluster[*node.Node]) {
		w.Cluster = c
		w.start()
		w.grant()
		test(w)
	})
}

func (w *world) start() {
	t := w.T
	w.accounts = testfile.Temp(t, "accounts", "")
	w.putAccount("bob", password, "staff")
	text := fmt.Sprintf(settings, filepath.Join(t.TempDir(), "store"), testfile.Temp(t, "keys", apiKey),
		w.accounts, testfile.Temp(t, "secret", tokenSecret), usualRule)
	switch w.method {
	case byAccount:
		w.putAccount("ann", password, "teachers")
	case byDirectory:
		const directory = "  directory: {servers: %q, base: %q, start-tls: false, recheck: %s}\n"
		text += fmt.Sprintf(directory, w.directory.URL, ldap.Base, recheck)
	}
	a := w.Add("--config", testfile.Temp(t, "atoll.yaml", text), "--sip", "off").Start()
	b := w.Add("--join", a.Addr())
	sip := netip.AddrPortFrom(b.Host.Addr(), 5060)
	b.Start("--sip", sip.String())
	time.Sleep(3 * time.Second)

	w.here = roomtest.Node{T: t, Address: a.Addr() + ":8080", Dial: w.Outside.DialContext}
	w.admin = roomtest.Node{T: t, Address: a.Addr() + ":9090", Dial: w.Outside.DialContext}
	w.there = roomtest.Node{T: t, Address: b.Addr() + ":8080", Dial: w.Outside.DialContext}
	w.trunk = siptest.NewPeer(t, simnet.Sockets{Host: w.Network.Host("127.0.4.1")}, "127.0.4.1:5060", sip)
}

// grant gives Ann every right of the table.
func (w *world) grant() {
	w.ann = w.logInAnn()
	w.bob = w.here.LogIn("bob", password)
	w.cy = w.sign("other", "cy", "staff", time.Hour)
	w.running = w.store(w.ann, "account:bob")
	w.later = w.store(w.ann, "account:bob")
	w.bobs = w.store(w.bob, w.method+"ann")
	time.Sleep(time.Second)

	w.seat = w.there.Connect(w.ann).Join(w.running.Name, "")
	w.recording = w.seat.Record()
	w.captioner = sync.OnceValue(w.seat.CaptionerKey)
	w.link = w.here.Share(w.ann, w.recording)
	w.pass = w.here.Recording(w.ann, w.recording).Token
	for range 3 {
		w.idle = append(w.idle, w.there.Connect(w.ann))
	}
	w.running.open()
	w.bobs.open()
}

// logInAnn returns a new token of whoever has her name, or "".
func (w *world) logInAnn() string {
	switch w.method {
	case byToken:
		return w.sign("app", "ann", "teachers", time.Hour)
	case byBriefToken:
		return w.sign("brief", "ann", "teachers", briefLifetime)
	}
	return w.there.LogIn("ann", w.password)
}

func (w *world) sign(issuer, user, group string, lifetime time.Duration) string {
	return testtoken.Sign(w.T, testtoken.HS256(tokenSecret), map[string]any{
		"iss": issuer, "room": "*", "user_id": user, "groups": group,
		"iat": time.Now().Unix(), "exp": time.Now().Add(lifetime).Unix(),
	})
}

func (w *world) store(owner, coHost string) *room {
	r := w.here.Store(owner, "", coHost)
	return &room{world: w, Room: r, guestLink: r.Name}
}

// open has Bob broadcast and watch the lobby, if the room still lets him in.
func (r *room) open() {
	r.host = r.there.Connect(r.bob).Join(r.Name, "")
	if r.host.Moderates() {
		r.host.Broadcast()
		r.host.WatchLobby()
	}
	time.Sleep(time.Second)
}

func (r *room) close() {
	r.host.EndMeeting()
	time.Sleep(time.Second)
}

func (w *world) must(err error) {
	w.T.Helper()
	if err != nil {
		w.T.Fatal(err)
	}
}

// putAccount does what atoll user add does.
func (w *world) putAccount(name, password, group string) {
	a, err := account.New(name, password, []string{group}, "")
	w.must(err)
	text, _, err := account.Edit(testfile.Text(w.T, w.accounts), name, &a)
	w.must(err)
	w.writeAccounts(text)
}

// writeAccounts also does what SIGHUP does, because a node otherwise waits until the file has settled.
func (w *world) writeAccounts(text string) {
	testfile.Write(w.T, w.accounts, text)
	for _, m := range w.Machines {
		m.Node.Reload()
	}
}
