//go:build linux

package lab

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

// Page is a browser tab. Selectors are Playwright's (CSS, text=..., role=button[name="Join"]) and use the first match.
type Page struct {
	id      string
	browser *Browser

	mu      sync.Mutex
	console []ConsoleLine
}

// ConsoleLine is one line of a page's console.
type ConsoleLine struct {
	Type string // log, warning, error, ...; also exception and crash
	Text string
}

// consoleLimit bounds the lines kept of one page; the oldest go first.
const consoleLimit = 5000

func (p *Page) call(method string, params map[string]any, result any) error {
	params["page"] = p.id
	params["timeout"] = stepLimit.Milliseconds()
	if err := p.browser.call(method, params, result); err != nil {
		return fmt.Errorf("page %s in %s: %w", p.id, p.browser.namespace.Name, err)
	}
	return nil
}

// Eval evaluates a JavaScript expression, awaits it if it is a promise, and stores its value in result, which may be nil.
func (p *Page) Eval(expression string, result any) error {
	var raw json.RawMessage
	if err := p.call("eval", map[string]any{"expression": expression}, &raw); err != nil {
		return err
	}
	if result == nil {
		return nil
	}
	if err := json.Unmarshal(raw, result); err != nil {
		return fmt.Errorf("page %s: read value: %w", p.id, err)
	}
	return nil
}

// Wait waits until a JavaScript expression is true.
func (p *Page) Wait(expression string, timeout time.Duration) error {
	return Eventually(context.Background(), timeout, func(context.Context) error {
		var yes bool
		if err := p.Eval("!!("+expression+")", &yes); err != nil {
			return err
		}
		if !yes {
			return fmt.Errorf("page %s in %s: %s is not true", p.id, p.browser.namespace.Name, expression)
		}
		return nil
	})
}

// Goto loads another URL.
func (p *Page) Goto(url string) error { return p.call("goto", map[string]any{"url": url}, nil) }

// Click clicks an element.
func (p *Page) Click(selector string) error {
	return p.call("click", map[string]any{"selector": selector}, nil)
}

// Fill replaces the text of an input.
func (p *Page) Fill(selector, text string) error {
	return p.call("fill", map[string]any{"selector": selector, "text": text}, nil)
}

// Press presses a key, such as Enter or Control+A.
func (p *Page) Press(selector, key string) error {
	return p.call("press", map[string]any{"selector": selector, "key": key}, nil)
}

// Texts returns the visible text of every match.
func (p *Page) Texts(selector string) (texts []string, err error) {
	err = p.call("texts", map[string]any{"selector": selector}, &texts)
	return texts, err
}

// Screenshot saves a PNG of the page.
func (p *Page) Screenshot(path string) error {
	return p.call("screenshot", map[string]any{"path": path}, nil)
}

// Close closes the tab.
func (p *Page) Close() error { return p.call("closePage", map[string]any{}, nil) }

// Console returns what the page logged so far.
func (p *Page) Console() []ConsoleLine {
	p.mu.Lock()
	defer p.mu.Unlock()
	return append([]ConsoleLine(nil), p.console...)
}

func (p *Page) appendConsole(kind, text string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.console) == consoleLimit {
		p.console = append(p.console[:0], p.console[consoleLimit/10:]...)
	}
	p.console = append(p.console, ConsoleLine{kind, text})
}

func (p *Page) consoleText() string {
	var text strings.Builder
	for _, l := range p.Console() {
		fmt.Fprintf(&text, "%s: %s\n", l.Type, l.Text)
	}
	return text.String()
}

// WaitVideos waits until n video elements show received frames.
func (p *Page) WaitVideos(n int, timeout time.Duration) error {
	return p.Wait(fmt.Sprintf("atollLab.arrived() >= %d", n), timeout)
}

// layout describes the test pattern to the judge script.
var layout = fmt.Sprintf("{blocks: %d, stripHeight: %d}", picture.Blocks, picture.StripHeight)

// Shows reports whether the page currently shows a participant's received video.
func (p *Page) Shows(participant uint8) (bool, error) {
	var strips []int
	if err := p.Eval("atollLab.look("+layout+")", &strips); err != nil {
		return false, err
	}
	return slices.ContainsFunc(strips, func(s int) bool {
		of, _ := picture.Participant(uint16(max(s, 0)))
		return s >= 0 && of == participant
	}), nil
}

// Judge measures a page's video and audio for a window of at least two seconds.
func (p *Page) Judge(window time.Duration) (Report, error) {
	var r Report
	err := p.Eval(fmt.Sprintf("atollLab.judge(%d, %s)", window.Milliseconds(), layout), &r)
	r.attachStats()
	return r, err
}
