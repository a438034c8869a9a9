package captionfeature

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/caption/speech"
	"github.com/atoll-mesh/atoll/node/meter"
)

func metrics(s *speech.Service) meter.Group {
	all := meter.NewGroup("Captions", "Only while `--speech-url` names a server for the node.")
	r := all.While(func() bool { return s.Client() != nil })
	seconds := func(name, help string, total *atomic.Int64) {
		r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, func() float64 { return time.Duration(total.Load()).Seconds() }))
	}
	r.Gauge("atoll_captioned_microphones", "Microphones at this node that are captioned, silent ones included.", func() int { return int(s.Speakers.Load()) })
	r.Gauge("atoll_speech_server_failing", "1 if the last requests to the speech server have failed.", func() int {
		client := s.Client()
		return meter.Bool(client != nil && client.IsFailing())
	})
	r.CounterVec("atoll_speech_requests_total", "Requests to the speech server.", "outcome", meter.Series{"answered": s.Answered.Load, "failed": s.Failed.Load})
	seconds("atoll_speech_request_seconds_total", "Time that the answered requests have taken.", &s.Waited)
	seconds("atoll_speech_audio_seconds_total", "Length of the audio in the answered requests.", &s.Audio)
	seconds("atoll_speech_dropped_seconds_total", "Speech without a caption, because the server was too slow or failed.", &s.Dropped)
	return all
}
