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

// unheard is a node where somebody with a browser and somebody without meet, and no media gets in.
func unheard(c *clinic) []fault {
	a, b := c.Nodes("deaf")[0], c.Nodes("deaf")[1]
	node := c.start("deaf", a, "--advertise", at(a))
	c.start("deaf", b, "--advertise", at(b), "--join", at(a)).sees(2)
	plant, lift := c.wall(a, "meta l4proto { tcp, udp } th dport { 3478, 10000 }")
	leave := func() {}
	return []fault{{
		name: "people hear nobody", at: node, cause: []string{"2 of 2 participants here have no audio and video", "media UDP " + at(a)}, remedy: []string{"UDP ports 3478, 10000", "firewall"},
		plant: func() {
			plant()
			var err error
			if leave, err = node.meet(c.Clients("deaf")[1:]); err == nil {
				err = node.tells(2)
			}
			if err != nil {
				c.Errorf("people hear nobody: %v", err)
			}
		},
		lift: func() {
			leave()
			lift()
		},
	}}
}

// meet brings somebody with a browser and somebody without into a room.
func (p *patient) meet(from []*lab.Namespace) (leave func(), err error) {
	c, origin := p.clinic, lab.Origin(p.host)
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

// tells says what is missing until metrics, status and alert tell within a minute how many hear nobody.
func (p *patient) tells(people int) error {
	c := p.clinic
	ctx, cancel := context.WithTimeout(c.Context(), time.Minute)
	defer cancel()
	began := time.Now()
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
	late := time.Since(began)
	c.Logf("the metric tells after %.1f s", late.Seconds())
	text, err := p.host.Run(ctx, p.program, "status")
	if err == nil && !strings.HasPrefix(text, fmt.Sprintf("! %d of %[1]d participants here without audio and video", people)) {
		err = fmt.Errorf("status does not say so:\n%s", text)
	}
	if err != nil {
		return err
	}
	return c.alerts("AtollWithoutMedia", metric, people, late)
}

// scrape is how often the example of deploy has metrics read.
const scrape = 15 * time.Second

// alerts has Prometheus say whether an alert fires within a minute when a metric of a node has a value after a while, is read as late as can be, and
// just after the rules were looked at.
func (c *clinic) alerts(alert, metric string, value int, after time.Duration) error {
	rules, err := filepath.Abs("../../deploy/prometheus/alerts.yaml")
	if err != nil {
		return err
	}
	read, every := int((after + scrape).Seconds()), int(scrape.Seconds())
	missed := every - read%every + 1 // seconds by which people come after the rules were looked at first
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
`, rules, scrape, metric, read+missed, value, alert, 60+missed)
	file := filepath.Join(c.Folder("alerts"), strconv.Itoa(value)+alert)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		return err
	}
	tool(c.T, ".", "", "promtool", "test", "rules", file)
	return nil
}
