// Package lab runs real nodes and real browsers on an emulated network within one machine.
//
// A [Topology] lists regions and the links between them. Each region R (1, 2, ... in the order given) has a router,
// node hosts and client hosts, each a network namespace:
//
//	10.R.1.10    fd00:R:1::10    node        10.R.2.10    fd00:R:2::10    client
//	10.R.11.10   fd00:R:11::10   node 2 ...  10.R.21.10   fd00:R:21::10   client 2 ...
//	10.R.3.10    fd00:R:3::10    the outside of a NAT, 192.168.77.10 and fd77::10 the client behind it
//
// Between regions, package emulator carries the packets and package wan decides whether and when they arrive. There is
// no delay inside a region, so a client that should be far from a node needs its own region. Nothing reaches the
// machine's own network.
//
//	l := lab.New(t, lab.Topology{
//		Regions: []lab.Region{{Name: "eu"}, {Name: "us"}},
//		Links:   []lab.Link{{A: "eu", B: "us", Impairment: wan.Impairment{Delay: 40 * time.Millisecond}}},
//	})
//	node, err := l.Node("eu").Start("node", "bin/atoll", "run")
//	browser, err := l.Browser(l.Client("us"), lab.BrowserOptions{...})
//
// A [Cluster] is a set of nodes in several regions that share a secret. Its clients are in separate home regions near a
// node ([Topology.WithHomes]), so that a partition between nodes leaves each client connected, and a client whose node
// died can reach another.
//
// Everything that a lab creates has the prefix atl<pid>-<n> and is removed by Close, which New registers as a test
// cleanup. The next lab, or [Sweep], removes the leftovers of a killed process. A lab is stale if nobody holds its lock
// in /run/atoll-lab; the pid alone does not decide.
//
// The lab needs root, Linux, iproute2, and for browsers chromium, Node and the packages in the browser folder;
// install.sh installs them. Tests that use it carry the build tag lab, and fail where it cannot run. Run one at a time.
package lab
