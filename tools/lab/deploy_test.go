//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// runTool runs a Debian program in a folder and returns its output.
func runTool(t *testing.T, folder, input string, argv ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	c.Dir, c.Stdin = folder, strings.NewReader(input)
	out, err := c.CombinedOutput()
	if err != nil {
		t.Errorf("%q: %v: %s", argv, err, out)
	}
	return string(out)
}

// The alerts are valid and fire when they should, and the example configuration is valid.
func TestPrometheusAcceptsRules(t *testing.T) {
	const folder = "../../deploy/prometheus"
	runTool(t, folder, "", "promtool", "check", "rules", "--lint-fatal", "alerts.yaml")
	runTool(t, folder, "", "promtool", "check", "config", "prometheus.yaml")
	runTool(t, folder, "", "promtool", "test", "rules", "alerts_test.yaml")
}

// The unit passes systemd-analyze verify with the binary at its path, and has the exposure level that the manual states.
func TestSystemdAcceptsUnit(t *testing.T) {
	text, err := os.ReadFile("../../deploy/systemd/atoll.service")
	if err != nil {
		t.Fatal(err)
	}
	binary, err := filepath.Abs(program(t))
	if err != nil {
		t.Fatal(err)
	}
	folder := t.TempDir()
	unit := strings.ReplaceAll(string(text), "/usr/local/bin/atoll", binary)
	if err := os.WriteFile(filepath.Join(folder, "atoll.service"), []byte(unit), 0o600); err != nil {
		t.Fatal(err)
	}
	if out := runTool(t, folder, "", "systemd-analyze", "verify", "./atoll.service"); strings.Contains(out, "atoll.service") {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	out := runTool(t, folder, "", "systemd-analyze", "security", "--offline=true", "./atoll.service")
	level := regexp.MustCompile(`Overall exposure level for atoll.service: ([0-9.]+)`).FindStringSubmatch(out)
	if level == nil {
		t.Fatalf("no exposure level: %s", out)
	}
	manual, err := os.ReadFile("../../deploy/docs/install/one-server.md")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(manual), "rates its exposure at "+level[1]) {
		t.Errorf("the exposure is %s, and one-server.md states another", level[1])
	}
}

// codeBlocks returns the code blocks of one language in a page of the manual.
func codeBlocks(t *testing.T, page, language string) (all []string) {
	t.Helper()
	text, err := os.ReadFile("../../deploy/docs/" + page)
	if err != nil {
		t.Fatal(err)
	}
	for _, after := range strings.Split(string(text), "```"+language+"\n")[1:] {
		one, _, _ := strings.Cut(after, "```")
		all = append(all, one)
	}
	if len(all) == 0 {
		t.Fatalf("%s has no example in %s", page, language)
	}
	return all
}

// The manual's nftables rules are valid.
func TestFirewallOfTheManual(t *testing.T) {
	runTool(t, ".", codeBlocks(t, "configure/network.md", "nft")[0]+codeBlocks(t, "configure/telephone.md", "nft")[0], "nft", "--check", "--file", "-")
}

// The manual's nginx configuration is valid.
func TestProxyOfTheManual(t *testing.T) {
	all := codeBlocks(t, "install/proxy.md", "nginx")
	folder := t.TempDir()
	text := fmt.Sprintf(strings.Replace(proxyFrame, "server {", all[0]+"server { listen 127.0.0.1:8443;", 1), folder, strings.Join(all[1:], "\n"))
	if err := os.WriteFile(filepath.Join(folder, "conf"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	runTool(t, ".", "", "nginx", "-t", "-q", "-e", "stderr", "-p", folder, "-c", filepath.Join(folder, "conf"))
}
