package bench

import (
	"fmt"
	"html"
	"io"
	"slices"
	"strings"
	"time"
)

// What the chart is drawn with, in pixels.
const (
	chartWidth   = 900
	chartLabel   = 210
	chartLongest = 400
	chartBar     = 14
	chartGap     = 16
)

const kernelFloor Kind = "kernel's floor"

var colours = map[Kind]string{
	Node: "#1b7f5c", oneNode: "#7fc4a8", lastRelease: "#5b84b1",
	Plain: "#8a8f98", Interceptors: "#c2a878", Janus: "#b5534c", kernelFloor: "#d5d8dc",
}

// bars returns the results and the floor.
func (o Outcome) bars() []Result {
	if o.Floor == 0 {
		return o.Results
	}
	floor := Result{Server: kernelFloor, CPU: Range[time.Duration]{o.Floor, o.Floor, o.Floor}}
	return append(slices.Clone(o.Results), floor)
}

func (o Outcome) caption(r Result) string {
	text := fmt.Sprintf("%.2f", micros(r.CPU.Median))
	if o.silent() {
		return text + " per participant and second"
	}
	if r.Ratio > 0 && r.Server != Plain {
		text += fmt.Sprintf(" (×%.2f)", r.Ratio)
	}
	if r.P99 > 0 {
		text += fmt.Sprintf("; p99 %.1f ms", millis(r.P99))
	}
	if r.Allocs > 0 {
		text += fmt.Sprintf("; %.2f allocations", r.Allocs)
	}
	return text
}

// Chart draws CPU per forwarded packet as SVG: a bar to the median, a line from the least to the greatest.
// Each scenario has its own scale.
func (r Report) Chart(out io.Writer) error {
	rows := 0
	for _, o := range r.Outcomes {
		rows += 1 + len(o.bars())
	}
	var b strings.Builder
	height := 70 + rows*chartBar + len(r.Outcomes)*chartGap
	fmt.Fprintf(&b, `<svg xmlns="http://www.w3.org/2000/svg" width="%d" height="%d" viewBox="0 0 %[1]d %[2]d" font-family="sans-serif" font-size="11">`+"\n", chartWidth, height)
	fmt.Fprintf(&b, `<rect width="100%%" height="100%%" fill="#fff"/><text x="10" y="20" font-size="15">CPU per forwarded packet, µs: least, median, greatest of the windows; one scale per scenario</text>`+"\n")
	fmt.Fprintf(&b, `<text x="10" y="38" fill="#555">%s; %s, %d cores; %s</text>`+"\n",
		html.EscapeString(r.Version), html.EscapeString(r.Machine), r.Cores, r.Begun.UTC().Format("2006-01-02"))
	y := 60
	for _, o := range r.Outcomes {
		fmt.Fprintf(&b, `<text x="10" y="%d" font-weight="bold">%s</text>`+"\n", y+chartBar-3, html.EscapeString(o.Name))
		longest := time.Duration(1)
		for _, s := range o.bars() {
			longest = max(longest, s.CPU.Max)
		}
		at := func(d time.Duration) float64 { return chartLabel + chartLongest*float64(d)/float64(longest) }
		for _, s := range o.bars() {
			middle := float64(y) + chartBar/2
			fmt.Fprintf(&b, `<text x="%d" y="%d" text-anchor="end">%s</text>`, chartLabel-6, y+chartBar-3, html.EscapeString(string(s.Server)))
			if s.CPU.Max == 0 {
				fmt.Fprintf(&b, `<text x="%d" y="%d" fill="#a00">too few windows</text>`+"\n", chartLabel+4, y+chartBar-3)
				y += chartBar
				continue
			}
			fmt.Fprintf(&b, `<rect x="%d" y="%d" width="%.1f" height="%d" fill="%s"/>`, chartLabel, y+2, at(s.CPU.Median)-chartLabel, chartBar-4, colours[s.Server])
			fmt.Fprintf(&b, `<line x1="%.1f" x2="%.1f" y1="%.1f" y2="%.1[3]f" stroke="#222"/>`, at(s.CPU.Min), at(s.CPU.Max), middle)
			fmt.Fprintf(&b, `<text x="%.1f" y="%d">%s</text>`+"\n", at(s.CPU.Max)+6, y+chartBar-3, o.caption(s))
			y += chartBar
		}
		y += chartBar + chartGap
	}
	b.WriteString("</svg>\n")
	_, err := io.WriteString(out, b.String())
	return err
}
