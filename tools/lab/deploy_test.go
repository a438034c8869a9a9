//go:build lab && long && linux

package lab_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// tool runs a program of Debian's in a folder and returns what it printed.
func tool(t *testing.T, folder, input string, argv ...string) string {
	t.Helper()
	c := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
	c.Dir, c.Stdin = folder, strings.NewReader(input)
	out, err := c.CombinedOutput()
	if err != nil {
		t.Errorf("%q: %v: %s", argv, err, out)
	}
	return string(out)
}

// TestPrometheusTakesTheRules: the alerts are well formed and fire when they shall, and the example configuration is one.
func TestPrometheusTakesTheRules(t *testing.T) {
	const folder = "../../deploy/prometheus"
	tool(t, folder, "", "promtool", "check", "rules", "--lint-fatal", "alerts.yaml")
	tool(t, folder, "", "promtool", "check", "config", "prometheus.yaml")
	tool(t, folder, "", "promtool", "test", "rules", "alerts_test.yaml")
}

// TestSystemdTakesTheUnit: systemd finds nothing wrong with the unit, with the program where it says, and little that a break-in
// could use.
func TestSystemdTakesTheUnit(t *testing.T) {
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
	if out := tool(t, folder, "", "systemd-analyze", "verify", "./atoll.service"); strings.Contains(out, "atoll.service") {
		t.Errorf("systemd-analyze verify: %s", out)
	}
	out := tool(t, folder, "", "systemd-analyze", "security", "--offline=true", "./atoll.service")
	level := regexp.MustCompile(`Overall exposure level for atoll.service: ([0-9.]+)`).FindStringSubmatch(out)
	if level == nil {
		t.Fatalf("no exposure level: %s", out)
	}
	if exposure, err := strconv.ParseFloat(level[1], 64); err != nil || exposure > 1.6 {
		t.Errorf("exposure %v, %v; one-server.md says 1.6", exposure, err)
	}
}

// examples returns the blocks in a language of a page in deploy.
func examples(t *testing.T, page, language string) (all []string) {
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

// TestFirewallOfTheManual: the rules that an operator copies are rules.
func TestFirewallOfTheManual(t *testing.T) {
	tool(t, ".", examples(t, "configure/network.md", "nft")[0], "nft", "--check", "--file", "-")
}

// TestProxyOfTheManual: nginx takes what an operator copies.
func TestProxyOfTheManual(t *testing.T) {
	all := examples(t, "install/proxy.md", "nginx")
	folder := t.TempDir()
	text := fmt.Sprintf(strings.Replace(proxyFrame, "server {", all[0]+"server { listen 127.0.0.1:8443;", 1), folder, strings.Join(all[1:], "\n"))
	if err := os.WriteFile(filepath.Join(folder, "conf"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	tool(t, ".", "", "nginx", "-t", "-q", "-e", "stderr", "-p", folder, "-c", filepath.Join(folder, "conf"))
}
