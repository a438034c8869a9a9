package doctor

import (
	"cmp"
	"fmt"
	"time"
)

// slowSpeech is the time for one request above which captions fall behind two speakers.
const slowSpeech = 2 * time.Second

// Speech is how the node's speech server has answered a sample.
type Speech struct {
	IsOn   bool // a server is named for any region
	Region string
	Host   string // "" if this node has no server
	Model  string
	HasKey bool
	// IsInRegion says that the server is known to be in the node's region.
	IsInRegion, HasBoundRooms bool

	Took     time.Duration
	TimedOut bool
	// Status is that of a response without a text, and Err what it says. Without a response, Err says why there was none.
	Status int
	Err    string
}

func checkSpeech(_ time.Time, f Facts) []Check {
	s := f.Speech
	switch {
	case !s.IsOn:
		return nil
	case s.Host == "":
		return []Check{{
			Status: Warn, Text: "no speech server is named for this node's region, so its participants are not captioned",
			Remedy: fmt.Sprintf("add %s=URL to --speech-url", cmp.Or(s.Region, "REGION")),
		}}
	}
	all := []Check{s.answer()}
	if s.HasBoundRooms && !s.IsInRegion {
		all = append(all, Check{
			Status: Warn, Text: "rooms that are bound to regions do not use " + s.Host + ", which may be anywhere",
			Remedy: fmt.Sprintf("if it is in this node's region, name it as %s=URL in --speech-url", cmp.Or(s.Region, "REGION")),
		})
	}
	return all
}

func (s Speech) answer() Check {
	server, took := "the speech server at "+s.Host, s.Took.Round(10*time.Millisecond)
	fail := func(what, remedy string) Check {
		if s.Status != 0 {
			what += fmt.Sprintf(" (status %d)", s.Status)
		}
		if s.Err != "" && !s.TimedOut {
			what += ": " + s.Err
		}
		return Check{Status: Fail, Text: server + " " + what, Remedy: remedy}
	}
	const faster = "give it a smaller model, more cores or a GPU"
	switch {
	case s.TimedOut:
		return fail(fmt.Sprintf("has not answered within %v", took.Round(time.Second)), "check the firewall; if the server is loading its model, try again; otherwise "+faster)
	case s.Status == 0 && s.Err != "":
		return fail("cannot be reached", "start it, or check the scheme, host and port of --speech-url")
	case s.Status == 0 && s.Took > slowSpeech:
		return Check{Status: Warn, Text: fmt.Sprintf("%s takes %v for a sample, so captions will lag", server, took), Remedy: faster}
	case s.Status == 0:
		return Check{Status: OK, Text: fmt.Sprintf("%s answers a sample in %v", server, took)}
	case s.Status/100 == 3:
		return fail("redirects, and a node follows no redirect", "set --speech-url to the final URL")
	case (s.Status == 401 || s.Status == 403) && s.HasKey:
		return fail("refuses the key", "check --speech-key-file")
	case s.Status == 401 || s.Status == 403:
		return fail("wants a key", "set --speech-key-file")
	case s.Status == 404 || s.Status == 405:
		return fail("does not know the path, or the model "+s.Model,
			"check --speech-model and the path of --speech-url; whisper.cpp serves /inference unless it is given --inference-path")
	case s.Status == 429:
		return fail("limits the requests", "lower --speech-requests, set --speech-interim off, or raise the quota")
	case s.Status/100 == 4:
		return fail("rejects the sample", "check that it serves the model "+s.Model+", or set --speech-model")
	case s.Status/100 == 2:
		return fail("answers without a text", "read the server's log, and check that --speech-url is its URL for transcriptions")
	}
	return fail("fails", "read the server's log")
}
