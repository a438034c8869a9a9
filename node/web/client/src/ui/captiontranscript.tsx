/** The captions to scroll through, and the settings of the lines. */
import type { ComponentChildren } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { linesShown, setSize, size, SIZES } from '../captions/display';
import { speakerName, type Caption } from '../captions/log';
import { t } from '../settings/language';
import { Button } from './button';
import { CaptionText } from './captionlines';
import { Checkbox } from './checkbox';
import { timeOfDay } from './clock';

/** A reader who is within this many pixels of the end follows new captions. */
const FOLLOW_DISTANCE = 40;
/** So many captions are drawn at first, and with each click for earlier ones. */
const PAGE = 200;
/** A speaker's name is repeated after this long. */
const TURN_TIME = 60_000;

interface Transcript {
  captions: readonly Caption[];
  /** returns the marks beside a speaker's name */
  marks?: (caption: Caption) => ComponentChildren;
}

/** It is no live region: CaptionAnnouncements tells what is new. */
export function Transcript({ captions, marks }: Transcript) {
  const list = useRef<HTMLDivElement>(null);
  /** the first caption that is drawn while the user reads earlier ones; undefined while they follow */
  const [held, setHeld] = useState<string>();
  const start = held === undefined ? captions.length - PAGE : captions.findIndex(({ id }) => id === held);
  const first = Math.max(0, start);
  const drawn = captions.slice(first);
  useLayoutEffect(() => {
    if (held === undefined) list.current?.scrollTo(0, list.current.scrollHeight);
  });
  const scrolled = (): void => {
    const { scrollHeight, scrollTop, clientHeight } = list.current!;
    setHeld(scrollHeight - scrollTop - clientHeight < FOLLOW_DISTANCE ? undefined : drawn[0]?.id);
  };
  return (
    <div
      ref={list}
      class="transcript"
      role="group"
      aria-label={t('Transcript')}
      tabIndex={0}
      data-testid="transcript"
      data-size={size.value}
      onScroll={scrolled}
    >
      {captions.length === 0 && <p class="hint">{t('No captions yet.')}</p>}
      {first > 0 && (
        <Button name="transcript-earlier" onClick={() => setHeld(captions[Math.max(0, first - PAGE)]!.id)}>
          {t('Show earlier captions')}
        </Button>
      )}
      {drawn.map((caption, index) => (
        <div
          key={caption.id}
          data-testid="transcript-entry"
          data-from={caption.from}
          aria-hidden={caption.interim || undefined}
        >
          {beginsTurn(caption, drawn[index - 1]) && (
            <div class="line-head">
              <span class="line-sender">
                <bdi class="line-name">{speakerName(caption)}</bdi>
                {marks?.(caption)}
              </span>
              {caption.typed && <span>{t('typed')}</span>}
              <time>{timeOfDay(caption.time)}</time>
            </div>
          )}
          <CaptionText caption={caption} />
        </div>
      ))}
    </div>
  );
}

function beginsTurn(caption: Caption, before: Caption | undefined): boolean {
  if (!before || before.interim || caption.time.getTime() - before.time.getTime() > TURN_TIME) return true;
  return before.from !== caption.from || before.name !== caption.name || before.typed !== caption.typed;
}

export function DisplaySettings() {
  const id = useId();
  const names = { small: t('Small'), medium: t('Medium'), large: t('Large'), huge: t('Very large') };
  return (
    <>
      <Checkbox name="captions-shown" label={t('Show captions')} on={linesShown} />
      <div>
        <label for={id}>{t('Text size')}</label>
        <select
          id={id}
          data-testid="caption-size"
          value={size.value}
          onChange={({ currentTarget }) => setSize(currentTarget.value)}
        >
          {SIZES.map((one) => (
            <option key={one} value={one}>
              {names[one]}
            </option>
          ))}
        </select>
      </div>
    </>
  );
}
