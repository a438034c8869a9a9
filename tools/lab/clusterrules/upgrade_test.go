//go:build lab && long && linux

package clusterrules_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/atoll-mesh/atoll/tools/release"
)

const released = "../../../" + release.Program

// replace drains a node, and starts another program on its files.
func (n *node) replace(program string) {
	n.t.Helper()
	n.signal(syscall.SIGTERM)
	n.program = program
	n.start()
}

// matrix returns the rights of every person in every room at every node, with the host at every node.
func matrix(nodes []*node) rights {
	all := rights{}
	for _, n := range nodes {
		for _, host := range nodes {
			for attempt, got := range n.rights(host, "staff", "clinic", "team", "board", "ward") {
				all[attempt+" at "+n.region+", host at "+host.region] = got
			}
		}
	}
	return all
}

func TestUpgradeKeepsEveryRight(t *testing.T) {
	for name, differ := range map[string]func(*node){
		"equal files": nil,
		"other rules": func(n *node) {
			n.edit("{name: staff-*, enter: staff, moderate: staff}", "{name: board-*, enter: board}\n    - {name: ward-*, moderate: staff}")
			n.edit("lobby: clinic-*", "lobby: ward-*")
		},
		"only accounts": func(n *node) {
			n.write("atoll.yaml", "domain: "+domain+"\nlogin:\n  accounts: "+n.path("etc/accounts")+"\n")
		},
	} {
		for _, order := range [][]int{{0, 1}, {1, 0}} {
			t.Run(fmt.Sprintf("%s node %d first", name, order[0]), func(t *testing.T) {
				o, nodes := newOrganisation(t), newNodes(t, "eu", "us")
				for i, n := range nodes {
					n.program = released
					if o.configure(n); i == 1 && differ != nil {
						differ(n)
					}
					n.start()
				}
				awaitCluster(nodes...)
				before := matrix(nodes)
				for round, program := range []string{current, released, current} {
					for _, i := range order {
						nodes[i].replace(program)
						awaitCluster(nodes...)
						must(t, nodes[0].checkOpening(ann, "europe", moderates))
						must(t, nodes[1].checkOpening(ann, "europe", elsewhere))
						compare(t, fmt.Sprintf("round %d, %s runs %s", round, nodes[i].region, filepath.Base(program)), before, matrix(nodes))
					}
				}
				o.requireServices(nodes[0])
			})
		}
	}
}

// compare ends the test if a right was gained or lost.
func compare(t *testing.T, when string, before, after rights) {
	t.Helper()
	for _, attempt := range slices.Sorted(maps.Keys(before)) {
		if was, is := before[attempt], after[attempt]; is != was {
			t.Errorf("%s: %s: %s, was %s", when, attempt, is, was)
		}
	}
	if t.Failed() {
		t.FailNow()
	}
}

func TestReleasedFolderOpensWhole(t *testing.T) {
	o, n := newOrganisation(t), newNode(t, "eu")
	n.program, n.flags = released, []string{"--records", n.write("zone", `@ TXT "proof"`+"\n")}
	o.configure(n)
	n.start()
	o.requireAll(n)
	identity := func() string { return n.read("data/node.key") + n.read("data/secret") + n.read("data/selfsigned.pem") }
	before := identity()
	n.signal(syscall.SIGTERM)
	n.flags = nil // records and accounts must come from the data folder
	must(t, os.Remove(n.path("etc/accounts")))
	for _, program := range []string{current, released, current} {
		n.replace(program)
		o.requireAll(n)
		must(t, n.checkAnswer(dns.TypeTXT, `"proof"`))
		if identity() != before {
			t.Errorf("%s has replaced the key, the secret or the certificate", program)
		}
	}
}

// The steps are those of deploy/docs/operate/upgrade.md.
func TestRollbackKeepsInheritedAndChangedRules(t *testing.T) {
	o, first, second := newPair(t)
	first.program = released
	first.edit("enter: staff, moderate: staff", "enter: users")
	first.atoll("user", "add", "eve", "--file", first.path("etc/accounts"))
	first.start()
	first.replace(current)
	second.start()
	second.atoll("user", "remove", "eve", "--file", second.path("data/accounts"))
	eventually(t, func() error { return first.checkOpening("eve", "team", unknown) })
	rules := settingsFile[strings.Index(settingsFile, "  rooms:"):strings.Index(settingsFile, "lobby:")]
	second.atoll("settings", "apply", second.write("change.yaml", "login:\n"+rules))
	eventually(t, func() error { return first.checkOpening(bob, "staff", refused) })

	for _, program := range []string{released, current} {
		for _, n := range []*node{second, first} {
			if program == current && n == first {
				n.write("atoll.yaml", n.read("atoll.yaml")+"max-room-size: 17\n")
			}
			n.replace(program)
			awaitCluster(first, second)
			o.requireAll(n)
			must(t, n.checkOpening("eve", "team", unknown))
		}
	}
	eventually(t, func() error {
		if shown := second.atoll("settings", "show"); !regexp.MustCompile(`(?m)^max-room-size: "?17`).MatchString(shown) || strings.Contains(shown, "has its own") {
			return fmt.Errorf("want the edit that was made under the old release, and no overrides:\n%s", shown)
		}
		return nil
	})
}

func TestReleasesAnswerEachOther(t *testing.T) {
	o, nodes := newOrganisation(t), newNodes(t, "eu", "us")
	for _, n := range nodes {
		o.configure(n)
		n.edit(o.store, n.path("recordings"))
		n.replace(released)
	}
	nodes[0].replace(current)
	awaitCluster(nodes...)
	for i, host := range nodes {
		other, room := nodes[1-i], newRoom("minutes")
		other.signal(syscall.SIGTERM) // so that only the host can have the file
		p := host.open(room)
		time.Sleep(4 * time.Second) // the length of the meeting
		p.Leave()
		eventually(t, func() error {
			if _, ok := o.events.Load("recording.stored " + p.RoomJID()); !ok {
				return fmt.Errorf("%s is not stored", room)
			}
			return nil
		})
		other.start()
		awaitCluster(nodes...)

		p = host.open(newRoom("team"))
		if r, err := other.get(other.admin + "/api/v1/cluster/rooms"); !strings.Contains(r.body, p.RoomJID()) {
			t.Errorf("%s does not list %s: %s, %v", other.region, p.RoomJID(), r.body, err)
		}
		p.Leave()
		var list struct{ Recordings []struct{ ID string } }
		r, err := other.get(other.admin + "/api/v1/recordings?room=" + room)
		if err = errors.Join(err, json.Unmarshal([]byte(r.body), &list)); len(list.Recordings) != 1 {
			t.Fatalf("%s lists %s, %v", other.region, r.body, err)
		}
		get := []string{"recordings", "get", list.Recordings[0].ID, "-o", "-"}
		if here, there := host.atoll(get...), other.atoll(get...); here != there || !strings.Contains(here, "webm") {
			t.Errorf("the recording has %d bytes at %s and %d at %s", len(here), host.region, len(there), other.region)
		}
		if stored, err := os.ReadDir(host.path("recordings")); len(stored) == 0 {
			t.Errorf("%s has not stored its meeting itself: %v", host.region, err)
		}
	}
}
