// The list of log lines, newest last. It scrolls with new lines while it is at the bottom, and
// otherwise keeps its position.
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
  /** Whether the log stream is connected. */
  readonly isOpen: boolean;
};

const colours = 6;
/** How close to the bottom counts as being at the bottom, since browsers round scroll positions. */
const near = 24;
/** The number of lines rendered at first. As many are added each time the user scrolls near the top. */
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
    // New lines may arrive between a scroll and its event, so only an upward scroll stops following.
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
  /** The names of all nodes, separated by spaces. A node's position determines its color. */
  readonly order: string;
};

/** A block of lines, memoized so that it is rendered again only when its props change. */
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
