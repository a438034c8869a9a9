/** The parts of the start page that need the node's API. They are loaded on demand, which keeps them out of a meeting's first load. */
import { Account } from '../rooms/account';
import { Api } from '../rooms/api';
import { followLoginHop, readLogin, takeWayBack } from '../rooms/openid';
import { isOwnLogin } from '../settings/token';
import { Problem } from '../ui/problem';
import type { Parts } from '../ui/start';
import { AccountBar } from './accountbar';
import { CreateRoom } from './createroom';
import { Overview } from './overview';
import { RoomPage } from './roompage';
import { HomeState } from './state';

/** @param token of the link, '' for none @returns null if the browser goes on to another page */
export async function openHome(token: string): Promise<Parts | null> {
  const login = readLogin();
  if (followLoginHop(login)) return null;
  const wayBack = takeWayBack(login.folder);
  const account = new Account(new Api(login.folder), token, isOwnLogin(token));
  await account.check();
  if (token !== '' && wayBack !== '') {
    if (new URL(wayBack).pathname !== location.pathname) {
      location.replace(wayBack);
      return null;
    }
    history.replaceState(history.state, '', wayBack);
  }
  const home = new HomeState(account, login);
  home.start();
  return {
    account: () => <AccountBar account={account} login={login} />,
    problem: () => <Problem text={account.problem.value} />,
    create: () => home.mayCreate.value && <CreateRoom home={home} />,
    lists: () => home.lists.value && <Overview home={home} {...home.lists.value} />,
    page: () => home.room.value !== '' && <RoomPage key={home.room.value} home={home} id={home.room.value} />,
  };
}
