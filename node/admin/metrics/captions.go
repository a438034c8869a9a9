package metrics

import (
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/atoll-mesh/atoll/node/meter"
)

func registerCaptions(r meter.Group, s Sources) {
	if s.Speech == nil {
		return
	}
	r = r.While(func() bool { return s.Speech.Client() != nil })
	seconds := func(name, help string, total *atomic.Int64) {
		r.MustRegister(prometheus.NewCounterFunc(prometheus.CounterOpts{Name: name, Help: help}, func() float64 { return time.Duration(total.Load()).Seconds() }))
	}
	r.Gauge("atoll_captioned_microphones", "Microphones at this node that are captioned, silent ones included.", func() int { return int(s.Speech.Speakers.Load()) })
	r.Gauge("atoll_speech_server_failing", "1 if the last requests to the speech server have failed.", func() int {
		client := s.Speech.Client()
		return meter.Bool(client != nil && client.IsFailing())
	})
	r.CounterVec("atoll_speech_requests_total", "Requests to the speech server.", "outcome", meter.Series{"answered": s.Speech.Answered.Load, "failed": s.Speech.Failed.Load})
	seconds("atoll_speech_request_seconds_total", "Time that the answered requests have taken.", &s.Speech.Waited)
	seconds("atoll_speech_audio_seconds_total", "Length of the audio in the answered requests.", &s.Speech.Audio)
	seconds("atoll_speech_dropped_seconds_total", "Speech without a caption, because the server was too slow or failed.", &s.Speech.Dropped)
}
