//go:build load && linux

package transcription

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/pion/webrtc/v4/pkg/media/oggreader"
)

const (
	librivox     = "/usr/share/pocketsphinx/test/data/librivox/"
	prompts      = "/usr/share/asterisk/sounds/en_US_f_Allison/"
	promptsTexts = "/usr/share/doc/asterisk-core-sounds-en/core-sounds-en.txt.gz"
)

// clip is a file of recorded speech.
type clip struct{ path, text string }

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// corpus returns two voices from Debian's packages.
func corpus(t *testing.T) (all []clip) {
	lines, err := os.ReadFile(librivox + "transcription")
	if err != nil {
		t.Skipf("make install-long installs it: %v", err)
	}
	for _, found := range regexp.MustCompile(`<s>(.*)</s> \((.*)\)`).FindAllStringSubmatch(string(lines), -1) {
		all = append(all, clip{librivox + found[2] + ".wav", found[1]})
	}
	packed, err := os.ReadFile(promptsTexts)
	check(t, err)
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	check(t, err)
	lines, err = io.ReadAll(unpacked)
	check(t, err)
	const chosen = `(?m)^(basic-pbx-ivr-main|confbridge-mute-extended|demo-echotest|queue-periodic-announce|tt-allbusy):(.*)`
	for _, found := range regexp.MustCompile(chosen).FindAllStringSubmatch(string(lines), -1) {
		all = append(all, clip{prompts + found[1] + ".g722", found[2]})
	}
	if len(all) != 10 {
		t.Fatalf("the corpus is %v", all)
	}
	return all
}

func (c clip) convert(t *testing.T, arguments ...string) []byte {
	out, err := exec.CommandContext(t.Context(), "ffmpeg", slices.Concat([]string{"-v", "error", "-i", c.path, "-ac", "1"}, arguments, []string{"-"})...).Output()
	check(t, err)
	return out
}

// sounds returns the clip and a second of pause as a browser sends them: from libopus, at 32 kbit/s with error correction.
func (c clip) sounds(t *testing.T) (all []sound) {
	const pause = "apad=pad_dur=1"
	raw := c.convert(t, "-af", pause, "-ar", "48000", "-f", "f32le")
	pcm := make([]float32, len(raw)/4)
	_, err := binary.Decode(raw, binary.LittleEndian, pcm)
	check(t, err)
	ogg, _, err := oggreader.NewWith(bytes.NewReader(c.convert(t, "-af", pause, "-ar", "48000",
		"-c:a", "libopus", "-b:a", "32k", "-application", "voip", "-fec", "1", "-packet_loss", "5", "-page_duration", "1", "-f", "ogg")))
	check(t, err)
	_, _, err = ogg.ParseNextPage() // the tags
	check(t, err)
	for samples := range slices.Chunk(pcm, frameSamples) {
		payload, _, err := ogg.ParseNextPage()
		check(t, err)
		all = append(all, sound{payload, levelOf(samples)})
	}
	return all
}

// wordErrors returns the substitutions, deletions and insertions, in per cent of the words that were said.
func wordErrors(said, read string) float64 {
	split := func(text string) []string {
		return regexp.MustCompile(`[a-z']+`).FindAllString(strings.ToLower(text), -1)
	}
	want, got := split(said), split(read)
	row := make([]int, len(got)+1)
	for j := range row {
		row[j] = j
	}
	for _, word := range want {
		diagonal := row[0]
		row[0]++
		for j := range got {
			if word != got[j] {
				diagonal++
			}
			diagonal, row[j+1] = row[j+1], min(diagonal, row[j]+1, row[j+1]+1)
		}
	}
	return 100 * float64(row[len(got)]) / float64(len(want))
}

// startPocketsphinx returns its URL.
func startPocketsphinx(t *testing.T) string {
	command := exec.CommandContext(t.Context(), "../../../tools/speech-server.py")
	command.Stderr = os.Stderr
	out, err := command.StdoutPipe()
	check(t, err)
	check(t, command.Start())
	t.Cleanup(func() { _ = command.Wait() }) // the context has killed it
	url, err := bufio.NewReader(out).ReadString('\n')
	check(t, err)
	return strings.TrimSpace(url)
}
