package node

import (
	"context"
	"errors"

	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/config"
	"github.com/atoll-mesh/atoll/node/doctor"
	"github.com/atoll-mesh/atoll/node/web"
)

func speechServer(s *config.Speech, region string) speech.Server {
	server, isNamed := s.ServerOf(region)
	if !isNamed {
		return speech.Server{}
	}
	return speech.Server{URL: server.URL.String(), Model: s.Model, Key: string(s.Key), Requests: s.Requests, Interim: bool(s.Interim), InRegion: server.IsInRegion()}
}

// applySpeech offers captions in the page also if only other regions have a server.
func (n *Node) applySpeech(next *config.Config) error {
	n.speech.Set(speechServer(&next.Speech, n.cfg.Region))
	n.public.update(func(cfg *web.Config) { cfg.Transcription = len(next.Speech.Servers) > 0 })
	return n.applyRooms(next)
}

func (n *Node) speechFacts(ctx context.Context) doctor.Speech {
	settings := &n.current().Speech
	f := doctor.Speech{IsOn: len(settings.Servers) > 0, Region: n.cfg.Region, Model: settings.Model, HasKey: len(settings.Key) > 0}
	server, isNamed := settings.ServerOf(n.cfg.Region)
	client := n.speech.Client()
	if !isNamed || client == nil {
		return f
	}
	f.Host, f.IsInRegion = server.URL.Host, server.IsInRegion()
	f.HasBoundRooms = len(n.cluster.Policy().Rules()) > 0
	var err error
	f.Took, err = client.Check(ctx)
	if response, ok := errors.AsType[*speech.ResponseError](err); ok {
		f.Status, f.Err = response.Status, response.Message
	} else if err != nil {
		f.TimedOut, f.Err = errors.Is(err, context.DeadlineExceeded), err.Error()
	}
	return f
}
