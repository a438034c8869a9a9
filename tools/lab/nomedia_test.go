//go:build lab && long && linux

package lab_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/load/participant"
)

// noMediaFaults returns the fault of a node that no media reaches, with one browser and one Go client in a meeting.
func noMediaFaults(c *doctorLab) []fault {
	a, b := c.Nodes("deaf")[0], c.Nodes("deaf")[1]
	node := c.start("deaf", a, "--advertise", addrOf(a))
	c.start("deaf", b, "--advertise", addrOf(b), "--join", addrOf(a)).awaitMembers(2)
	inject, revert := c.blockPorts(a, "meta l4proto { tcp, udp } th dport { 3478, 10000 }")
	leave := func() {}
	return []fault{{
		name: "people hear nobody", at: node, cause: []string{"2 of 2 participants here have no audio and video", "media UDP " + addrOf(a)}, remedy: []string{"UDP ports 3478, 10000", "firewall"},
		inject: func() {
			inject()
			var err error
			if leave, err = node.meet(c.Clients("deaf")[1:]); err == nil {
				err = node.checkNoMediaReported(2)
			}
			if err != nil {
				c.Errorf("participants without media: %v", err)
			}
		},
		revert: func() {
			leave()
			revert()
		},
	}}
}

// meet joins one browser and one Go client to a room.
func (p *doctorNode) meet(from []*lab.Namespace) (leave func(), err error) {
	c, origin := p.lab, lab.Origin(p.host)
	browser, err := c.Browser(from[0], lab.BrowserOptions{Media: lab.Media{Participant: 1}, Secure: []string{origin}, Window: lab.Window{Width: 640, Height: 480}})
	if err != nil {
		return func() {}, err
	}
	page, err := browser.Open(origin + "/deaf")
	if err == nil {
		err = page.Click("[data-testid=join]")
	}
	if err != nil {
		return browser.Close, err
	}
	other, err := participant.Join(c.Context(), participant.Config{
		URL: strings.Replace(origin, "http", "ws", 1) + "/xmpp-websocket?room=deaf", Domain: "localhost", Room: "deaf", Name: "other", Network: from[1], SSRCs: participant.SSRCs{Audio: 1},
	})
	if err != nil {
		return browser.Close, err
	}
	return func() {
		other.Leave()
		browser.Close()
	}, nil
}

// checkNoMediaReported returns an error unless the metric, the status and the alert report the participants without media within a minute.
func (p *doctorNode) checkNoMediaReported(people int) error {
	c := p.lab
	ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
	defer cancel()
	started := time.Now()
	const metric = "atoll_participants_without_media"
	if err := lab.Eventually(ctx, time.Minute, func(ctx context.Context) error {
		text, err := p.host.Get(ctx, "http://127.0.0.1:9090/metrics")
		if err == nil && !strings.Contains(string(text), fmt.Sprintf("\n%s %d\n", metric, people)) {
			err = fmt.Errorf("%s is not %d", metric, people)
		}
		return err
	}); err != nil {
		return err
	}
	late := time.Since(started)
	c.Logf("the metric reports it after %.1f s", late.Seconds())
	text, err := p.host.Run(ctx, p.program, "status")
	if err == nil && !strings.HasPrefix(text, fmt.Sprintf("! %d of %[1]d participants here without audio and video", people)) {
		err = fmt.Errorf("status does not say so:\n%s", text)
	}
	if err != nil {
		return err
	}
	return c.alerts("AtollWithoutMedia", metric, people, late)
}

// scrapeInterval is that of the example configuration in deploy.
const scrapeInterval = 15 * time.Second

// alerts checks with promtool that an alert fires within a minute if a metric takes a value after a delay. It assumes
// the worst case: the latest possible scrape, just after a rule evaluation.
func (c *doctorLab) alerts(alert, metric string, value int, after time.Duration) error {
	rules, err := filepath.Abs("../../deploy/prometheus/alerts.yaml")
	if err != nil {
		return err
	}
	read, every := int((after + scrapeInterval).Seconds()), int(scrapeInterval.Seconds())
	missed := every - read%every + 1 // seconds from the first rule evaluation to the joins
	text := fmt.Sprintf(`
rule_files: [%s]
evaluation_interval: %v
tests:
  - interval: 1s
    input_series:
      - {series: '%s{job="atoll",instance="a"}', values: 0x%d %dx90}
    promql_expr_test:
      - expr: count(ALERTS{alertname="%s",alertstate="firing"})
        eval_time: %ds
        exp_samples: [{value: 1}]
`, rules, scrapeInterval, metric, read+missed, value, alert, 60+missed)
	file := filepath.Join(c.Folder("alerts"), strconv.Itoa(value)+alert)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return err
	}
	runTool(c.T, ".", "", "promtool", "test", "rules", file)
	return nil
}
