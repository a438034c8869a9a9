//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"math"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
	"github.com/atoll-mesh/atoll/tools/lab/wan"
)

const (
	// One-way delays: between the clients and a node of their region, between such nodes, and to another region.
	clientDelay, siblingDelay, farDelay = 15 * ms, ms, 50 * ms

	stockBar    = time.Second
	maxVideoLag = 500 * ms
	// maxCalmGap bounds the gaps while no node fails, which are the browsers' own.
	maxCalmGap = 200 * ms
)

var (
	failureModes = []failureMode{processKilled, machineVanished}
	// The bars for the web client's p95.
	nearBars = map[failureMode]time.Duration{processKilled: 400 * ms, machineVanished: 600 * ms}
	farBars  = map[failureMode]time.Duration{processKilled: time.Second, machineVanished: 1200 * ms}
	// tinyCamera leaves two cores idle enough for the browsers to keep time. lib-jitsi-meet refuses a slower one.
	tinyCamera = picture.Format{Width: 320, Height: 180, FPS: 15}
)

// TestFailover lets the node of the web client in Chromium and in Firefox fail, -lab.kills times in each way. The region has a second node,
// at which a witness listens.
func TestFailover(t *testing.T) {
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := newRegion(t, twoSites)
		r.meet(r.lab.Client(lab.Home("a")))
		r.hidePages()
		r.trials(mode, nearBars, func() { r.placeWitness("localhost") })
	})
}

// TestFailoverOfStockClient is TestFailover for lib-jitsi-meet, which meets the web client. A third browser would saturate two cores.
func TestFailoverOfStockClient(t *testing.T) {
	library := stock(t)
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := meetStockClient(t, library, twoSites)
		r.trials(mode, nil, func() { r.placeWitness(zoneName) })
	})
}

// meetStockClient starts a region with a DNS name, in which the web client meets lib-jitsi-meet.
func meetStockClient(t *testing.T, library string, sites []string) *failoverRig {
	t.Helper()
	r := newFailoverRig(t, siblingDelay, sites...)
	addresses := r.startWithZone("--gather", "off")
	// The nodes' DNS leaves a dead node out. A browser caches that answer for longer than a trial, in which the other node dies.
	pages, other := r.lab.Client(lab.Home("a")), r.lab.Client(lab.Home("b"))
	r.useRacingResolver(pages)
	r.useRacingResolver(other, addresses...)
	r.launch(pages, "chromium")
	r.launch(other, "chromium")
	r.stock = r.people[1]
	r.stock.home = "b"
	r.join(r.people[0], "https://"+zoneName)
	r.openStockWith(r.stock, library, url.Values{"node": {"https://" + zoneName}, "room": {failoverRoom}, "codec": {"VP8"}, "camera": {"180"}})
	r.must(r.stock.page.Eval(gapsScript, nil))
	r.awaitStock(r.stock)
	r.awaitVideo(r.people...)
	r.hidePages()
	return r
}

// startWithZone starts the nodes of a region with a DNS name, and returns their addresses.
func (r *failoverRig) startWithZone(flags ...string) (addresses []netip.Addr) {
	r.Helper()
	origins := strings.Join([]string{"https://" + zoneName, stockOrigin}, ",")
	flags = append(flags, "--region", "eu", "--domain", zoneName, "--https", ":443", "--dns", ":53", "--origins", origins)
	for _, site := range r.sites {
		r.start(site, flags...)
		addresses = append(addresses, r.lab.Node(site).Addr())
	}
	r.must(r.cluster.Await(r.Context(), 10*time.Second))
	return addresses
}

// hidePages spares the painting, which costs more than the call without a GPU.
func (r *failoverRig) hidePages() {
	r.Helper()
	for _, v := range r.people {
		r.must(v.page.Eval("void (document.body.style.visibility = 'hidden')", nil))
	}
}

// replaceHangingChannel lets a newcomer speak once lib-jitsi-meet has resumed. The node then reinvites it without waiting for a pause in
// speech, which the lab's tones never make.
func (r *failoverRig) replaceHangingChannel(d death) {
	r.Helper()
	if d.mode != machineVanished || !slices.Contains(d.victims, r.stock) {
		return
	}
	r.must(r.stock.page.Wait(fmt.Sprintf("atollLab.last.resumed > %d", d.at.UnixMilli()), 40*time.Second))
	newcomer := r.witness(r.survivors(d)[0], zoneName, failoverRoom)
	defer newcomer.leave()
	r.must(r.stock.page.Wait(fmt.Sprintf("atollLab.hears(%q)", newcomer.Endpoint()), stepTimeout))
}

