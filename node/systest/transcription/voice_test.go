package transcription

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"io"
	"math"
	"math/rand/v2"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/atoll-mesh/atoll/node/media/opus"
)

const (
	frame        = 20 * time.Millisecond
	frameSamples = opus.Rate / 50

	// A word is a tone and the quiet after it. Its number sets its pitch.
	toneFrames, wordFrames = 13, 20
	wordTime               = wordFrames * frame
	vocabulary             = 10
	basePitch, pitchStep   = 400, 200

	apiPath = "/v1/audio/transcriptions"
)

// sound is 20 ms of Opus, with its level in -dBov.
type sound struct {
	payload []byte
	level   byte
}

func levelOf(pcm []float32) byte {
	energy := 0.0
	for _, x := range pcm {
		energy += float64(x * x)
	}
	return byte(min(-10*math.Log10(energy/float64(len(pcm))), 127))
}

// synthesize returns frames with a tone in the first of them, and noise of an amplitude in all.
func synthesize(frames, withTone, hertz int, noise float64) (all []sound) {
	var encoder opus.Encoder
	random, pcm := rand.New(rand.NewPCG(1, 2)), make([]float32, frameSamples)
	for n := range frames {
		for i := range pcm {
			if pcm[i] = float32(noise * random.NormFloat64()); n < withTone {
				pcm[i] += float32(0.2 * math.Sin(2*math.Pi*float64(hertz*i)/opus.Rate))
			}
		}
		packet, _ := encoder.Encode(pcm) // a failure shows as silence
		all = append(all, sound{bytes.Clone(packet), levelOf(pcm)})
	}
	return all
}

var (
	quiet = sync.OnceValue(func() []sound { return synthesize(wordFrames, 0, 0, 0.0001) })
	hiss  = sync.OnceValue(func() []sound { return synthesize(2*wordFrames, 0, 0, 0.05)[wordFrames:] })
	words = sync.OnceValue(func() (all [vocabulary][]sound) {
		for n := range all {
			all[n] = synthesize(wordFrames, toneFrames, basePitch+n*pitchStep, 0.0001)
		}
		return all
	})
)

// sentence returns the sounds of a text of digits and spaces.
func sentence(text string) (all []sound) {
	for _, digit := range strings.Fields(text) {
		all = append(all, words()[digit[0]-'0']...)
	}
	return all
}

// recognise finds the words in audio at 16 kHz, by the zero crossings of its loud frames.
func recognise(samples []int16) string {
	var heard []string
	last, run := -1, 0
	for f := range slices.Chunk(samples, 320) {
		crossings, word := 0, -1
		for i := 1; i < len(f); i++ {
			if (f[i] < 0) != (f[i-1] < 0) {
				crossings++
			}
		}
		if slices.Max(f) > 1000 {
			word = (crossings*25 - basePitch + pitchStep/2) / pitchStep
		}
		if run++; word != last {
			last, run = word, 1
		}
		if word >= 0 && run == 5 {
			heard = append(heard, strconv.Itoa(word))
		}
	}
	return strings.Join(heard, " ")
}

// request is what a speech server has got.
type request struct {
	at                   time.Time
	from, host           string
	language, key, model string
}

// stub is a speech server.
type stub struct {
	mu       sync.Mutex
	requests []request
	instead  http.HandlerFunc // answers, if it is set
}

func (s *stub) answerWith(h http.HandlerFunc) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.instead = h
}

func (s *stub) got() []request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

func (s *stub) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const headerBytes = 44
	body, _ := io.ReadAll(r.Body)
	r.Body = io.NopCloser(bytes.NewReader(body))
	file, _, err := r.FormFile("file")
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	from, _, _ := strings.Cut(r.RemoteAddr, ":")
	s.mu.Lock()
	s.requests = append(s.requests, request{time.Now(), from, r.Host, r.FormValue("language"), r.Header.Get("Authorization"), r.FormValue("model")})
	instead := s.instead
	s.mu.Unlock()
	if r.Body = io.NopCloser(bytes.NewReader(body)); instead != nil {
		instead(w, r)
		return
	}
	wav, _ := io.ReadAll(file)
	samples := make([]int16, (len(wav)-headerBytes)/2)
	_, _ = binary.Decode(wav[headerBytes:], binary.LittleEndian, samples)
	_ = json.NewEncoder(w).Encode(map[string]string{"text": " " + recognise(samples) + "\n"})
}
