// A syllable is 200 ms of a high tone, followed by a low one, so that concealment at its end cannot make up for a clipped start.
(() => {
  const [HIGH, LOW, GAIN, SECONDS] = [2000, 400, 0.2, 0.2];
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
    frequency.setValueAtTime(HIGH, start).setValueAtTime(LOW, start + SECONDS);
    await sleep(800);
    gain.cancelScheduledValues(0);
    return began;
  }

  // listen fills atollLab.heard with [wall clock, duration] in ms of every 2.5 ms in which the high tone plays at half its amplitude or more.
  function listen() {
    atollLab.heard = [];
    async function follow({ track }) {
      if (track.kind !== 'audio') return;
      const chunks = new MediaStreamTrackProcessor({ track, maxBufferSize: 100 }).readable.getReader();
      for (let next; !(next = await chunks.read()).done; next.value.close()) {
        const { numberOfFrames, sampleRate } = next.value;
        const samples = new Float32Array(numberOfFrames);
        next.value.copyTo(samples, { planeIndex: 0, format: 'f32-planar' });
        const block = sampleRate / LOW; // whole periods of both tones
        for (let first = 0; first + block <= numberOfFrames; first += block) {
          let [re, im] = [0, 0];
          for (let k = 0; k < block; k++) {
            re += samples[first + k] * Math.cos((2 * Math.PI * HIGH * k) / sampleRate);
            im += samples[first + k] * Math.sin((2 * Math.PI * HIGH * k) / sampleRate);
          }
          if ((2 * Math.hypot(re, im)) / block >= GAIN / 2) atollLab.heard.push([Date.now() + (1000 * first) / sampleRate, 1000 / LOW]);
        }
      }
    }
    const connection = atollLab.connections.at(-1);
    connection.getReceivers().forEach(follow);
    connection.addEventListener('track', follow);
  }

  return { open, say, listen };
})()