// placeWitness has a witness join at the node that will survive.
func (r *failoverRig) placeWitness(domain string) {
	r.Helper()
	if r.bystander != nil {
		r.bystander.leave()
	}
	survivor := r.cluster.Members[1-slices.Index(r.cluster.Members, r.holder())]
	r.bystander = r.witness(survivor, domain, failoverRoom)
	for _, v := range r.people {
		r.must(v.page.Wait(fmt.Sprintf("atollLab.hears(%q)", r.bystander.Endpoint()), stepTimeout))
	}
}

// TestFailoverToAnotherRegion is TestFailover for the web client if the only other node is 100 ms away, and does not carry the room.
func TestFailoverToAnotherRegion(t *testing.T) {
	eachMode(t, func(t *testing.T, mode failureMode) {
		r := newFailoverRig(t, farDelay, "a", "b")
		r.startWithURLs()
		r.meet(r.lab.Client(lab.Home("a")))
		r.trials(mode, farBars, func() { r.keepNear(r.holder()) }) // the nodes swap places
	})
}

func eachMode(t *testing.T, run func(*testing.T, failureMode)) {
	for _, mode := range failureModes {
		t.Run(string(mode), func(t *testing.T) { run(t, mode) })
	}
}

func delayOf(d time.Duration) func(*wan.Impairment) { return func(i *wan.Impairment) { i.Delay = d } }

// newFailoverRig opens a lab with sites that are apart by a delay. Every home is near every site.
func newFailoverRig(t *testing.T, apart time.Duration, sites ...string) *failoverRig {
	t.Helper()
	var topology lab.Topology
	for k, site := range sites {
		topology.Regions = append(topology.Regions, lab.Region{Name: site, NAT: k == 0})
		for _, other := range sites[:k] {
			topology.Links = append(topology.Links, lab.Link{A: other, B: site, Impairment: wan.Impairment{Delay: apart}})
		}
	}
	r := &failoverRig{mesh: newMesh(t, topology), sites: sites}
	for _, site := range sites {
		for _, home := range sites {
			r.must(r.lab.ChangeBoth(lab.Home(home), site, delayOf(clientDelay)))
		}
	}
	return r
}

func (r *failoverRig) start(site string, flags ...string) {
	r.Helper()
	_, err := r.cluster.Start(site, append(flags, "--log", "debug")...)
	r.must(err)
}

// startWithURLs starts a node at every site. Each site is a region unless the flags name one.
func (r *failoverRig) startWithURLs(flags ...string) {
	r.Helper()
	for _, site := range r.sites {
		r.start(site, append([]string{"--node-url", lab.Origin(r.lab.Node(site)), "--origins", strings.Join(r.origins, ",")}, flags...)...)
	}
	r.must(r.cluster.Await(r.Context(), 10*time.Second))
}

func (r *failoverRig) launch(machine *lab.Namespace, engines ...string) {
	r.Helper()
	for _, engine := range engines {
		v := &visitor{number: uint8(len(r.people) + 1), home: r.sites[0]}
		var err error
		v.browser, err = r.lab.Browser(machine, lab.BrowserOptions{
			Engine: engine, Media: lab.Media{Participant: v.number, Format: tinyCamera}, Secure: r.origins, Window: lab.Window{Width: 640, Height: 400},
		})
		r.must(err)
		r.people = append(r.people, v)
	}
}

// meet joins the web client in Chromium and in Firefox at the first node.
func (r *failoverRig) meet(machine *lab.Namespace, parameters ...string) {
	r.Helper()
	r.launch(machine, "chromium", "firefox")
	r.joinAtFirst(func(v *visitor, origin string) { r.join(v, origin, parameters...) })
	r.awaitVideo(r.people...)
}

// joinAtFirst makes the first node the nearest while everybody joins.
func (r *failoverRig) joinAtFirst(join func(v *visitor, origin string)) {
	r.Helper()
	first := r.cluster.Members[0]
	r.keepNear(first)
	for _, v := range r.people {
		join(v, first.Origin())
	}
	r.keepNear(r.cluster.Members...)
}

// keepNear puts some nodes near the web clients, and the others far.
func (r *failoverRig) keepNear(near ...*lab.Member) {
	r.Helper()
	for _, node := range r.cluster.Members {
		delay := farDelay
		if slices.Contains(near, node) {
			delay = clientDelay
		}
		r.must(r.lab.ChangeBoth(lab.Home(r.sites[0]), node.Region, delayOf(delay)))
	}
}

func (r *failoverRig) holder() *lab.Member {
	r.Helper()
	return r.homeOf(r.people[0], failoverRoom)
}

