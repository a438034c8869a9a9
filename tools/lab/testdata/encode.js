// Encoders for the clips that clients without a browser replay. Each returns frames as { data: base64, key, temporal }.
(() => {
  async function encode(Encoder, config, count, input, options) {
    const frames = [];
    const encoder = new Encoder({
      output(chunk, metadata) {
        const bytes = new Uint8Array(chunk.byteLength);
        chunk.copyTo(bytes);
        const data = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''));
        frames.push({ data, key: chunk.type === 'key', temporal: metadata?.svc?.temporalLayerId ?? 0 });
      },
      error: (error) => console.error(error), // flush rejects too
    });
    encoder.configure(config);
    for (let n = 0; n < count; n++) {
      const frame = input(n);
      encoder.encode(frame, options?.(n));
      frame.close();
      while (encoder.encodeQueueSize > 4) await new Promise((resolve) => encoder.addEventListener('dequeue', resolve, { once: true }));
    }
    await encoder.flush();
    encoder.close();
    return frames;
  }

  // vp8 encodes waves that drift under fresh grain. The grain takes whatever bitrate the encoder has left, and is coarse and faint
  // enough for the encoder not to overshoot.
  async function vp8({ height, fps, bitrate, temporalLayers, seconds }) {
    const width = (height * 16) / 9;
    const planes = new Uint8Array((width * height * 3) / 2).fill(128);
    let seed = 1;
    const random = () => (seed = (Math.imul(seed, 1664525) + 1013904223) >>> 0) / 2 ** 32;
    const paint = (n) => {
      const waves = Array.from({ length: width }, (_, x) => 50 * Math.sin((x + 2 * n) / 23));
      let grain;
      for (let y = 0; y < height; y++) {
        if (y % 8 === 0) grain = Array.from({ length: width / 8 }, () => 128 + 20 * (random() - 0.5));
        const swell = Math.sin(y / 17);
        for (let x = 0; x < width; x++) planes[y * width + x] = grain[x >> 3] + swell * waves[x];
      }
      return new VideoFrame(planes, { format: 'I420', codedWidth: width, codedHeight: height, timestamp: (n * 1e6) / fps, duration: 1e6 / fps });
    };
    const config = {
      codec: 'vp8', width, height, framerate: fps, bitrate, bitrateMode: 'constant', latencyMode: 'realtime', scalabilityMode: `L1T${temporalLayers}`,
    };
    const warmUp = 24; // frames in which the rate control settles
    const frames = await encode(VideoEncoder, config, warmUp + seconds * fps, paint, (n) => ({ keyFrame: n === warmUp }));
    return frames.slice(warmUp);
  }

  // opus encodes a second of a tone in frames of 20 ms.
  function opus() {
    const [sampleRate, numberOfFrames] = [48000, 960];
    const data = Float32Array.from({ length: numberOfFrames }, (_, k) => 0.2 * Math.sin((2 * Math.PI * 400 * k) / sampleRate));
    return encode(AudioEncoder, { codec: 'opus', sampleRate, numberOfChannels: 1, bitrate: 32000, bitrateMode: 'constant' }, 50,
      (n) => new AudioData({ format: 'f32', sampleRate, numberOfFrames, numberOfChannels: 1, timestamp: n * 20000, data }));
  }

  return { vp8, opus };
})()
