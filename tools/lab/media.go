//go:build linux

package lab

import (
	_ "embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"

	"github.com/atoll-mesh/atoll/tools/lab/picture"
)

// Media configures a browser's fake camera and microphone. getUserMedia is replaced before the page's own scripts run,
// so the product is unaware of it.
type Media struct {
	// Participant, from 1 to 31, selects the test pattern and tone. 0 keeps the browser's own fake devices.
	Participant uint8
	// Device keeps the browser's own fake camera, whose frames carry no identity and do not depend on the page's main thread.
	Device bool
	// Clock paints the wall clock into each frame, for Video.Latency. Otherwise frames carry an identity, for
	// Video.Identity; they come from a file in Chromium and from a canvas in Firefox.
	Clock bool
	// Format of the video; the zero value is picture.Standard.
	Format picture.Format
	// Screen selects the test pattern of a screen share, which is a canvas of 1280x720 at 15 fps without audio. 0 keeps
	// the browser's own getDisplayMedia, which waits for the user's choice.
	Screen uint8
	// E2EE enables end-to-end encryption. Chromium only.
	E2EE bool
}

var screen = picture.Format{Width: 1280, Height: 720, FPS: 15}

// Limits of a video file. At 640x360 and 30 fps it lasts 4.3 s.
const (
	fileFrames = 128
	fileSize   = 64 << 20
)

var (
	//go:embed browser/scripts/connections.js
	connectionsScript string
	//go:embed browser/scripts/config.js
	configScript string
	//go:embed browser/scripts/sealed.js
	e2eeScript string
	//go:embed browser/scripts/media.js
	mediaScript string
	//go:embed browser/scripts/judge.js
	judgeScript string
)

// prepare returns the camera's video file, if any, and the scripts that the page needs.
func (m Media) prepare(l *Lab, engine string) (camera string, scripts []string, err error) {
	scripts = []string{script(connectionsScript, nil), script(configScript, nil), script(judgeScript, nil)}
	if m.E2EE {
		scripts = append(scripts, script(e2eeScript, nil))
	}
	if m.Participant == 0 && m.Screen == 0 {
		return "", scripts, nil
	}
	if max(m.Participant, m.Screen) >= picture.Tones {
		return "", nil, fmt.Errorf("participant %d, screen %d: want less than %d", m.Participant, m.Screen, picture.Tones)
	}
	if m.Format == (picture.Format{}) {
		m.Format = picture.Standard
	}
	config := map[string]any{"blocks": picture.Blocks, "stripHeight": picture.StripHeight}
	if m.Participant > 0 {
		config["hertz"] = picture.Tone(m.Participant)
		switch {
		case m.Device:
		case m.Clock:
			config["camera"] = canvas(m.Participant, m.Format, true)
		case engine == "firefox": // cannot capture from a file
			config["camera"] = canvas(m.Participant, m.Format, false)
		default:
			camera, err = l.videoFile(m)
		}
	}
	if m.Screen > 0 {
		config["screen"] = canvas(m.Screen, screen, false)
	}
	return camera, append(scripts, script(mediaScript, config)), err
}

// canvas returns the configuration of a canvas video source.
func canvas(participant uint8, f picture.Format, clock bool) map[string]any {
	c := picture.Colour(participant)
	return map[string]any{
		"participant": participant, "clock": clock, "colour": fmt.Sprintf("rgb(%d,%d,%d)", c.R, c.G, c.B),
		"width": f.Width, "height": f.Height, "fps": f.FPS,
	}
}

// videoFile writes a participant's video file, unless it exists.
func (l *Lab) videoFile(m Media) (string, error) {
	f := m.Format
	path := filepath.Join(l.Folder("media"), fmt.Sprintf("%d-%dx%d-%d-%v-%d.y4m", m.Participant, f.Width, f.Height, f.FPS, f.Noise, f.NoiseRows))
	l.videoFileMu.Lock()
	defer l.videoFileMu.Unlock()
	if _, err := os.Stat(path); err == nil {
		return path, nil
	}
	file, err := os.Create(path)
	if err != nil {
		return "", fmt.Errorf("write video file: %w", err)
	}
	defer file.Close()
	frames := min(fileFrames, fileSize/(f.Width*f.Height*3/2))
	if err := picture.WriteY4M(file, f, m.Participant, frames); err != nil {
		return "", err
	}
	return path, file.Close()
}

// script returns JavaScript that calls a function with a JSON argument.
func script(function string, argument any) string {
	config, err := json.Marshal(argument)
	if err != nil {
		panic(fmt.Sprintf("marshal script argument: %v", err)) // only maps of numbers and strings come here
	}
	return "(" + function + "\n)(" + string(config) + ");"
}
