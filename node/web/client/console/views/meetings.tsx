/** The running meetings of the whole cluster. */
import { useContext } from 'preact/hooks';
import { amend, href, query, type Params } from '../address';
import { get, type Rooms } from '../api';
import { byName, count, titledRoom } from '../format';
import { Absences, Badge, ClusterContext, Filter, matcher, Name, NodeLink, Page, Table } from '../parts';
import { useReading, type Load } from '../reading';

/** A page has up to 1000 rooms. */
const MAX_PAGES = 10;
const MAX_ROWS = 500;
const MAX_NODES = 4;

const loadRooms: Load<Rooms> = async (path, signal) => {
  let all = await get<Rooms>(path, signal);
  for (let pages = 1; all.next && pages < MAX_PAGES; pages++) {
    const page = await get<Rooms>(path + query({ after: all.next }), signal);
    const nodes = all.nodes.map((node) => page.nodes.find((n) => n.name === node.name && n.status !== 'ok') ?? node);
    all = { ...page, rooms: [...all.rooms, ...page.rooms], nodes };
  }
  return all;
};

export function MeetingsView({ params: { q = '', sort = '' } }: { params: Params }) {
  const [reading] = useReading(loadRooms, 'cluster/rooms', 10_000);
  const cluster = useContext(ClusterContext);
  const matches = matcher(q);
  const column = (by: string, label: string, kind?: string) => (
    <th class={kind} aria-sort={sort !== by ? undefined : by ? 'descending' : 'ascending'}>
      <button type="button" onClick={() => amend({ sort: by })}>
        {label}
      </button>
    </th>
  );
  return (
    <Page
      title="Meetings"
      reading={reading}
      controls={<Filter label="Search by room, node, region or participant ID" text={q} />}
    >
      {({ rooms, nodes, next }) => {
        const found = rooms
          .map((room) => ({
            ...room,
            title: titledRoom(room.name, room.title),
            nodes: [...new Set(room.participants.map(({ node }) => node))].toSorted(),
          }))
          .filter((room) =>
            matches([
              room.title,
              ...room.nodes.flatMap((node) => [node, cluster?.byName.get(node)?.member.region ?? '']),
              ...(q.trim().length >= 6 ? room.participants.map(({ id }) => id) : []), // fewer digits are in too many IDs
            ]),
          );
        found.sort((a, b) => byName(a.title, b.title));
        if (sort === 'participants' || sort === 'nodes') found.sort((a, b) => b[sort].length - a[sort].length);
        const people = found.reduce((sum, room) => sum + room.participants.length, 0);
        return (
          <>
            <Absences nodes={nodes} />
            {next && <p class="notice warn">The console reads only the first {count(rooms.length, 'meeting')}.</p>}
            <section class="card">
              <h2 data-testid="found">
                {q && `${found.length} of `}
                {count(rooms.length, 'meeting')}, with {count(people, 'participant')}
              </h2>
              {found.length > 0 && (
                <Table label="Meetings" kind="meetings">
                  <thead>
                    <tr>
                      {column('', 'Room')}
                      {column('participants', 'Participants', 'number')}
                      {column('nodes', 'Nodes')}
                    </tr>
                  </thead>
                  <tbody>
                    {found.slice(0, MAX_ROWS).map((room) => (
                      <tr key={room.name} data-testid="meeting">
                        <th scope="row">
                          <div class="named">
                            <a href={href('meeting', { room: room.name })}>
                              <Name text={room.title} />
                            </a>
                            {room.encrypted && <Badge tone="plain">encrypted</Badge>}
                          </div>
                        </th>
                        <td class="number">{room.participants.length}</td>
                        <td>
                          <div class="nodes">
                            {room.nodes.slice(0, MAX_NODES).map((node) => (
                              <NodeLink key={node} name={node} />
                            ))}
                            {room.nodes.length > MAX_NODES && (
                              <span class="soft">and {room.nodes.length - MAX_NODES} more</span>
                            )}
                          </div>
                        </td>
                      </tr>
                    ))}
                  </tbody>
                </Table>
              )}
              {found.length > MAX_ROWS && <p class="soft">These are the first {MAX_ROWS}. Search to see the others.</p>}
              {found.length === 0 && (
                <p class="soft">
                  A meeting that has ended is among the <a href={href('calls')}>past calls</a>.
                </p>
              )}
            </section>
          </>
        );
      }}
    </Page>
  );
}
