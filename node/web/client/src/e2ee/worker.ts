/** The worker's entry: connects the service to the page's calls and to the browser's encoded frames. */
import { Service, type Call, type TransformOptions } from './service';
import type { Frame } from './transforms';

/** RTCRtpScriptTransformer, which the DOM's types lack. */
interface Transformer {
  options: TransformOptions;
  readable: ReadableStream<Frame>;
  writable: WritableStream<Frame>;
  sendKeyFrameRequest?(): Promise<void>;
}

const service = new Service((report) => postMessage(report));

addEventListener('message', ({ data }: MessageEvent<Call>) => void service.handle(data));

addEventListener('rtctransform', (event) => {
  const { transformer } = event as Event & { transformer: Transformer };
  const { options, readable, writable } = transformer;
  const apply = service.transform(options, () => void transformer.sendKeyFrameRequest?.().catch(() => undefined));
  const frames = new TransformStream<Frame, Frame>({
    async transform(frame, controller) {
      if (await apply(frame).catch(() => false)) controller.enqueue(frame);
    },
  });
  readable
    .pipeThrough(frames)
    .pipeTo(writable)
    // The streams fail when the peer connection closes.
    .catch(() => undefined);
});
