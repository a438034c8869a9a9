/** What the start page shows, and for whom. */
import { batch, signal } from '@preact/signals';
import type { Account } from '../rooms/account';
import type { Held, Listing } from '../rooms/listing';
import { myRecordings, myRooms } from '../rooms/mine';
import type { OwnedRecording, StoredRoom } from '../rooms/model';
import type { Login } from '../rooms/openid';
import { roomInHash, roomPage } from './addresses';

export class HomeState {
  /** the ID of the room whose page is open, '' for the overview */
  readonly room = signal('');
  /** of the overview */
  readonly lists = signal<{ rooms: Listing<StoredRoom>; recordings: Listing<OwnedRecording> } | null>(null);
  readonly mayCreate = signal(false);
  /** A room that was just made. Its page must open even at a node that has not heard of it, or if storage is blocked. */
  made: Held<StoredRoom> | null = null;

  constructor(
    readonly account: Account,
    readonly login: Login,
  ) {}

  start(): void {
    this.account.api.subscribe(() => this.#show());
    addEventListener('hashchange', () => this.#show());
    addEventListener('storage', () => void this.account.follow());
    // A meeting may have changed everything while the page was in the back/forward cache.
    addEventListener('pageshow', ({ persisted }) => persisted && location.reload());
  }

  openMade(room: Held<StoredRoom>): void {
    this.made = room;
    location.hash = roomPage(room.item.id);
  }

  #show(): void {
    const api = this.account.api.peek();
    const room = roomInHash(location.hash);
    const lists = room === '' ? { rooms: myRooms(api, (may) => api === this.account.api.peek() && (this.mayCreate.value = may)), recordings: myRecordings(api) } : null;
    batch(() => {
      void lists?.rooms.load();
      void lists?.recordings.load();
      this.room.value = room;
      this.lists.value = lists;
    });
  }
}
