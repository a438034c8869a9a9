// Runs in a worker, before the worker's own code. It puts a marker into every frame that is about to be sent, and tells the page
// what became of each frame in the worker's transforms, and when the key of another participant was there.
(() => {
  const channel = new BroadcastChannel('framemeter');
  const marker = (kind) => new TextEncoder().encode(`lab-marker-in-${kind}-frame`);
  /** How long a frame may take before it counts as dropped, in ms. */
  const DROP_TIMEOUT = 1000;
  let records = [];
  setInterval(() => {
    const isDone = ({ passed, at }) => passed || Date.now() - at > DROP_TIMEOUT;
    channel.postMessage({ frames: records.filter(isDone) });
    records = records.filter((record) => !isDone(record));
  }, 200);

  const post = self.postMessage.bind(self);
  self.postMessage = (report) => {
    if (report.status === 'ready') channel.postMessage({ keyAt: Date.now() });
    post(report);
  };

  // A VP8 decoder ignores what follows a frame. Opus takes the marker as padding (RFC 6716 3.2.5).
  function mark(kind, data) {
    const text = marker(kind);
    if (kind === 'audio' && (data[0] & 3) !== 0) return data;
    const head = kind === 'audio' ? [data[0] | 3, 0x41, text.length] : [data[0]];
    const marked = new Uint8Array(head.length + data.length - 1 + text.length);
    marked.set(head);
    marked.set(data.subarray(1), head.length);
    marked.set(text, marked.length - text.length);
    return marked;
  }

  // RFC 9605 4.3, after the bytes that stay in clear.
  function readHeader(kind, data) {
    let at = kind === 'audio' ? 0 : data[0] & 1 ? 3 : 10;
    const config = data[at++];
    const field = (bits) => (bits < 8 ? BigInt(bits) : data.subarray(at, (at += bits - 7)).reduce((n, byte) => (n << 8n) | BigInt(byte), 0n));
    return { kid: field(config >> 4).toString(16).padStart(12, '0'), counter: String(field(config & 15)) };
  }

  addEventListener('rtctransform', ({ transformer }) => {
    const { readable, writable, options } = transformer;
    const sent = 'track' in options;
    const inside = new WeakMap();
    const before = new TransformStream({
      transform(frame, controller) {
        if (frame.data.byteLength > 0) {
          const kind = frame.type === undefined ? 'audio' : 'video';
          if (sent) frame.data = mark(kind, new Uint8Array(frame.data)).buffer;
          const data = new Uint8Array(frame.data);
          const record = { at: Date.now(), sent, kind, passed: false, ...(!sent && readHeader(kind, data)) };
          records.push(record);
          inside.set(frame, { record, size: data.length, began: performance.now() });
        }
        controller.enqueue(frame);
      },
    });
    const after = new TransformStream({
      transform(frame, controller) {
        const { record, size, began } = inside.get(frame) ?? {};
        if (record) {
          Object.assign(record, { passed: true, took: performance.now() - began, added: frame.data.byteLength - size });
          if (sent) Object.assign(record, readHeader(record.kind, new Uint8Array(frame.data)));
        }
        controller.enqueue(frame);
      },
    });
    after.readable.pipeTo(writable).catch(() => undefined);
    Object.defineProperties(transformer, { readable: { value: readable.pipeThrough(before) }, writable: { value: after.writable } });
  });
})();
