/** Asks other nodes while a viewer's own is silent. If the viewer's network is at fault, media is back before they answer, and nothing changes. */
import { WhepSession, type Successor } from './whep';

/** For all nodes but the last. The cluster's domain may lead to the silent node, and a machine that is down does not refuse the connection. */
const REQUEST_TIMEOUT = 1_000;

export class Spare implements Successor {
  #session: WhepSession | undefined;
  #answered: { session: WhepSession; endpoint: string } | undefined;

  /** @param endpoints which are asked in turn */
  constructor(
    private readonly endpoints: readonly string[],
    private readonly bearer: () => string,
  ) {}

  get ready(): boolean {
    return this.#answered !== undefined;
  }

  prepare(): void {
    if (!this.#session && this.endpoints.length > 0) void this.#ask((this.#session = new WhepSession()));
  }

  discard(): void {
    this.#session?.close();
    this.#session = this.#answered = undefined;
  }

  /** Hands the session over if a node has answered, and else discards it. */
  take(): { session: WhepSession; endpoint: string } | undefined {
    const answered = this.#answered;
    if (answered) this.#session = undefined;
    this.discard();
    return answered;
  }

  async #ask(session: WhepSession): Promise<void> {
    for (const endpoint of this.endpoints) {
      const options = endpoint === this.endpoints.at(-1) ? {} : { timeout: REQUEST_TIMEOUT };
      const refusal = await session.offer(endpoint, this.bearer(), options);
      if (session !== this.#session) return session.close(); // again, now that it may have a location
      if (refusal) continue;
      this.#answered = { session, endpoint };
      return;
    }
  }
}
