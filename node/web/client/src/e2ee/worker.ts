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
  // The streams fail when the peer connection closes.
  pump((event as Event & { transformer: Transformer }).transformer).catch(() => undefined);
});

/** A TransformStream between the two would cost several more promises per frame. */
async function pump(transformer: Transformer): Promise<void> {
  const apply = service.transform(transformer.options, () => void transformer.sendKeyFrameRequest?.().catch(() => undefined));
  const [reader, writer] = [transformer.readable.getReader(), transformer.writable.getWriter()];
  for (let frame; (frame = (await reader.read()).value); ) {
    if (await apply(frame).catch(() => false)) await writer.write(frame);
  }
}
