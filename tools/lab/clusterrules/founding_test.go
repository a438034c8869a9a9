//go:build lab && long && linux

package clusterrules_test

import (
	"net/http"
	"slices"
	"syscall"
	"testing"
)

// Pods start together, with one file, and join a name that resolves to all of them only after a while.
func TestPodsFormACluster(t *testing.T) {
	for _, c := range []struct {
		name, file string
		regions    []string
	}{
		{"one pod without settings", "log: info\n", []string{"eu"}},
		{"no settings", "log: info\n", []string{"eu", "eu", "eu"}},
		{"a domain", "domain: " + domain + "\n", []string{"eu", "eu", "eu"}},
		{"all settings", "", []string{"eu", "eu", "eu"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			o, pods := newOrganisation(t), newNodes(t, c.regions...)
			hosts := "127.0.0.1 localhost\n"
			mountHosts(t, pods[0].write("hosts", hosts))
			for _, n := range pods {
				n.flags, n.dns = append(n.flags[:2], "--join", "atoll-mesh.test"), "off"
				hosts += n.ip.String() + " atoll-mesh.test\n"
				if n.write("atoll.yaml", c.file); c.file == "" {
					o.configure(n)
				}
				n.spawn()
			}
			pods[0].await("/about/health", http.StatusServiceUnavailable)
			pods[0].write("hosts", hosts)
			for _, n := range pods {
				if n.await("/about/health", http.StatusOK); c.file == "" {
					o.requireRules(n)
				}
			}
			awaitCluster(pods...)
		})
	}
}

// Compose starts its containers in any order, and the third of three regions joins the second.
func TestNodesWithoutSettingsStartInReverse(t *testing.T) {
	nodes := newNodes(t, "eu", "us", "ap")
	nodes[2].flags = append(nodes[2].flags[:2], "--join", nodes[1].mesh)
	for i, n := range slices.Backward(nodes) {
		n.dns, n.flags = "off", append(n.flags, "--recordings", n.path("data/recordings"))
		if n.spawn(); i > 0 {
			n.await("/about/health", http.StatusServiceUnavailable)
		}
	}
	for _, n := range nodes {
		n.await("/about/health", http.StatusOK)
	}
	awaitCluster(nodes...)
}

// mountHosts replaces /etc/hosts in the namespace of TestMain.
func mountHosts(t *testing.T, file string) {
	t.Helper()
	must(t, syscall.Mount(file, "/etc/hosts", "", syscall.MS_BIND, ""))
	t.Cleanup(func() { must(t, syscall.Unmount("/etc/hosts", syscall.MNT_DETACH)) })
}
