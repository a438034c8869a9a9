//go:build load && linux

package recorded_test

import (
	"cmp"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/pion/ice/v4"
	"github.com/pion/webrtc/v4"
	"github.com/pion/webrtc/v4/pkg/media"
	"github.com/pion/webrtc/v4/pkg/media/ivfreader"

	"github.com/atoll-mesh/atoll/tools/load"
	"github.com/atoll-mesh/atoll/tools/load/actor"
	"github.com/atoll-mesh/atoll/tools/load/recorded"
	"github.com/atoll-mesh/atoll/tools/load/recorded/judge"
	"github.com/atoll-mesh/atoll/tools/load/udppool"
)

const (
	host, encoder = 0, 1 // roles
	// An encoder loops a clip of two turns. It ignores requests for keyframes, and sends one every 2 s.
	encoderTurn = 6 * time.Second
	keyframes   = 2 * time.Second
)

// sender makes a clip in which the encoder is quiet for a while at first, and returns its path and what begins to send it.
type sender func(t *testing.T, quiet time.Duration) (clip string, start func(url, key string))

func encodeClip(t *testing.T, name, graph, options string) string {
	path := filepath.Join(t.TempDir(), name)
	command(t, strings.Fields(fmt.Sprintf("ffmpeg -v error -filter_complex %s -t %g -g %d -pix_fmt yuv420p %s %s",
		graph, 2*encoderTurn.Seconds(), keyframes/actor.FrameTime, options, path))...)
	return path
}

func sendH264(t *testing.T, quiet time.Duration) (string, func(url, key string)) {
	ffmpeg := need(t, cmp.Or(os.Getenv("ATOLL_WHIP_FFMPEG"), "/opt/atoll-lab/ffmpeg/bin/ffmpeg"))
	role := actor.Roles[encoder]
	clip := encodeClip(t, "clip.mkv", fmt.Sprintf("%s;%s,volume='gte(t,%g)':eval=frame[v];anoisesrc=r=48000:a=0.004:seed=1[n];[v][n]amix=normalize=0",
		role.VideoGraph(encoder), role.VoiceGraph(), quiet.Seconds()), "-c:v libx264 -preset superfast -profile:v high -bf 0 -sc_threshold 0 -b:v 500k -c:a libopus -ac 2")
	return clip, func(url, key string) {
		p, err := load.Spawn("encoder", nil, ffmpeg, "-v", "warning", "-nostdin", "-re", "-stream_loop", "-1", "-i", clip, "-c", "copy",
			"-f", "whip", "-handshake_timeout", "20000", "-ts_buffer_size", "4000000", "-authorization", key, url)
		check(t, err)
		t.Cleanup(func() {
			_ = p.Stop() // ffmpeg takes the end of its session for an error
			if t.Failed() {
				t.Logf("the encoder said: %s", p.Log())
			}
		})
	}
}

// sendAV1 sends as OBS does, without a dependency descriptor. ffmpeg's WHIP has no AV1.
func sendAV1(t *testing.T, quiet time.Duration) (string, func(url, key string)) {
	clip := encodeClip(t, "clip.ivf", actor.Roles[encoder].VideoGraph(encoder), "-c:v libaom-av1 -usage realtime -cpu-used 8 -lag-in-frames 0 -b:v 500k")
	file, err := os.Open(clip)
	check(t, err)
	defer func() { check(t, file.Close()) }()
	reader, _, err := ivfreader.NewWith(file)
	check(t, err)
	frames := make([][]byte, 2*encoderTurn/actor.FrameTime)
	for i := range frames {
		frames[i], _, err = reader.ParseNextFrame()
		check(t, err)
	}
	sound := slices.Clone(clips(t)[encoder].Voice)
	copy(sound, clips(t)[encoder].Noise[:2*quiet/actor.FrameTime])
	return clip, func(url, key string) {
		video, audio := publish(t, url, key)
		var sending sync.WaitGroup
		t.Cleanup(sending.Wait)
		sending.Go(func() {
			// A write fails only when the connection is closed.
			for n, began := 0, time.Now(); t.Context().Err() == nil; n++ {
				time.Sleep(time.Until(began.Add(time.Duration(n) * actor.FrameTime / 2)))
				if n%2 == 0 {
					_ = video.WriteSample(media.Sample{Data: frames[n/2%len(frames)], Duration: actor.FrameTime})
				}
				_ = audio.WriteSample(media.Sample{Data: sound[n%len(sound)], Duration: actor.FrameTime / 2})
			}
		})
	}
}

