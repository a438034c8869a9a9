// A syllable is 20 ms of an onset tone and 180 ms of a high one, followed by a low one. The onset has a tone of its own because a jitter
// buffer stretches audio, which could make up for a clipped start.
(() => {
  const [ONSET, HIGH, LOW, GAIN] = [1200, 2000, 400, 0.2];
  const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));

  async function setMicrophone(on) {
    const enabled = () => atollLab.connections.at(-1).getSenders().some(({ track }) => track?.kind === 'audio' && track.enabled);
    if (enabled() !== on) document.querySelector('[data-testid=mute]').click();
    while (enabled() !== on) await sleep(2);
  }

  // open has the page open its microphone, without a sound.
  async function open() {
    (await navigator.mediaDevices.getUserMedia({ audio: true })).getTracks()[0].stop();
    atollLab.microphone.gain.setValueAtTime(0, 0);
    await sleep(100);
    await setMicrophone(true);
  }

  // say sends a syllable after a pause, in which the microphone is muted or sends the low tone. It returns when the syllable began.
  async function say(muted, pause) {
    const { context, frequency, gain } = atollLab.microphone;
    await setMicrophone(!muted);
    gain.setValueAtTime(muted ? 0 : GAIN, 0);
    await sleep(pause);
    await setMicrophone(true);
    const lead = 0.05;
    const [start, began] = [context.currentTime + lead, Date.now() + 1000 * lead];
    gain.setValueAtTime(GAIN, start);
    frequency.setValueAtTime(ONSET, start).setValueAtTime(HIGH, start + 0.02).setValueAtTime(LOW, start + 0.2);
    await sleep(800);
    gain.cancelScheduledValues(0);
    return began;
  }

  function amplitude(samples, cyclesPerSample) {
    const correlate = (wave) => samples.reduce((sum, sample, k) => sum + sample * wave(2 * Math.PI * cyclesPerSample * k), 0);
    return (2 * Math.hypot(correlate(Math.cos), correlate(Math.sin))) / samples.length;
  }

  // listen adds to atollLab.heard every 2.5 ms in which a syllable plays at half its amplitude or more.
  function listen() {
    atollLab.heard = [];
    async function follow({ track }) {
      if (track.kind !== 'audio') return;
      const chunks = new MediaStreamTrackProcessor({ track, maxBufferSize: 100 }).readable.getReader();
      for (let next; !(next = await chunks.read()).done; next.value.close()) {
        const { numberOfFrames, sampleRate } = next.value;
        const samples = new Float32Array(numberOfFrames);
        next.value.copyTo(samples, { planeIndex: 0, format: 'f32-planar' });
        const block = sampleRate / LOW; // whole periods of all tones
        for (let first = 0; first + block <= numberOfFrames; first += block) {
          const [onset, high] = [ONSET, HIGH].map((hertz) => amplitude(samples.subarray(first, first + block), hertz / sampleRate));
          if (onset + high < GAIN / 2) continue;
          atollLab.heard.push({ at: Date.now() + (1000 * first) / sampleRate, ms: 1000 / LOW, onset: onset > high });
        }
      }
    }
    const connection = atollLab.connections.at(-1);
    connection.getReceivers().forEach(follow);
    connection.addEventListener('track', follow);
  }

  return { open, say, listen };
})()
