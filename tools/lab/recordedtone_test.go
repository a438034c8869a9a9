//go:build lab && long && linux

package lab_test

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"math"
	"math/cmplx"
	"os/exec"
	"slices"
	"time"

	"github.com/atoll-mesh/atoll/tools/lab"
	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

const sampleRate = 48_000

// recordedAudio is the decoded audio of a recording.
type recordedAudio struct {
	started time.Time
	samples []int16
}

// recording waits until a room's recording is stored, and decodes it.
func (r *repairRig) recording(room string) recordedAudio {
	const api = "http://127.0.0.1:9090/api/v1/recordings"
	var list struct {
		Recordings []struct {
			ID, State string
			Started   time.Time
		}
	}
	r.must(lab.Eventually(r.Context(), 20*time.Second, func(ctx context.Context) error {
		body, err := r.lab.Node("a").Get(ctx, api+"?room="+room)
		if err != nil {
			return err
		}
		if json.Unmarshal(body, &list) != nil || len(list.Recordings) != 1 || list.Recordings[0].State != "ready" {
			return fmt.Errorf("the recordings are %s, want one that is ready", body)
		}
		return nil
	}))
	file, err := r.lab.Node("a").Get(r.Context(), api+"/"+list.Recordings[0].ID+"/video.webm")
	r.must(err)
	ffmpeg := exec.Command("ffmpeg", "-i", "-", "-vn", "-ac", "1", "-ar", fmt.Sprint(sampleRate), "-f", "s16le", "-")
	ffmpeg.Stdin = bytes.NewReader(file)
	pcm, err := ffmpeg.Output()
	r.must(err)
	audio := recordedAudio{list.Recordings[0].Started, make([]int16, len(pcm)/2)}
	_, err = binary.Decode(pcm, binary.LittleEndian, audio.samples)
	r.must(err)
	return audio
}

// damaged returns the share of a window's 20 ms frames in which a participant's tone has lost a quarter of its usual
// amplitude. A file does not say what was concealed, but concealment fades.
func (a recordedAudio) damaged(participant uint8, start time.Time, window time.Duration) float64 {
	const minAmplitude = 1000
	first := int(start.Sub(a.started).Seconds() * sampleRate)
	end := first + int(window.Seconds()*sampleRate)
	if first < 0 || end > len(a.samples) {
		return 1
	}
	var amplitudes []float64
	for frame := range slices.Chunk(a.samples[first:end], sampleRate/50) {
		var sum complex128
		for n, sample := range frame {
			sum += cmplx.Rect(float64(sample), 2*math.Pi*picture.Tone(participant)*float64(n)/sampleRate)
		}
		amplitudes = append(amplitudes, 2*cmplx.Abs(sum)/float64(len(frame)))
	}
	slices.Sort(amplitudes)
	faint, _ := slices.BinarySearch(amplitudes, max(0.75*amplitudes[len(amplitudes)/2], minAmplitude))
	return float64(faint) / float64(len(amplitudes))
}