// publish returns when a WHIP session with AV1 and Opus is connected.
func publish(t *testing.T, url, key string) (video, audio *webrtc.TrackLocalStaticSample) {
	var settings webrtc.SettingEngine
	settings.SetIncludeLoopbackCandidate(true)
	settings.SetIPFilter(net.IP.IsLoopback)
	settings.SetICEMulticastDNSMode(ice.MulticastDNSModeDisabled)
	pc, err := webrtc.NewAPI(webrtc.WithSettingEngine(settings)).NewPeerConnection(webrtc.Configuration{})
	check(t, err)
	t.Cleanup(func() { check(t, pc.Close()) })
	add := func(kind, codec string) *webrtc.TrackLocalStaticSample {
		track, err := webrtc.NewTrackLocalStaticSample(webrtc.RTPCodecCapability{MimeType: codec}, kind, "studio")
		check(t, err)
		_, err = pc.AddTransceiverFromTrack(track, webrtc.RTPTransceiverInit{Direction: webrtc.RTPTransceiverDirectionSendonly})
		check(t, err)
		return track
	}
	audio, video = add("audio", webrtc.MimeTypeOpus), add("video", webrtc.MimeTypeAV1)
	check(t, pc.GetTransceivers()[1].SetCodecPreferences([]webrtc.RTPCodecParameters{
		{RTPCodecCapability: webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeAV1, ClockRate: 90000}},
	}))
	offer, err := pc.CreateOffer(nil)
	check(t, err)
	check(t, pc.SetLocalDescription(offer))
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, strings.NewReader(offer.SDP))
	check(t, err)
	request.Header = http.Header{"Content-Type": {"application/sdp"}, "Authorization": {"Bearer " + key}}
	response, err := http.DefaultClient.Do(request)
	check(t, err)
	defer func() { check(t, response.Body.Close()) }()
	answer, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != http.StatusCreated {
		t.Fatalf("the offer gets %s, %s: %v", response.Status, answer, err)
	}
	check(t, pc.SetRemoteDescription(webrtc.SessionDescription{Type: webrtc.SDPTypeAnswer, SDP: string(answer)}))
	check(t, recorded.Await(t.Context(), 20*time.Second, func() error {
		if state := pc.ConnectionState(); state != webrtc.PeerConnectionStateConnected {
			return fmt.Errorf("the encoder is %v", state)
		}
		return nil
	}))
	return video, audio
}

// recordEncoder records the time from 3 s to 17 s after the encoder's start. A host with a camera has the first and the third turn.
func recordEncoder(t *testing.T, at node, send sender, camera bool) (m *meeting, clip string) {
	quiet, wait := time.Duration(0), time.Hour
	if camera {
		quiet, wait = encoderTurn, time.Second
	}
	clip, start := send(t, quiet)
	pool, err := udppool.NewPool()
	check(t, err)
	t.Cleanup(pool.Close)
	script := actor.Script{Origin: time.Now().Add(wait), Turn: encoderTurn, People: 2}
	held, err := recorded.Follow(t.Context(), "play", script, recorded.Seat{Node: at.Node, Config: actor.Config{Clips: clips(t), NoCamera: !camera, Network: pool}})
	check(t, err)
	t.Cleanup(held.End)
	key, err := held.StreamKey(t.Context(), at.Domain)
	check(t, err)
	if camera {
		time.Sleep(time.Until(script.Origin))
	}
	start(at.Site+"/whip/play", key)
	time.Sleep(3 * time.Second)
	m = &meeting{Meeting: held, t: t}
	m.record()
	m.until(14 * time.Second)
	m.stop()
	m.ready(at, 0)
	return m, clip
}

