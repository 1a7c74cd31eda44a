// The lines, the newest at the end. It follows them while one looks at the end, and stays where one reads otherwise.
import { useSignal } from '@preact/signals';
import type { ReadonlySignal } from '@preact/signals';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { Button, Empty } from '../../common/pieces.js';
import { standing } from '../../common/state.js';
import { fits, lastOf, wordsOf } from './lines.js';
import type { Lines, ShownLine } from './lines.js';

type ListProps = {
  readonly lines: ReadonlySignal<Lines>;
  readonly filter: ReadonlySignal<string>;
  /** Lines would come if there were any. */
  readonly isOpen: boolean;
};

const colours = 6;
/** Pixels; a browser rounds. */
const near = 24;
/** So many lines are drawn at the end; each time one reads up to the first, as many more. */
const step = 400;

export function LineList({ lines, filter, isOpen }: ListProps) {
  const box = useRef<HTMLDivElement>(null);
  const isAtEnd = useSignal(true);
  const count = useSignal(step);
  const lastTop = useRef(0);
  const words = wordsOf(filter.value);
  const blocks = lastOf(lines.value, words, count.value);
  const look = ({ currentTarget }: { readonly currentTarget: HTMLElement }): void => {
    const { scrollTop, clientHeight, scrollHeight } = currentTarget;
    // New lines may have come between a scroll and its event: only one upwards leaves the end.
    const isUpwards = scrollTop < lastTop.current;
    lastTop.current = scrollTop;
    if (scrollTop + clientHeight > scrollHeight - near) {
      isAtEnd.value = true;
      count.value = step;
    } else if (isUpwards) isAtEnd.value = false;
    if (!isAtEnd.value && scrollTop < clientHeight) count.value += step;
  };
  const toEnd = (): void => {
    if (box.current !== null) box.current.scrollTop = box.current.scrollHeight;
  };
  useLayoutEffect(() => {
    if (isAtEnd.peek()) toEnd();
  }, [lines.value, filter.value]);
  const names = (standing.value?.status.nodes ?? []).map(({ name }) => name);
  const order = names.join(' ');
  return (
    <div class="log-frame">
      <div
        ref={box}
        class="log-lines"
        role="log"
        aria-label="Log lines"
        aria-live="off"
        tabIndex={0}
        onScroll={look}
      >
        {blocks.length === 0 ? (
          <Empty>{whyEmpty()}</Empty>
        ) : (
          blocks.map((block) => (
            <Block key={block[0]?.id} lines={block} filter={filter.value} order={order} />
          ))
        )}
      </div>
      {!isAtEnd.value && (
        <div class="to-end">
          <Button onPress={toEnd}>Jump to the latest lines</Button>
        </div>
      )}
    </div>
  );

  function whyEmpty(): string {
    if (words.length > 0 && lines.value.count > 0) return 'No lines contain all of these words.';
    return isOpen
      ? 'No log lines in the last ten minutes. New lines will appear here.'
      : 'Waiting for the logs.';
  }
}

type BlockProps = {
  readonly lines: readonly ShownLine[];
  readonly filter: string;
  /** All nodes, with blanks between them. */
  readonly order: string;
};

/** Drawn again only when it gets other lines. */
function Block({ lines, filter, order }: BlockProps) {
  return useMemo(() => {
    const words = wordsOf(filter);
    const names = order.split(' ');
    return (
      <div class="log-block">
        {lines
          .filter((line) => fits(line, words))
          .map((line) => (
            <Line key={line.id} line={line} colour={names.indexOf(line.node) % colours} />
          ))}
      </div>
    );
  }, [lines, filter, order]);
}

function Line({ line, colour }: { readonly line: ShownLine; readonly colour: number }) {
  const { node, clock, level, message, facts } = line;
  return (
    <p class={`log-line ${level}`}>
      <span class="clock">{clock}</span> <span class={`node colour-${colour}`}>{node}</span>{' '}
      <span>
        {level !== 'info' && <b class="level">{level}</b>} {message}{' '}
        <span class="about">{facts}</span>
      </span>
    </p>
  );
}
