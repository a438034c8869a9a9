/** One past call, with its verdict and its charts. */
import { href } from '../address';
import type { Call, Calls, Causes, Measure, Series } from '../api';
import { Charts, type Chart } from '../chart';
import { bitrate, clock, dayAndClock, duration, ms, percent, shortID, titledRoom, visible } from '../format';
import { Absences, Facts, Name, NodeLink, Page } from '../parts';
import { plain, useReading } from '../reading';
import { lengthOf, verdictOf } from './calls';

const ARRIVALS: Record<string, string> = {
  joined: 'joined',
  drain: 'after a drain',
  overload: 'from a full node',
  move: 'moved',
  resume: 'reconnected',
  failover: 'after its node died',
};

export function CallView({ id }: { id: string }) {
  const [reading] = useReading<Calls>(plain, `calls/${encodeURIComponent(id)}`, 'once');
  return (
    <Page title={`Call ${visible(shortID(id.replaceAll('-', '')))}`} reading={reading}>
      {({ calls, nodes, titles }) => (
        <>
          {calls.length === 0 && <Absences nodes={nodes} />}
          {calls.length === 0 && <p class="empty">No node that answered has kept this call.</p>}
          {calls.map((call) => (
            <Summary key={`${call.id} ${call.end}`} call={call} title={titles?.[call.room]} />
          ))}
        </>
      )}
    </Page>
  );
}

function measured(measure: Measure | undefined, format: (value: number) => string, worst = 'worst') {
  return (
    measure && (
      <>
        {format(measure.mean)}
        {measure.worst && measure.worst.value !== measure.mean && (
          <span class="soft">{`, ${worst} ${format(measure.worst.value)} at ${clock(measure.worst.at)}`}</span>
        )}
      </>
    )
  );
}

function heldBack({ downlink, link, overload }: Causes = {}): string {
  const causes = Object.entries({ 'the downlink': downlink, 'a link': link, overload });
  return (
    causes.flatMap(([cause, seconds]) => (seconds ? `${duration(seconds)} by ${cause}` : [])).join(', ') || 'never'
  );
}

function Summary({ call, title }: { call: Call; title: string | undefined }) {
  const [label, tone] = verdictOf(call);
  const { client, link, overload, transport, series } = call;
  const stays = call.nodes ?? [];
  return (
    <>
      <p class={`notice verdict ${tone}`} data-testid="verdict">
        <strong>{label}</strong>
        {visible(call.verdict?.text ?? '')}
      </p>
      {call.partial && (
        <p class="notice note">A node of an older release served a part of this call. The figures begin after that.</p>
      )}
      <div class="thirds">
        <section class="card">
          <h2>Session</h2>
          <Facts
            of={{
              Room: (
                <a href={href('calls', { room: call.room, at: call.end })}>
                  <Name text={titledRoom(call.room, title)} />
                </a>
              ),
              User: call.user && <Name text={call.user} />,
              Participant: <code>{call.participant}</code>,
              Client: call.kind,
              Start: dayAndClock(call.start),
              Length: `${lengthOf(call)}, ${duration(call.media_seconds)} with media`,
              End: visible(call.reason),
              Nodes: stays.map(({ node, from, cause }) => (
                <div key={from}>
                  <NodeLink name={node} /> {cause !== 'joined' && `${clock(from)}, ${ARRIVALS[cause] ?? cause}`}
                </div>
              )),
              'Hand-overs': call.handovers,
            }}
          />
        </section>
        <section class="card">
          <h2>Network</h2>
          <Facts
            of={{
              Transport: transport?.protocol?.toUpperCase() ?? 'none',
              'Failed connections': transport?.failures,
              'Without packets': call.silent_seconds && duration(call.silent_seconds),
              'Through TURN': transport?.turn_seconds && duration(transport.turn_seconds),
              RTT: measured(call.rtt_ms, ms),
              'Uplink loss': measured(call.uplink?.loss, percent),
              'Downlink loss': measured(call.downlink?.loss, percent),
              Uplink: measured(call.uplink?.kbps, bitrate, 'lowest'),
              Downlink: measured(call.downlink?.kbps, bitrate, 'lowest'),
              'Lowest estimate': call.lowest_estimate_kbps && bitrate(call.lowest_estimate_kbps.value),
              'Loss of other senders': measured(call.senders?.loss, percent),
              'Loss between nodes': measured(link?.loss, percent),
              'Worst link': link?.from && link.to && (
                <>
                  <NodeLink name={link.from} bare /> → <NodeLink name={link.to} bare />
                </>
              ),
              'Node overloaded': overload && duration(overload.seconds),
            }}
          />
        </section>
        <section class="card">
          <h2>What the participant got</h2>
          <Facts
            of={{
              'Video paused': heldBack(call.paused_seconds),
              'Video reduced': heldBack(call.reduced_seconds),
              ...(client?.seconds && {
                'Video frozen': duration(client.frozen_seconds ?? 0),
                'Audio concealed': duration(client.concealed_seconds ?? 0),
                'Frames dropped for': duration(client.dropping_seconds ?? 0),
                'Page stalled': duration(client.stalled_seconds ?? 0),
                'Encoder lacked CPU': duration(client.cpu_limited_seconds ?? 0),
                'Encoder lacked bandwidth': duration(client.bandwidth_limited_seconds ?? 0),
              }),
            }}
          />
          {!client?.seconds && <p class="soft">The client sent no report. Only Atoll's own page does.</p>}
        </section>
      </div>
      {series?.rtt_ms.length ? (
        <Charts
          start={Date.parse(series.start)}
          step={1000 * series.step_seconds}
          marks={stays.slice(1).map(({ from }) => Date.parse(from))}
          charts={charts(series)}
        />
      ) : (
        <p class="empty">The call had too little media for charts.</p>
      )}
    </>
  );
}

function charts(series: Series): Chart[] {
  const known = (values: number[]) => values.map((value) => value || undefined);
  return [
    {
      title: 'Packet loss',
      format: percent,
      least: 0.04,
      curves: { uplink: series.uplink_loss, downlink: series.downlink_loss, 'between nodes': series.link_loss },
    },
    {
      title: 'Bitrate',
      format: bitrate,
      least: 200,
      curves: {
        uplink: series.uplink_kbps,
        downlink: series.downlink_kbps,
        'downlink estimate': known(series.estimate_kbps),
      },
    },
    { title: 'Round-trip time', format: ms, least: 40, curves: { RTT: known(series.rtt_ms) } },
    { title: 'Time with video paused', format: percent, least: 1, curves: { paused: series.paused } },
  ];
}
