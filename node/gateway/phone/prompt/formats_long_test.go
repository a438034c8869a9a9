//go:build long

package prompt

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/atoll-mesh/atoll/node/gateway/phone/menu"
)

func TestFilesOfFFmpeg(t *testing.T) {
	source := filepath.Join(folder(t, map[string]string{"tone.wav": wav(48000, 1)}), "tone.wav")
	for options, refusal := range map[string]string{
		"-f wav -c:a pcm_u8 -ar 11025": "", "-f wav -c:a pcm_s24le -ar 96000": "", "-f wav -c:a pcm_s32le -rf64 always": "",
		"-f wav -c:a pcm_f32le -ar 44100": "", "-f wav -c:a pcm_f64le -write_bext 1": "", "-f wav -c:a pcm_alaw -ar 8000 -ac 1": "",
		"-f wav -c:a pcm_mulaw -ar 8000 -ac 1": "", "-f opus -b:a 256k": "", "-f opus -ac 1 -b:a 32k -frame_duration 120": "",

		"-f mp3": "MP3", "-f ipod": "M4A", "-f flac": "FLAC", "-f ogg -c:a libvorbis": "Vorbis", "-f aiff": "AIFF", "-f webm": "WebM",
		"-f wav -c:a adpcm_ms": "compressed WAV", "-f s16le": "not audio in a known format",
	} {
		t.Run(options, func(t *testing.T) {
			dir := t.TempDir()
			args := append(append([]string{"-i", source}, strings.Fields(options)...), filepath.Join(dir, "welcome.wav"))
			if out, err := exec.CommandContext(t.Context(), "ffmpeg", args...).CombinedOutput(); err != nil {
				t.Fatalf("%v: %s", err, out)
			}
			switch l, err := Load(dir); {
			case err == nil && refusal == "":
				checkTone(t, l.Voice("en", 8000), menu.Welcome)
			case err == nil || refusal == "" || !strings.Contains(err.Error(), refusal):
				t.Errorf("got %v, want %q", err, refusal)
			}
		})
	}
}
