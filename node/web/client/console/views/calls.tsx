/** The search of past calls. */
import { here, href, query, type Params } from '../address';
import type { Call, Calls, Measure } from '../api';
import type { Tone } from '../cluster';
import { count, dayAndClock, duration, localTime, ms, percent, shortID, titledRoom } from '../format';
import { Absences, Badge, Name, Page, Table } from '../parts';
import { plain, useReading } from '../reading';

/** By the causes of node/calls/verdict. */
const VERDICTS = new Map<string, [string, Tone | 'plain']>([
  ['good', ['good', 'good']],
  ['uplink', ['their uplink', 'warn']],
  ['downlink', ['their downlink', 'warn']],
  ['device', ['their device', 'warn']],
  ['sender', ["another's uplink", 'warn']],
  ['link', ['link between nodes', 'bad']],
  ['node', ['full or failed node', 'bad']],
  ['no-media', ['no media', 'plain']],
  ['too-short', ['too short', 'plain']],
]);

export function verdictOf({ verdict }: Call): [label: string, tone: Tone | 'plain'] {
  return VERDICTS.get(verdict?.cause ?? '') ?? [verdict?.cause ?? 'no verdict', 'plain'];
}

export const lengthOf = ({ start, end }: Call) => duration((Date.parse(end) - Date.parse(start)) / 1000);

export function CallsView({ params: { room, at, user, id, before } }: { params: Params }) {
  const [reading, renew] = useReading<Calls>(plain, `calls${query({ room, at, user, id, before })}`, 'once');
  const search = (event: Event & { currentTarget: HTMLFormElement }) => {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const field = (name: string) => (form.get(name) as string).trim();
    const next = href('calls', {
      room: field('room'),
      at: field('at') && new Date(field('at')).toISOString(),
      user: field('user'),
      id: field('id'),
    });
    if (next === location.hash) renew();
    else location.hash = next;
  };
  const controls = (
    <form
      role="search"
      onSubmit={search}
      ref={(form) => fill(form, { room, at: at && localTime(at).slice(0, 16), user, id })}
    >
      <label>
        Room
        <input name="room" spellcheck={false} placeholder="title, name or tenant/name" />
      </label>
      <label>
        Around
        <input name="at" type="datetime-local" max="9000-01-01T00:00" />
      </label>
      <label>
        User
        <input name="user" spellcheck={false} placeholder="as logged in" />
      </label>
      <label>
        Call ID
        <input name="id" spellcheck={false} placeholder="1a2b-3c4d-5e6f" />
      </label>
      <button class="primary">Search</button>
    </form>
  );
  return (
    <Page title="Past calls" reading={reading} controls={controls}>
      {({ calls, nodes, next, titles = {} }) => {
        const isOff = nodes.some(({ status }) => status === 'off') && !nodes.some(({ status }) => status === 'ok');
        return (
          <>
            {isOff && <KeepingIsOff />}
            <Absences nodes={nodes.filter(({ status }) => !isOff || status !== 'off')} />
            {calls.length === 0 && !isOff && <p class="empty">No kept call matches. A call is kept when it ends.</p>}
            {calls.length > 0 && (
              <section class="card">
                <h2>{count(calls.length, 'call')}, the newest first</h2>
                <List calls={calls} titles={titles} />
                {next && (
                  <p class="actions">
                    <a href={here({ before: next })} onClick={() => scrollTo(0, 0)}>
                      Older calls
                    </a>
                  </p>
                )}
              </section>
            )}
          </>
        );
      }}
    </Page>
  );
}

/** Sets the fields when the address has changed, and otherwise leaves what the reader is typing. */
function fill(form: HTMLFormElement | null, values: Params): void {
  if (!form || form.dataset.filled === query(values)) return;
  form.dataset.filled = query(values);
  for (const input of form.querySelectorAll('input')) input.value = values[input.name] ?? '';
}

function KeepingIsOff() {
  return (
    <section class="card" data-testid="keeping-off">
      <h2>This cluster keeps no calls</h2>
      <p>To keep a summary of every call for a week, add this line to the settings file of any node:</p>
      <pre>calls-retention: 7d</pre>
      <p class="soft">
        It reaches all nodes without a restart, and applies to the calls that end from then on. A summary names the room
        and the user who was logged in. Without it, summaries go only to the log and to webhooks.
      </p>
    </section>
  );
}

function List({ calls, titles }: { calls: Call[]; titles: Record<string, string> }) {
  const mean = (measure: Measure | undefined, format: (value: number) => string) => (
    <td class="number">{measure ? format(measure.mean) : '–'}</td>
  );
  return (
    <Table label="Calls" kind="calls">
      <thead>
        <tr>
          <th>Call</th>
          <th>Verdict</th>
          <th>Room</th>
          <th>Who</th>
          <th>Start</th>
          <th class="number">Length</th>
          <th class="number">RTT</th>
          <th class="number">Loss up</th>
          <th class="number">Loss down</th>
        </tr>
      </thead>
      <tbody>
        {calls.map((call) => {
          const [label, tone] = verdictOf(call);
          return (
            <tr key={`${call.id} ${call.end}`} data-testid="call">
              <th scope="row">
                <a href={href('call', { id: call.id })}>
                  <code>{shortID(call.id)}</code>
                </a>
              </th>
              <td>
                <Badge tone={tone}>{label}</Badge>
              </td>
              <td>
                <Name text={titledRoom(call.room, titles[call.room])} />
              </td>
              <td>{call.user ? <Name text={call.user} /> : <code class="soft">{call.participant}</code>}</td>
              <td>{dayAndClock(call.start)}</td>
              <td class="number">{lengthOf(call)}</td>
              {mean(call.rtt_ms, ms)}
              {mean(call.uplink?.loss, percent)}
              {mean(call.downlink?.loss, percent)}
            </tr>
          );
        })}
      </tbody>
    </Table>
  );
}
