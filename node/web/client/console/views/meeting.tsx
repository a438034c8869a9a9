/** One running meeting: who is in it, and which way each stream takes. */
import { Fragment } from 'preact';
import { useContext } from 'preact/hooks';
import { here, href, query, type Params } from '../address';
import type { Attendee, Meeting, Stream } from '../api';
import { conditions, pairTone, type Cluster } from '../cluster';
import { byName, count, ms, percent, titledRoom } from '../format';
import { NodeMap, type Box, type Line } from '../map';
import { Absences, Badge, ClusterContext, Filter, matcher, Name, NodeLink, Page, Tiles } from '../parts';
import { plain, useReading } from '../reading';

const MAX_PEOPLE = 100;
/** A stream that is not chosen shows this many routes, and those with trouble. */
const MAX_ROUTES = 3;

const ownerOf = (stream: Stream) => stream.name.split('-')[0];
const hopsOf = (path: string[]) => path.slice(1).map((to, i) => [path[i]!, to] as const);

/** Returns a link in the direction of the media, or in the other if its sender does not report. */
function hop(cluster: Cluster | undefined, from: string, to: string) {
  return cluster?.links.get(from)?.get(to) ?? cluster?.links.get(to)?.get(from);
}

function troubleOn(cluster: Cluster | undefined, path: string[]) {
  return hopsOf(path)
    .map(([from, to]) => hop(cluster, from, to))
    .find((link) => link && pairTone(link) !== 'good');
}

export function MeetingView({ params: { room = '', stream, q = '' } }: { params: Params }) {
  const [reading] = useReading<Meeting>(plain, `cluster/meeting${query({ room })}`, 5000);
  const cluster = useContext(ClusterContext);
  const past = href('calls', { room });
  return (
    <Page title={<Name text={titledRoom(room, reading.data?.title) || 'Meeting'} />} reading={reading}>
      {(meeting) => {
        const { participants, streams } = meeting;
        if (participants.length === 0) {
          return (
            <>
              <Absences nodes={meeting.nodes} />
              <p class="empty">
                No node that answered has a meeting in this room. See its <a href={past}>past calls</a>.
              </p>
            </>
          );
        }
        const involved = new Set([
          ...participants.map(({ node }) => node),
          ...streams.flatMap(({ routes }) => routes.flatMap(({ path }) => path)),
        ]);
        const chosen = streams.find(({ name }) => name === stream);
        const matches = matcher(q);
        const found = participants
          .filter(({ id, name, node }) => matches([id, name, node]))
          .toSorted((a, b) => byName(a.name, b.name));
        return (
          <>
            <Absences nodes={meeting.nodes.filter(({ name }) => involved.has(name))} />
            <Tiles
              of={{
                Participants: participants.length,
                Streams: streams.length,
                Nodes: involved.size,
                Sequencer: meeting.sequencer ? <NodeLink name={meeting.sequencer} /> : undefined,
                'End-to-end encrypted': meeting.encrypted ? 'yes' : undefined,
                'Who has left': <a href={past}>Past calls</a>,
              }}
            />
            <div class="halves">
              <section class="card">
                <h2>Participants and their streams</h2>
                {(participants.length > 8 || q) && <Filter label="Search by name, ID or node" text={q} />}
                <ul class="people">
                  {found.slice(0, MAX_PEOPLE).map((person) => (
                    <Person
                      key={person.id}
                      person={person}
                      streams={streams.filter((s) => ownerOf(s) === person.id)}
                      chosen={chosen}
                    />
                  ))}
                </ul>
                {found.length > MAX_PEOPLE && (
                  <p class="soft">These are the first {MAX_PEOPLE}. Search to see the others.</p>
                )}
              </section>
              {cluster && <Routes cluster={cluster} meeting={meeting} involved={involved} chosen={chosen} />}
            </div>
          </>
        );
      }}
    </Page>
  );
}

function Person({ person, streams, chosen }: { person: Attendee; streams: Stream[]; chosen: Stream | undefined }) {
  return (
    <li data-testid="participant">
      <div class="named">
        {person.name && (
          <strong>
            <Name text={person.name} />
          </strong>
        )}
        <code class="soft">{person.id}</code>
        {person.moderator && <Badge tone="plain">moderator</Badge>}
        {person.state === 'suspended' && <Badge tone="warn">connection lost</Badge>}
        {person.state === 'signalling' && <Badge tone="plain">no media</Badge>}
        <NodeLink name={person.node} />
      </div>
      {streams.map((stream) => (
        <StreamRoutes key={stream.name} stream={stream} isChosen={stream === chosen} />
      ))}
    </li>
  );
}

