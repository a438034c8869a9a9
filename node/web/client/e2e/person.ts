/** Fake devices: a distinguishable video and tone per person, and a screen to share. */

export interface Look {
  /** of the clothes, 0 to 359 */
  hue: number;
  /** Hz */
  tone: number;
  /** there is no camera */
  blind?: boolean;
  /** of the video; 360 where it only has to be recognised, which saves CPU */
  lines?: number;
  /** The camera is held upright. */
  upright?: boolean;
  /** The room behind the person is in focus, and has a patterned wall. */
  sharp?: boolean;
}

/** Runs in the page before its own scripts. */
export function pretend({ hue, tone, blind, upright, sharp, lines = 360 }: Look): void {
  if (!navigator.mediaDevices) return;
  const moving = (width: number, height: number, paint: (on: CanvasRenderingContext2D, time: number) => void): MediaStreamTrack => {
    const canvas = Object.assign(document.createElement('canvas'), { width, height });
    const on = canvas.getContext('2d')!;
    const draw = (): void => paint(on, performance.now() / 1000);
    draw();
    const timer = setInterval(draw, 66);
    const track = canvas.captureStream(15).getVideoTracks()[0]!;
    const stop = track.stop.bind(track);
    track.stop = () => {
      clearInterval(timer);
      stop();
    };
    return track;
  };

  const choose = <T>(list: readonly T[], step: number): T => list[Math.floor(hue / step) % list.length]!;
  const skin = choose([26, 24, 20, 22, 28], 10);
  const light = choose([76, 62, 44, 32, 70], 10);
  const flesh = (of: number): string => `hsl(${skin} ${light > 50 ? 52 : 38}% ${light + of}%)`;
  const hair = choose(['#2a1d18', '#5b3a26', '#15110f', '#8b6a45', '#3a2a24'], 30);
  const long = choose([false, false, true, true], 50);

  /** Everything is drawn in units of the frame's height, from the middle of its upper edge. */
  const drawn = (width: number, height: number, paint: (on: CanvasRenderingContext2D) => void): HTMLCanvasElement => {
    const canvas = Object.assign(document.createElement('canvas'), { width, height });
    const on = canvas.getContext('2d')!;
    on.translate(width / 2, 0);
    on.scale(height, height);
    paint(on);
    return canvas;
  };
  const fill = (on: CanvasRenderingContext2D, colour: string | CanvasGradient, path: string): void => {
    on.fillStyle = colour;
    on.fill(new Path2D(path));
  };
  const disc = (on: CanvasRenderingContext2D, colour: string | CanvasGradient, x: number, y: number, rx: number, ry: number): void => {
    on.fillStyle = colour;
    on.beginPath();
    on.ellipse(x, y, rx, ry, 0, 0, 2 * Math.PI);
    on.fill();
  };
  const shade = (on: CanvasRenderingContext2D, from: string, to: string, x: number, y: number, r: number): CanvasGradient => {
    const gradient = on.createRadialGradient(x, y, 0, x, y, r);
    gradient.addColorStop(0, from);
    gradient.addColorStop(1, to);
    return gradient;
  };

  const room = (on: CanvasRenderingContext2D): void => {
    const side = choose([1, -1], 50);
    if (!sharp) on.filter = `blur(${Math.round(lines / 45)}px)`;
    on.fillStyle = shade(on, `hsl(${(hue + 30) % 360} 14% 80%)`, `hsl(${(hue + 30) % 360} 16% 46%)`, side * 0.6, 0.2, 1.5);
    on.fillRect(-1, -0.1, 2, 1.2);
    on.fillStyle = '#59606b';
    for (let x = -1; sharp && x < 1; x += 0.05) on.fillRect(x, 0, 0.015, 1);
    on.fillStyle = '#fdf8ec';
    on.fillRect(side * 0.62 - 0.16, 0.06, 0.32, 0.5);
    on.fillStyle = '#7a6250';
    on.fillRect(-side * 0.58 - 0.26, 0.44, 0.52, 0.03);
    ['#8c4b3f', '#c9a25e', '#46616e', '#d8cfc0', '#5d7358'].forEach((colour, n) => {
      on.fillStyle = colour;
      on.fillRect(-side * 0.58 - 0.2 + n * 0.05, 0.44 - 0.17 + (n % 3) * 0.02, 0.042, 0.17 - (n % 3) * 0.02);
    });
    for (let n = 0; n < 7; n++) disc(on, n % 2 ? '#4f7a52' : '#658f5c', -side * 0.42 + Math.sin(n * 2) * 0.05, 0.36 - n * 0.018, 0.03, 0.05);
  };

  const portrait = (on: CanvasRenderingContext2D): void => {
    on.filter = `blur(${lines / 700}px)`;
    if (long) fill(on, hair, 'M0 .2C-.2 .19-.21 .42-.2 .6C-.2 .7-.17 .78-.12 .8L.12 .8C.17 .78 .2 .7 .2 .6C.21 .42 .2 .19 0 .2Z');
    fill(on, shade(on, `hsl(${hue} 46% 46%)`, `hsl(${hue} 48% 26%)`, -0.15, 0.8, 0.7), 'M-.6 1.1C-.58 .86-.4 .81-.1 .745L.1 .745C.4 .81 .58 .86 .6 1.1Z');
    fill(on, flesh(-13), 'M-.075 .58L.075 .58L.08 .74C.06 .8-.06 .8-.08 .74Z');
    disc(on, flesh(-8), -0.138, 0.47, 0.018, 0.035);
    disc(on, flesh(-12), 0.138, 0.47, 0.018, 0.035);
    fill(on, shade(on, flesh(5), flesh(-9), -0.04, 0.42, 0.26), 'M0 .255C-.1 .255-.142 .34-.138 .46C-.135 .56-.075 .665 0 .665C.075 .665 .135 .56 .138 .46C.142 .34 .1 .255 0 .255Z');
    fill(on, hair, long
      ? 'M-.15 .5C-.18 .3-.1 .2 .01 .205C.12 .2 .18 .3 .15 .5C.145 .42 .12 .35 .03 .3C-.03 .35-.13 .38-.15 .5Z'
      : 'M-.147 .45C-.18 .27-.1 .2 .01 .205C.13 .2 .17 .29 .147 .45C.14 .39 .13 .35 .1 .33C.03 .345-.06 .34-.11 .325C-.13 .36-.14 .4-.147 .45Z');
    disc(on, 'rgb(210 90 70 / 13%)', -0.075, 0.53, 0.035, 0.026);
    disc(on, 'rgb(210 90 70 / 13%)', 0.075, 0.53, 0.035, 0.026);
    on.lineCap = 'round';
    on.lineWidth = 0.01;
    on.strokeStyle = hair;
    on.stroke(new Path2D('M-.083 .412C-.065 .4-.045 .4-.032 .41M.083 .412C.065 .4 .045 .4 .032 .41'));
    on.lineWidth = 0.007;
    on.strokeStyle = flesh(-16);
    on.stroke(new Path2D('M.008 .46C.016 .5 .02 .515 .012 .525C.004 .53-.008 .53-.014 .526'));
  };

  const width = Math.round(upright ? (lines * 9) / 16 : (lines * 16) / 9);
  const person = (): ((on: CanvasRenderingContext2D, time: number) => void) => {
    const [behind, before] = [drawn(width, lines, room), drawn(width, lines, portrait)];
    return (on, time) => {
      on.resetTransform();
      on.drawImage(behind, 0, 0);
      on.translate(width / 2 + Math.sin(time * 0.9 + hue) * lines * 0.008, Math.sin(time * 1.7) * lines * 0.003);
      on.drawImage(before, -width / 2, 0);
      on.scale(lines, lines);
      const open = (time + hue) % 4 > 0.15 ? 1 : 0.12;
      for (const x of [-0.057, 0.057]) {
        disc(on, '#f7f2ec', x, 0.449, 0.021, 0.0115 * open);
        disc(on, '#33231b', x, 0.449, 0.0095, 0.0105 * open);
      }
      const said = 0.006 + 0.011 * Math.abs(Math.sin(time * 5) * Math.sin(time * 1.3));
      fill(on, '#9a4a45', `M-.042 .575C-.02 .57 .02 .57 .042 .575C.02 ${0.59 + said * 1.6}-.02 ${0.59 + said * 1.6}-.042 .575Z`);
      fill(on, '#fbf5ef', 'M-.03 .577C-.01 .574 .01 .574 .03 .577C.01 .585-.01 .585-.03 .577Z');
    };
  };

  const slide = (on: CanvasRenderingContext2D, time: number): void => {
    const { width, height } = on.canvas;
    on.fillStyle = '#fffdf6';
    on.fillRect(0, 0, width, height);
    on.fillStyle = '#0d5c63';
    on.fillRect(0, 0, width, height * 0.02);
    on.font = `600 ${height * 0.08}px sans-serif`;
    on.fillText('Reef survey, third week', width * 0.06, height * 0.17);
    [0.42, 0.55, 0.5, 0.7, 0.78].forEach((value, index) => {
      on.fillStyle = index === 4 ? '#d9901a' : '#7fb3b0';
      const tall = height * 0.65 * value * (1 + 0.01 * Math.sin(time * 3));
      on.fillRect(width * (0.08 + index * 0.17), height * 0.9 - tall, width * 0.12, tall);
    });
  };

  const sound = (): MediaStreamTrack => {
    const context = new AudioContext();
    const oscillator = new OscillatorNode(context, { frequency: tone });
    // Half a second loud, half a second quiet: a tone that never changes is background noise, and nobody is taken to speak by it.
    const volume = new GainNode(context, { gain: 0.11 });
    const syllables = new OscillatorNode(context, { type: 'square', frequency: 1 });
    const out = context.createMediaStreamDestination();
    oscillator.connect(volume).connect(out);
    syllables.connect(new GainNode(context, { gain: 0.09 })).connect(volume.gain);
    oscillator.start();
    syllables.start();
    void context.resume();
    return out.stream.getAudioTracks()[0]!;
  };

  navigator.mediaDevices.getUserMedia = async (constraints = {}) => {
    if (constraints.video && blind) throw new DOMException('Requested device not found', 'NotFoundError');
    return new MediaStream([
      ...(constraints.audio ? [sound()] : []),
      ...(constraints.video ? [moving(width, lines, person())] : []),
    ]);
  };
  navigator.mediaDevices.getDisplayMedia = async () => new MediaStream([moving(1280, 720, slide)]);
}
