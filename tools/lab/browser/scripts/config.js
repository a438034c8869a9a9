// Turns the relief for slow devices off in every node's config.js, as an operator can: the browsers share a busy
// machine, and tests judge resolutions. A link turns it on with config.videoQuality.enableAdaptiveMode=true.
() => {
  let config;
  Object.defineProperty(globalThis, 'config', {
    configurable: true,
    get: () => config,
    set: (value) => (config = { ...value, videoQuality: { ...value.videoQuality, enableAdaptiveMode: false } }),
  });
}