function kindOf({ kind, video_type }: Stream): string {
  if (kind === 'audio') return 'microphone';
  return video_type === 'desktop' ? 'screen' : 'camera';
}

function StreamRoutes({ stream, isChosen }: { stream: Stream; isChosen: boolean }) {
  const cluster = useContext(ClusterContext);
  const routes = stream.routes.filter(({ path }) => path.length > 1);
  const shown = routes.filter(({ path }, i) => isChosen || i < MAX_ROUTES || troubleOn(cluster, path));
  const link = here({ stream: isChosen ? undefined : stream.name });
  const isIdle = stream.routes.every(({ layers }) => layers.length === 0);
  return (
    <div class={isChosen ? 'stream chosen' : 'stream'} data-testid="stream">
      <a href={link} aria-current={isChosen ? 'true' : undefined}>
        {kindOf(stream)}
      </a>
      <div>
        {routes.length === 0 && <span class="soft">{isIdle ? 'no packets arrive' : 'stays at its node'}</span>}
        {shown.map((route) => (
          <Route key={route.path.join()} route={route} />
        ))}
        {shown.length < routes.length && <a href={link}>{count(routes.length - shown.length, 'more route')}</a>}
      </div>
    </div>
  );
}

function Route({ route: { path, height, layers } }: { route: Stream['routes'][number] }) {
  const cluster = useContext(ClusterContext);
  const links = hopsOf(path).map(([from, to]) => hop(cluster, from, to));
  const known = links.filter((link) => link !== undefined);
  const notes = [
    known.length === links.length && ms(known.reduce((sum, { rtt }) => sum + rtt, 0)),
    layers.length === 0 ? 'no packets' : height > 0 && `${height}p`,
  ];
  const troubled = troubleOn(cluster, path);
  return (
    <div class="route" data-testid="route">
      {path.map((node, i) => (
        <Fragment key={node}>
          {i > 0 && ' → '}
          <code>{node}</code>
        </Fragment>
      ))}{' '}
      <span class="soft">{notes.filter(Boolean).join(' · ')}</span>{' '}
      {troubled && (
        <Badge tone={pairTone(troubled)}>
          {!troubled.up ? 'link down' : troubled.sheds ? 'congested' : `${percent(troubled.loss)} lost`}
        </Badge>
      )}
    </div>
  );
}

interface RoutesProps {
  cluster: Cluster;
  meeting: Meeting;
  involved: Set<string>;
  chosen: Stream | undefined;
}

function Routes({ cluster, meeting, involved, chosen }: RoutesProps) {
  const boxes = cluster.nodes
    .filter(({ member }) => involved.has(member.name))
    .map((node): Box => {
      const { name, region } = node.member;
      const people = meeting.participants.filter((person) => person.node === name).length;
      const [condition] = conditions(cluster, node);
      return {
        name,
        region,
        line: condition?.label ?? (people > 0 ? count(people, 'person', 'people') : 'only relays'),
        tone: condition?.tone ?? 'good',
        load: node.load,
        href: href('nodes', { node: name }),
        chosen: name === chosen?.node,
      };
    });
  const carried = new Map<string, Set<string>>();
  for (const { name, routes } of chosen ? [chosen] : meeting.streams) {
    for (const ends of routes.flatMap(({ path }) => hopsOf(path))) {
      carried.set(ends.join(), (carried.get(ends.join()) ?? new Set<string>()).add(name));
    }
  }
  const lines = [...carried].map(([ends, { size }]): Line => {
    const [from = '', to = ''] = ends.split(',');
    const link = hop(cluster, from, to);
    const kind = link && pairTone(link) !== 'good' ? pairTone(link) : 'media';
    return { from, to, kind, width: 1.5 + Math.log2(size) / 2, title: `${from} to ${to}: ${count(size, 'stream')}` };
  });
  const owner = chosen && meeting.participants.find(({ id }) => id === ownerOf(chosen));
  return (
    <section class="card figure pinned">
      <div class="heading">
        <h2 class="named">
          {chosen ? `The ${kindOf(chosen)} of` : 'All streams'}
          {owner && <Name text={owner.name || owner.id} />}
        </h2>
        {chosen && <a href={here({ stream: undefined })}>All streams</a>}
      </div>
      <NodeMap label="Map of the routes" boxes={boxes} lines={lines} directed />
      <p class="legend">
        {lines.length > 0
          ? 'Arrows follow the media. Choose a stream to see it alone. Times are round trips.'
          : 'No stream passes between nodes.'}
      </p>
    </section>
  );
}