// wantScenes checks that a file shows the roles one after the other, in motion and with lip sync. It may wait for a first keyframe.
func (m *meeting) wantScenes(film *judge.Film, codec string, roles ...int) {
	t, name := m.t, filepath.Base(film.Path)
	if !slices.Contains(film.Codecs, codec) {
		t.Errorf("%s has %v, want %s", name, film.Codecs, codec)
	}
	if want := m.truth.Recorded.Length(); (film.Length - want).Abs() > time.Second {
		t.Errorf("%s lasts %v, want %v", name, film.Length, want)
	}
	var shown []int
	last := keyframes
	for _, f := range film.Frames {
		if f.Role == actor.Nobody && len(shown) == 0 && f.At < keyframes+time.Second/2 {
			continue
		}
		if f.At-last > time.Second/2 {
			t.Errorf("%s has no frame from %v to %v", name, last, f.At)
		}
		shown, last = append(shown, f.Role), f.At
	}
	if shown = slices.Compact(shown); !slices.Equal(shown, roles) || film.Length-last > time.Second/2 {
		t.Errorf("%s shows the roles %v until %v, want %v", name, shown, last, roles)
	}
	for _, role := range roles[:min(len(roles), 2)] {
		s := film.LipSync(role, 0)
		t.Logf("%s: %s's sound is %v late (%d flashes)", name, actor.Roles[role].Name, s.Median, s.Pairs)
		if err := s.Err(); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// wantCopy checks that the encoder's frames in a file decode to exactly the pictures that it has sent.
func wantCopy(t *testing.T, film *judge.Film, clip string) {
	sums := func(path string) (all []string) {
		for line := range strings.Lines(command(t, "ffmpeg", "-v", "error", "-i", path, "-an", "-autoscale", "0", "-fps_mode", "passthrough", "-enc_time_base", "1:90000", "-f", "framemd5", "-")) {
			if fields := strings.Fields(line); line[0] != '#' {
				all = append(all, fields[len(fields)-1])
			}
		}
		return all
	}
	sent := sums(clip)
	for i, sum := range sums(film.Path) {
		if f := film.Frames[i]; f.Role == encoder && !slices.Contains(sent, sum) {
			t.Errorf("the frame at %v of %s is none that was sent", f.At, filepath.Base(film.Path))
			return
		}
	}
}

func TestEncoder(t *testing.T) {
	for _, c := range []struct {
		name       string
		send       sender
		camera     bool
		webm, play string // the codec of the WebM, and the file that is ready sooner
	}{
		{"H264", sendH264, false, "vp8", "video.mp4"},
		{"AV1", sendAV1, false, "av1", "video.webm"},
		{"H264AndCamera", sendH264, true, "vp8", "video.webm"},
		{"AV1AndCamera", sendAV1, true, "vp8", "video.webm"},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := loneNode(t, t.TempDir(), "--ffmpeg", need(t, "ffmpeg"))
			m, clip := recordEncoder(t, n, c.send, c.camera)
			if info, err := m.link(n).Ready(t.Context()); err != nil || !info.Converted || info.Play != c.play {
				t.Errorf("the recording is %+v, want it converted, and %s to play: %v", info, c.play, err)
			}
			roles := []int{encoder}
			if c.camera {
				roles = []int{host, encoder, host}
			}
			for name, codec := range map[string]string{"video.webm": c.webm, "video.mp4": "h264"} {
				film := m.decode(m.download(n, name))
				m.wantScenes(film, codec, roles...)
				if !c.camera && name == c.play {
					wantCopy(t, film, clip)
				}
			}
		})
	}
}

func TestAV1NeedsNoFFmpeg(t *testing.T) {
	n := loneNode(t, t.TempDir())
	m, clip := recordEncoder(t, n, sendAV1, false)
	film := m.decode(m.download(n, "video.webm"))
	m.wantScenes(film, "av1", encoder)
	wantCopy(t, film, clip)
}
