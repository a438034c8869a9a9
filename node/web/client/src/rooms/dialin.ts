/** Telephone numbers, and the PIN that leads a caller to a room. */
import { list, record } from '../xmpp/json';
import { readDialIn, type DialIn } from './model';

/** Asks the two services that a node has for Jitsi Meet. @param folder of the node's routes @param room its JID */
export async function fetchDialIn(folder: URL, room: string): Promise<DialIn | null> {
  const get = async (path: string): Promise<unknown> => (await fetch(new URL(`api/v1/dial-in/${path}`, folder))).json();
  const [numbers, code] = await Promise.all([get('numbers'), get(`pin?conference=${encodeURIComponent(room)}`)]);
  return readDialIn({
    pin: String(record(code)['id']),
    numbers: list(numbers).map((one) => ({
      country: record(one)['countryCode'],
      number: record(one)['formattedNumber'],
    })),
  });
}

/** Returns the index of the number that suits best. @param languages the browser's, the preferred first */
export function nearestNumber({ numbers }: DialIn, languages: readonly string[]): number {
  const regionOf = (tag: string): string | undefined => {
    try {
      return new Intl.Locale(tag).maximize().region;
    } catch {
      return undefined;
    }
  };
  const indexes = languages.map(regionOf).map((region) => numbers.findIndex(({ country }) => country === region));
  return indexes.find((index) => index >= 0) ?? 0;
}

/** Returns a link that dials the number, and the PIN after a pause. */
export function callLink(number: string, pin: string): string {
  return `tel:${number.replace('(0)', '').replace(/[^\d+]/g, '')},,${pin}%23`;
}

export function groupedPin(pin: string): string {
  return `${pin.replace(/^(\d{3})(\d{3})/, '$1 $2 ')}#`;
}