func (r *failoverRig) survivors(d death) []*lab.Member {
	return slices.DeleteFunc(slices.Clone(r.cluster.Members), func(node *lab.Member) bool { return node == d.node })
}

// successor returns the node that serves a visitor after a death. It does not ask the dead one, whose silence takes 10 s.
func (r *failoverRig) successor(v *visitor, d death) *lab.Member {
	r.Helper()
	for _, node := range r.survivors(d) {
		if slices.Contains(r.servedBy(node), v) {
			return node
		}
	}
	r.Fatalf("%v is at no node", v)
	return nil
}

// trials lets the first visitor's node fail until everybody has lost theirs -lab.kills times. prepare runs before each trial.
func (r *failoverRig) trials(mode failureMode, bars map[failureMode]time.Duration, prepare func()) {
	r.Helper()
	started := time.Now()
	r.judgeCells(bars[mode], func(cells cells) {
		for round := 0; slices.ContainsFunc(r.people, func(v *visitor) bool { return len(cells[v]) < *killsFlag }); round++ {
			if round > 2**killsFlag {
				r.Fatal("the visitors do not gather at one node")
			}
			prepare()
			r.awaitArmed()
			d := r.fail(r.holder(), mode)
			r.replaceHangingChannel(d)
			r.awaitResumed(d)
			cells.add(d.victims, r.missed(d.at))
			r.repair(d)
		}
	})
	r.checkNobodyLeft(started)
}

func (r *failoverRig) checkNobodyLeft(since time.Time) {
	r.Helper()
	isVisitor := func(endpoint string) bool { // witnesses come and go
		return slices.ContainsFunc(r.people, func(v *visitor) bool { return v.endpoint == endpoint })
	}
	for _, v := range r.people {
		if v != r.stock {
			for _, e := range r.rosterEvents(v, since) {
				if isVisitor(e.Of) {
					r.Errorf("%v saw %+v, want no join or leave", v, e)
				}
			}
			continue
		}
		var events []string
		r.must(v.page.Eval(fmt.Sprintf("stock.events.filter(({ at }) => at > %d).map(({ what }) => what)", since.UnixMilli()), &events))
		for _, e := range events {
			if what, of, _ := strings.Cut(e, " "); strings.HasPrefix(what, "CONFERENCE_") || strings.HasPrefix(what, "USER_") && isVisitor(of) {
				r.Errorf("%v saw %s, want no join or leave", v, e)
			}
		}
	}
}

// cells holds each visitor's trials.
type cells map[*visitor][]interruption

func (c cells) add(victims []*visitor, missed map[*visitor]interruption) {
	for _, v := range victims {
		if i, measured := missed[v]; measured {
			c[v] = append(c[v], i)
		}
	}
}

// judgeCells runs trials, prints each visitor's figures, and compares their p95 with the bars.
func (r *failoverRig) judgeCells(pageBar time.Duration, run func(cells)) {
	r.Helper()
	measure(r.T, r.lab, func() (problems problemList) {
		all := cells{}
		run(all)
		for _, v := range r.people {
			var audio, video []time.Duration
			for _, i := range all[v] {
				audio, video = append(audio, i.audio), append(video, i.videoLag)
			}
			if len(audio) == 0 {
				if r.stock == nil || v == r.stock {
					problems.must("%s was in no trial", r.client(v))
				}
				continue
			}
			bar := pageBar
			if r.stock != nil { // TestFailover judges the web client
				bar = stockBar
			}
			r.Logf("RESULT %s, %s: audio %s; video later by %s", r.Name(), r.client(v), describeTimes(audio), describeTimes(video))
			if p95 := percentile(audio, 0.95); p95 > bar {
				problems.add("%s: the p95 of the gap in audio is %v, want %v at most", r.client(v), p95, bar)
			}
			if p95 := percentile(video, 0.95); p95 > maxVideoLag {
				problems.add("%s: the p95 of video's return is %v after audio's, want %v at most", r.client(v), p95, maxVideoLag)
			}
		}
		return problems
	})
}

func (r *failoverRig) client(v *visitor) string {
	if v == r.stock {
		return "lib-jitsi-meet"
	}
	return "web client in " + v.browser.Version
}

// percentile uses the nearest rank.
func percentile(times []time.Duration, share float64) time.Duration {
	return slices.Sorted(slices.Values(times))[int(math.Ceil(share*float64(len(times))))-1]
}

func describeTimes(times []time.Duration) string {
	var all []int64
	for _, t := range times {
		all = append(all, t.Milliseconds())
	}
	return fmt.Sprintf("%d ms, median %d, p95 %d, max %d", all, percentile(times, 0.5).Milliseconds(), percentile(times, 0.95).Milliseconds(), slices.Max(all))
}
