package api

import (
	"fmt"
	"strings"
)

// DialIn says how to call a room by telephone.
type DialIn struct {
	PIN     string   `json:"pin"`
	Numbers []Number `json:"numbers"`
}

// Number is a telephone number of the cluster.
type Number struct {
	Country string `json:"country"`
	Number  string `json:"number"`
	// Dial is the number, a pause and the PIN, which a mobile phone dials in one go.
	Dial string `json:"dial"`
}

// dialIn returns nil unless the room takes calls. The PIN is that of the room which holds the name.
func (s *Server) dialIn(name string) *DialIn {
	offer := s.cfg.DialIn()
	if len(offer.Numbers) == 0 {
		return nil
	}
	d := &DialIn{PIN: offer.PIN(name)}
	if d.PIN == "" {
		return nil
	}
	for _, n := range offer.Numbers {
		d.Numbers = append(d.Numbers, Number{Country: n.Country, Number: n.Text, Dial: n.Dial() + ",," + d.PIN + "#"})
	}
	return d
}

// lines returns the text for an invitation. It has no words, because the language of its readers is unknown.
func (d *DialIn) lines() string {
	if d == nil {
		return ""
	}
	var text strings.Builder
	for _, n := range d.Numbers {
		fmt.Fprintf(&text, "☎ %s %s (%s)\n", n.Country, n.Number, n.Dial)
	}
	return text.String() + "PIN: " + d.PIN + "#"
}
