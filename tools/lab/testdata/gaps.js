// Records the gaps in what a page receives, and what happens on its sockets. Times are ms since 1970.
//   atollLab.gaps(from)   every gap that ended after from, or has not ended: { of, kind, from, to }
//   atollLab.hears(endpoint)
//   atollLab.events       { at, what }
//   atollLab.last         when the page was last offered a standby, resumed its stream and opened a bridge channel
// A receiver tells when it last delivered a frame. A late poll can therefore lengthen a gap, but never hides one.
(() => {
  const POLL = 20;
  const SHORTEST = { audio: 50, video: 150 };
  const events = (atollLab.events = []);
  const last = (atollLab.last = { armed: 0, resumed: 0, channel: 0 });
  const note = (what) => events.push({ at: Date.now(), what });

  function listen(socket) {
    const { host, pathname } = new URL(socket.url);
    const name = `${pathname.split('/')[1]} at ${host}`;
    note(`dials ${name}`);
    socket.addEventListener('open', () => {
      note(`open: ${name}`);
      if (pathname.startsWith('/colibri-ws')) last.channel = Date.now();
    });
    socket.addEventListener('close', () => note(`closed: ${name}`));
    socket.addEventListener('message', ({ data }) => {
      const [, what] = /^<(resumed|failed)/.exec(data) ?? /action=.(session-initiate|session-terminate|transport-info)/.exec(data) ?? [];
      if (!what) return;
      const armed = data.includes('urn:atoll:standby');
      note(`${what}${armed ? ' with a standby' : ''} from ${name}`);
      last.armed = armed ? Date.now() : 0;
      if (what === 'resumed') last.resumed = Date.now();
    });
  }

  function findReceivers() {
    const all = atollLab.connections.filter((c) => c.signalingState !== 'closed').flatMap((c) => c.getReceivers());
    return [...document.querySelectorAll('audio, video')].flatMap((element) => {
      const of = element.dataset.of ?? element.closest('[data-endpoint]')?.dataset.endpoint;
      const tracks = element.srcObject?.getTracks() ?? [];
      return all.filter(({ track }) => of && tracks.includes(track)).map((receiver) => ({ of, kind: receiver.track.kind, receiver }));
    });
  }

  // A page polls late while it negotiates, and Firefox delivers audio in bursts of about 90 ms. Both would lengthen a gap. While a stream
  // pauses, its statistics tell when the last packet arrived, and afterwards how many have arrived since.
  const BURST = 100;
  const PACKET_TIME = 20;
  const arrivals = new Map(); // by receiver
  const exactGaps = [];
  async function askArrival(of, receiver) {
    const before = arrivals.get(receiver) ?? {};
    if (before.asking) return;
    arrivals.set(receiver, { asking: true });
    const stats = await receiver.getStats().catch(() => []);
    const { timestamp, lastPacketReceivedTimestamp, packetsReceived } = [...stats.values()].find(({ type }) => type === 'inbound-rtp') ?? {};
    const now = { asked: Math.round(timestamp), at: Math.round(lastPacketReceivedTimestamp), packets: packetsReceived };
    if (before.asked - before.at > SHORTEST.audio && now.packets > before.packets) {
      const to = Math.max(before.asked, now.at - (now.packets - before.packets - 1) * PACKET_TIME);
      exactGaps.push({ of, kind: 'audio', from: before.at, to, seen: now.at });
    }
    arrivals.set(receiver, now);
  }
  // A gap of packets replaces one of frames only if it spans it, apart from a burst and the jitter buffer.
  const isExact = (gap) =>
    exactGaps.some(({ of, kind, from, seen }) => of === gap.of && kind === gap.kind && from <= gap.from && gap.to - seen < 2 * BURST);

  const gaps = [];
  const latest = new Map(); // by sender and kind, so that a new session continues the old
  const states = [];
  let receivers = [];
  let sockets = 0;
  let polls = 0;
  setInterval(() => {
    while (sockets < atollLab.sockets.length) listen(atollLab.sockets[sockets++]);
    for (const [k, { connectionState }] of atollLab.connections.entries()) {
      if (states[k] !== connectionState) note(`connection ${k} is ${(states[k] = connectionState)}`);
    }
    if (polls++ % 10 === 0) receivers = findReceivers();
    for (const { of, kind, receiver } of receivers) {
      const to = Math.round(Math.max(0, ...receiver.getSynchronizationSources().map(({ timestamp }) => timestamp)));
      const from = latest.get(of + kind)?.from ?? 0;
      if (kind === 'audio' && from > 0 && Date.now() - from > BURST) void askArrival(of, receiver);
      if (to <= from) continue;
      if (from > 0 && to - from > SHORTEST[kind]) gaps.push({ of, kind, from, to });
      latest.set(of + kind, { of, kind, from: to });
    }
  }, POLL);

  atollLab.gaps = (from) => [
    ...[...exactGaps, ...gaps.filter((gap) => !isExact(gap))].filter(({ to }) => to > from),
    ...[...latest.values()].map((open) => ({ ...open, to: Date.now() })),
  ];
  atollLab.hears = (endpoint) => Date.now() - latest.get(`${endpoint}audio`)?.from < 300;
})()
