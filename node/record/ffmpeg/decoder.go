package ffmpeg

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/atoll-mesh/atoll/node/record/bitstream"
)

const (
	// A participant chooses the size, and may send frames that do not decode.
	decoderOptions = "-protocol_whitelist pipe -f ivf -probesize 32 -analyzeduration 1 -fpsprobesize 0 -max_pixels 16777216 " +
		"-threads 1 -i pipe:0 -copyts -max_error_rate 1 -filter_threads 1 -enc_time_base 1:1000 -pix_fmt yuv420p -flush_packets 1"
	// Raw video has no timestamps, so a filter prints them.
	printTimes = `,metadata=mode=add:key=a:value=b,metadata=mode=print:direct=1:file='pipe\:3'`
	// The threads of libvpx wait for each other by spinning, which stalls them at a busy node.
	vp8Options = "-c:v libvpx -deadline realtime -cpu-used 6 -lag-in-frames 0 -auto-alt-ref 0 -threads 1 -crf 10 -qmin 4 -qmax 40 -g 150 -f ivf"

	ivfHeaderSize = 32
	maxVP8Size    = 8 << 20
)

// ErrNotYet says that a decoder has no frame so far.
var ErrNotYet = errors.New("the next frame is not decoded yet")

var fourCCs = map[bitstream.Codec]string{bitstream.VP8: "VP80", bitstream.H264: "H264", bitstream.AV1: "AV01"}

// Decoder turns one video into another of a fixed size, frame by frame. The picture keeps its shape, between black bars. One goroutine may call
// Write and End while another reads.
type Decoder struct {
	process *process
	timeout time.Duration // for a frame that is due

	header []byte // until it is written
	isAV1  bool
	nextAt time.Duration

	framesFile, timesFile *os.File
	frames, times         *bufio.Reader
	due                   *time.Duration // of the next picture, once that is known
	skip                  int            // bytes of the output's header
}

// Decode starts a decoder whose frames are read with [Decoder.NextTime] and [Decoder.ReadRaw]. The caller must close it.
func (t *Tool) Decode(ctx context.Context, from bitstream.Codec, size bitstream.Size) (*Decoder, error) {
	return t.startDecoder(ctx, from, size, printTimes, "-threads 1 -f rawvideo") // more threads would hold the last frame back
}

// ToVP8 starts a decoder whose frames are read with [Decoder.ReadVP8]. The caller must close it.
func (t *Tool) ToVP8(ctx context.Context, from bitstream.Codec, size bitstream.Size, rate int) (*Decoder, error) {
	const bitsPerPixel = 0.15
	limit := int(bitsPerPixel * float64(size.Width*size.Height*rate))
	return t.startDecoder(ctx, from, size, "", fmt.Sprintf("-b:v %d %s", max(limit, 500_000), vp8Options))
}

func (t *Tool) startDecoder(ctx context.Context, from bitstream.Codec, size bitstream.Size, filters, output string) (*Decoder, error) {
	if fourCCs[from] == "" {
		return nil, fmt.Errorf("decode video: %v is not supported", from)
	}
	passthrough, err := t.passthrough(ctx)
	if err != nil {
		return nil, err
	}
	fit := fmt.Sprintf("min(%d/iw,%d/ih)", size.Width, size.Height)
	// VP8 is always BT.601, and encoders mostly send BT.709. The second scale converts fewer pixels than the first would.
	filters = fmt.Sprintf("scale=w='max(2,2*round(iw*%[1]s/2))':h='max(2,2*round(ih*%[1]s/2))',scale=out_color_matrix=bt601:out_range=tv,format=yuv420p,"+
		"pad=%[2]d:%[3]d:-1:-1,setsar=1%[4]s", fit, size.Width, size.Height, filters)
	args := slices.Concat(strings.Fields(decoderOptions), []string{passthrough, "passthrough", "-vf", filters, "-s", fmt.Sprintf("%dx%d", size.Width, size.Height)},
		strings.Fields(output), []string{"-protocol_whitelist", "pipe", "pipe:1"})

	frames, framesEnd, framesErr := os.Pipe()
	times, timesEnd, timesErr := os.Pipe()
	defer func() { _, _ = framesEnd.Close(), timesEnd.Close() }()
	d := &Decoder{
		timeout: t.export.read, header: ivfHeader(from), isAV1: from == bitstream.AV1, skip: ivfHeaderSize,
		framesFile: frames, timesFile: times, frames: bufio.NewReader(frames), times: bufio.NewReader(times),
	}
	if err = cmp.Or(framesErr, timesErr); err == nil {
		// Its input waits for as long as nobody needs its output.
		d.process, err = start(ctx, job{path: t.path, args: args, stdout: framesEnd, extra: timesEnd, timeouts: timeouts{read: 1000 * time.Hour, exit: t.stream.exit}})
	}
	if err != nil {
		_, _ = frames.Close(), times.Close()
		return nil, fmt.Errorf("decode %v: %w", from, err)
	}
	return d, nil
}

