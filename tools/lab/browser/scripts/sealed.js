// Encrypts audio and video end to end, as clients do, with a cipher that hides nothing: a node sees what it sees of real ones.
// Unencrypted are the first byte of audio, 10 bytes of keyframes and 3 of others, and of AV1 the headers and sizes of its units (OBUs).
() => {
  const cipher = (kind, sealed) => {
    const KEY = 0x5a;
    const flip = (bytes, from, to) => {
      for (let k = from; k < to; k++) bytes[k] ^= KEY;
    };
    // Frames of AV1 are cut into packets by their units, so that these must stay.
    function units(bytes) {
      for (let at = 0; at < bytes.length; ) {
        const type = (bytes[at] >> 3) & 15;
        const extended = bytes[at] & 4;
        const sized = bytes[at] & 2;
        at += extended ? 2 : 1;
        let size = bytes.length - at;
        if (sized) {
          size = 0;
          for (let shift = 0, more = true; more; shift += 7) {
            size |= (bytes[at] & 0x7f) << shift;
            more = (bytes[at++] & 0x80) !== 0;
          }
        }
        if (type === 3 || type === 4 || type === 6) flip(bytes, at, at + size);
        at += size;
      }
    }
    const AV1 = 41; // payload type in a node's offer, for browsers that do not name the codec
    const isAV1 = ({ mimeType, payloadType }) => (mimeType ? mimeType === 'video/AV1' : payloadType === AV1);
    return new TransformStream({
      transform(frame, controller) {
        const bytes = new Uint8Array(frame.data);
        if (kind === 'audio') flip(bytes, 1, bytes.length);
        else if (isAV1(frame.getMetadata())) units(bytes);
        else flip(bytes, frame.type === 'key' ? 10 : 3, bytes.length);
        frame.data = bytes.buffer;
        sealed();
        controller.enqueue(frame);
      },
    });
  };
  const count = () => {
    globalThis.atollLab.sealed = (globalThis.atollLab.sealed ?? 0) + 1;
  };
  // Firefox does it in a worker.
  const work = `const cipher = ${cipher};
    onrtctransform = ({ transformer: { readable, writable, options } }) =>
      readable.pipeThrough(cipher(options.kind, () => postMessage(0))).pipeTo(writable);`;
  const inWorker = () => {
    const worker = new Worker(URL.createObjectURL(new Blob([work], { type: 'text/javascript' })));
    worker.onmessage = count;
    return worker;
  };
  const seen = new WeakSet();
  const pipe = (end, kind) => {
    if (seen.has(end)) return;
    seen.add(end);
    if (!end.createEncodedStreams) {
      end.transform = new RTCRtpScriptTransform(inWorker(), { kind });
      return;
    }
    const { readable, writable } = end.createEncodedStreams();
    readable.pipeThrough(cipher(kind, count)).pipeTo(writable);
  };
  const Original = globalThis.RTCPeerConnection;
  globalThis.RTCPeerConnection = new Proxy(Original, {
    construct(target, [configuration, ...rest], asked) {
      const one = Reflect.construct(target, [{ ...configuration, encodedInsertableStreams: true }, ...rest], asked === globalThis.RTCPeerConnection ? target : asked);
      const all = () => {
        for (const { sender, receiver } of one.getTransceivers()) {
          pipe(sender, receiver.track.kind);
          pipe(receiver, receiver.track.kind);
        }
      };
      for (const name of ['addTransceiver', 'addTrack', 'setRemoteDescription', 'setLocalDescription']) {
        const call = one[name].bind(one);
        one[name] = (...args) => {
          const result = call(...args);
          all();
          return result instanceof Promise ? result.then((value) => (all(), value)) : result;
        };
      }
      return one;
    },
  });
}
