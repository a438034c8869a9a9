// Encodes a looping clip of a drawn face as VP8, with enough grain to fill the bitrate. Returns the frames in base64.
async ({ hue, height, bitrate, frames, fps }) => {
  const width = (height * 16) / 9;
  const canvas = new OffscreenCanvas(width, height);
  const pen = canvas.getContext('2d');
  const ellipse = (colour, x, y, rx, ry) => {
    pen.fillStyle = colour;
    pen.beginPath();
    pen.ellipse(width / 2 + x * height, y * height, rx * height, ry * height, 0, 0, 2 * Math.PI);
    pen.fill();
  };
  const encoded = [];
  const encoder = new VideoEncoder({
    output: (chunk) => {
      const bytes = new Uint8Array(chunk.byteLength);
      chunk.copyTo(bytes);
      encoded.push(bytes.toBase64());
    },
    error: console.error,
  });
  encoder.configure({ codec: 'vp8', width, height, bitrate, framerate: fps, bitrateMode: 'constant' });
  for (let frame = 0; frame < frames; frame++) {
    const sway = 0.02 * Math.sin((2 * Math.PI * frame) / frames);
    pen.fillStyle = `hsl(${hue + 40} 15% 65%)`;
    pen.fillRect(0, 0, width, height);
    for (let grain = 0; grain < height; grain++) {
      pen.fillStyle = `hsl(${hue + 40} 15% ${55 + Math.random() * 20}%)`;
      pen.fillRect(Math.random() * width, Math.random() * height, 5, 5);
    }
    ellipse(`hsl(${hue} 45% 38%)`, sway, 1.1, 0.55, 0.38);
    ellipse('#33231b', sway, 0.4, 0.17, 0.21);
    ellipse(`hsl(24 45% ${45 + (hue % 35)}%)`, sway, 0.48, 0.15, 0.2);
    for (const x of [-0.06, 0.06]) {
      ellipse('white', sway + x, 0.44, 0.028, 0.016);
      ellipse('black', sway + x, 0.44, 0.012, 0.013);
    }
    ellipse('#8a3a35', sway, 0.58, 0.05, 0.018);
    const image = new VideoFrame(canvas, { timestamp: (frame * 1e6) / fps, duration: 1e6 / fps });
    encoder.encode(image, { keyFrame: frame === 0 });
    image.close();
  }
  await encoder.flush();
  return encoded;
}
