/** The captions of a recording as a list, with a search that jumps to the spoken word. */
import { useMemo, useState } from 'preact/hooks';
import { t } from '../settings/language';
import { duration } from '../ui/duration';
import { label } from '../xmpp/json';
import { Search, type Line, type Match } from './search';

/** A single letter is found thousands of times. */
const MAX_SHOWN_MATCHES = 500;

/** The node writes the name into a voice span, and at the start of a turn also into a span of the class "name". */
export function readLines(track: TextTrack): Line[] {
  return (Array.from(track.cues ?? []) as VTTCue[]).map((cue) => {
    const content = cue.getCueAsHTML();
    content.querySelector('.name')?.remove();
    return {
      start: cue.startTime,
      end: cue.endTime,
      name: label(content.querySelector('span')?.title),
      text: content.textContent ?? '',
    };
  });
}

interface Props {
  readonly lines: readonly Line[];
  /** the index of the line that is being spoken, or -1 */
  readonly current: number;
  readonly onJump: (time: number) => void;
  readonly onDownload: () => void;
}

export function Transcript({ lines, current, onJump, onDownload }: Props) {
  const [query, setQuery] = useState('');
  const [chosen, setChosen] = useState(-1);
  const isSearching = query.trim() !== '';
  const search = useMemo(() => (isSearching ? new Search(lines) : null), [lines, isSearching]);
  const matches = useMemo(() => search?.find(query) ?? [], [search, query]);
  const rows: readonly Match[] = isSearching
    ? matches.slice(0, MAX_SHOWN_MATCHES)
    : lines.map(({ start }, line) => ({ line, from: 0, to: 0, time: start }));
  const choose = (index: number): void => {
    setChosen(index);
    onJump(rows[index]!.time);
  };
  const type = (text: string): void => {
    setQuery(text);
    setChosen(-1);
  };
  const next = (event: Event): void => {
    event.preventDefault();
    if (matches.length > 0) choose((chosen + 1) % rows.length);
  };
  return (
    <div class="spoken">
      <h2 id="spoken">{t('Transcript')}</h2>
      <form role="search" onSubmit={next}>
        <input
          type="search"
          dir="auto"
          data-testid="transcript-search"
          aria-label={t('Search the transcript')}
          placeholder={t('Search the transcript')}
          value={query}
          onInput={(event) => type(event.currentTarget.value)}
        />
        <span role="status" data-testid="transcript-matches">
          {isSearching ? t('Matches: {number}', { number: matches.length }) : ''}
        </span>
        <button type="button" class="secondary" data-testid="download-captions" onClick={onDownload}>
          {t('Download captions')}
        </button>
      </form>
      <ul class="chapters" aria-labelledby="spoken">
        {rows.map(({ line, from, to, time }, index) => {
          const { name, text } = lines[line]!;
          return (
            <li key={index}>
              <button
                type="button"
                data-testid="transcript-line"
                aria-current={isSearching ? index === chosen : line === current}
                onClick={() => choose(index)}
              >
                <time>{duration(Math.floor(time))}</time>
                <span>
                  {name !== '' && (isSearching || name !== lines[line - 1]?.name) && (
                    <bdi>
                      <b>{name}</b>
                    </bdi>
                  )}
                  <bdi>
                    {text.slice(0, from)}
                    {to > from && <mark>{text.slice(from, to)}</mark>}
                    {text.slice(to)}
                  </bdi>
                </span>
              </button>
            </li>
          );
        })}
      </ul>
    </div>
  );
}
