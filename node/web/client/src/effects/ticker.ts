/** A worker that answers a number after so many ms. A hidden tab throttles its own timers, but not those of a worker. */
addEventListener('message', ({ data }: MessageEvent<number>) => setTimeout(() => postMessage(null), data));
