package captionfeature

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/feature"
)

// slowSpeech is the time for one request above which captions fall behind two speakers.
const slowSpeech = 2 * time.Second

// probe is how the node's speech server has answered a sample.
type probe struct {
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

// probeServer sends a sample to the node's speech server.
func probeServer(ctx context.Context, env *feature.Env, client *speech.Client) probe {
	cfg := env.Config()
	settings := &cfg.Speech
	f := probe{IsOn: len(settings.Servers) > 0, Region: cfg.Region, Model: settings.Model, HasKey: len(settings.Key) > 0}
	server, isNamed := settings.ServerOf(cfg.Region)
	if !isNamed || client == nil {
		return f
	}
	f.Host = server.URL.Host
	f.IsInRegion = server.IsInRegion()
	f.HasBoundRooms = len(env.Cluster.Policy().Rules()) > 0
	var err error
	f.Took, err = client.Check(ctx)
	if response, ok := errors.AsType[*speech.ResponseError](err); ok {
		f.Status = response.Status
		f.Err = response.Message
	} else if err != nil {
		f.TimedOut = errors.Is(err, context.DeadlineExceeded)
		f.Err = err.Error()
	}
	return f
}

func (s probe) checks() []doctor.Check {
	switch {
	case !s.IsOn:
		return nil
	case s.Host == "":
		return []doctor.Check{{
			Status: doctor.Warn, Text: "no speech server is named for this node's region, so its participants are not captioned",
			Remedy: fmt.Sprintf("add %s=URL to --speech-url", cmp.Or(s.Region, "REGION")),
		}}
	}
	all := []doctor.Check{s.answer()}
	if s.HasBoundRooms && !s.IsInRegion {
		all = append(all, doctor.Check{
			Status: doctor.Warn, Text: "rooms that are bound to regions do not use " + s.Host + ", which may be anywhere",
			Remedy: fmt.Sprintf("if it is in this node's region, name it as %s=URL in --speech-url", cmp.Or(s.Region, "REGION")),
		})
	}
	return all
}

func (s probe) answer() doctor.Check {
	server, took := "the speech server at "+s.Host, s.Took.Round(10*time.Millisecond)
	fail := func(what, remedy string) doctor.Check {
		if s.Status != 0 {
			what += fmt.Sprintf(" (status %d)", s.Status)
		}
		if s.Err != "" && !s.TimedOut {
			what += ": " + s.Err
		}
		return doctor.Check{Status: doctor.Fail, Text: server + " " + what, Remedy: remedy}
	}
	const faster = "give it a smaller model, more cores or a GPU"
	switch {
	case s.TimedOut:
		return fail(fmt.Sprintf("has not answered within %v", took.Round(time.Second)), "check the firewall; if the server is loading its model, try again; otherwise "+faster)
	case s.Status == 0 && s.Err != "":
		return fail("cannot be reached", "start it, or check the scheme, host and port of --speech-url")
	case s.Status == 0 && s.Took > slowSpeech:
		return doctor.Check{Status: doctor.Warn, Text: fmt.Sprintf("%s takes %v for a sample, so captions will lag", server, took), Remedy: faster}
	case s.Status == 0:
		return doctor.Check{Status: doctor.OK, Text: fmt.Sprintf("%s answers a sample in %v", server, took)}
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