// passthrough returns the name of the option that keeps ffmpeg from dropping and repeating frames. Version 5.1 has renamed it.
func (t *Tool) passthrough(ctx context.Context) (string, error) {
	if name := t.passthroughOption.Load(); name != nil {
		return *name, nil
	}
	var help bytes.Buffer
	p, err := start(ctx, job{path: t.path, args: []string{"-h", "long"}, stdout: &help, timeouts: t.export})
	if err == nil {
		err = p.Close()
	}
	if err != nil {
		return "", fmt.Errorf("read the options of ffmpeg: %w", err)
	}
	name := "-vsync"
	if strings.Contains(help.String(), "\n-fps_mode") {
		name = "-fps_mode"
	}
	t.passthroughOption.Store(&name)
	return name, nil
}

// ivfHeader leaves the size to the frames.
func ivfHeader(id bitstream.Codec) []byte {
	b := append([]byte("DKIF\x00\x00\x20\x00"+fourCCs[id]), 0, 0, 0, 0)
	b = binary.LittleEndian.AppendUint32(binary.LittleEndian.AppendUint32(b, 1000), 1) // milliseconds
	return append(b, make([]byte, ivfHeaderSize-len(b))...)
}

// Write passes on a frame. The first must be a keyframe.
func (d *Decoder) Write(f bitstream.Frame) error {
	var prefix string
	if d.isAV1 {
		prefix = "\x12\x00" // a temporal delimiter
	}
	at := max(f.At, d.nextAt)
	b := binary.LittleEndian.AppendUint32(d.header, uint32(len(prefix)+len(f.Data)))
	b = append(append(binary.LittleEndian.AppendUint64(b, uint64(at.Milliseconds())), prefix...), f.Data...)
	d.header = b[:0]
	d.nextAt = at + time.Millisecond
	_, err := d.process.Write(b)
	return err
}

// End says that no more frames come.
func (d *Decoder) End() { _ = d.process.stdin.Close() }

// NextTime returns the time of the next picture, or io.EOF after the last. With a wait above 0, it returns [ErrNotYet] after that time.
func (d *Decoder) NextTime(wait time.Duration) (time.Duration, error) {
	for d.due == nil {
		_ = d.timesFile.SetReadDeadline(time.Now().Add(cmp.Or(wait, d.timeout))) // fails only if the read does
		if _, err := d.times.Peek(1); wait > 0 && errors.Is(err, os.ErrDeadlineExceeded) {
			return 0, ErrNotYet
		} else if err != nil {
			return 0, d.cause(err)
		}
		_ = d.timesFile.SetReadDeadline(time.Now().Add(d.timeout))
		line, err := d.times.ReadSlice('\n')
		if err != nil {
			return 0, d.cause(err)
		}
		var number, ms int64
		if _, err := fmt.Sscanf(string(line), "frame:%d pts:%d", &number, &ms); err == nil {
			d.due = new(time.Duration(ms) * time.Millisecond)
		}
	}
	return *d.due, nil
}

// ReadRaw fills pixels with the picture that NextTime has announced.
func (d *Decoder) ReadRaw(pixels []byte) error {
	d.due = nil
	return d.read(pixels)
}

// ReadVP8 returns the next frame, or io.EOF after the last.
func (d *Decoder) ReadVP8() (bitstream.Frame, error) {
	header := make([]byte, d.skip+12)
	if err := d.read(header); err != nil {
		return bitstream.Frame{}, err
	}
	header = header[d.skip:]
	d.skip = 0
	size := binary.LittleEndian.Uint32(header)
	if size == 0 || size > maxVP8Size {
		return bitstream.Frame{}, fmt.Errorf("ffmpeg wrote a frame of %d bytes", size)
	}
	f := bitstream.Frame{At: time.Duration(binary.LittleEndian.Uint64(header[4:])) * time.Millisecond, Codec: bitstream.VP8, Data: make([]byte, size)}
	err := d.read(f.Data)
	f.Keyframe = f.Data[0]&1 == 0
	return f, err
}

func (d *Decoder) read(b []byte) error {
	_ = d.framesFile.SetReadDeadline(time.Now().Add(d.timeout)) // fails only if the read does
	if _, err := io.ReadFull(d.frames, b); err != nil {
		return d.cause(err)
	}
	return nil
}

// cause returns io.EOF only if ffmpeg has ended well.
func (d *Decoder) cause(err error) error {
	if errors.Is(err, os.ErrDeadlineExceeded) {
		d.process.kill(errStalled)
	}
	return cmp.Or(d.process.Close(), io.EOF)
}

// Close ends the decoder at once, and with it a Write that is blocked.
func (d *Decoder) Close() {
	d.process.kill(context.Canceled)
	_, _ = d.framesFile.Close(), d.timesFile.Close()
}
