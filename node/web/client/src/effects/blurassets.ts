/** The files that @twilio/video-processors loads by name. vite.config.ts copies them into the build. */
export const BLUR_PACKAGE = 'node_modules/@twilio/video-processors';
export const BLUR_FILES = [
  'twilio-gaussian-blur-background-processor-pipeline-worker.js',
  'tflite-simd-1-0-0.js',
  'tflite-simd-1-0-0.wasm',
  'selfie_segmentation_landscape.tflite',
];
