// The list of log lines, newest last. It scrolls with new lines while it is at the bottom, and
// otherwise keeps its position.
import { useSignal } from '@preact/signals';
import type { ReadonlySignal } from '@preact/signals';
import { useLayoutEffect, useMemo, useRef } from 'preact/hooks';
import { Button, EmptyState } from '../../common/components.js';
import { clusterState } from '../../common/state.js';
import { matchesFilter, lastMatchingBlocks, parseFilter } from './log-buffer.js';
import type { LogBuffer, DisplayLine } from './log-buffer.js';

type LineListProps = {
  readonly lines: ReadonlySignal<LogBuffer>;
  readonly filter: ReadonlySignal<string>;
  readonly isConnected: boolean;
};

const nodeColorCount = 6;
/** How close to the bottom counts as being at the bottom, since browsers round scroll positions. */
const bottomTolerancePx = 24;
/** The number of lines rendered initially, and added each time the user scrolls near the top. */
const linesPerPage = 400;

export function LineList({ lines, filter, isConnected }: LineListProps) {
  const container = useRef<HTMLDivElement>(null);
  const isAtEnd = useSignal(true);
  const lineCount = useSignal(linesPerPage);
  const lastScrollTop = useRef(0);
  const terms = parseFilter(filter.value);
  const blocks = lastMatchingBlocks(lines.value, terms, lineCount.value);
  const onScroll = ({ currentTarget }: { readonly currentTarget: HTMLElement }): void => {
    const { scrollTop, clientHeight, scrollHeight } = currentTarget;
    // Stop auto-scrolling only if the user scrolled up. The list may also be off the bottom because
    // new lines arrived before this event.
    const isUpwards = scrollTop < lastScrollTop.current;
    lastScrollTop.current = scrollTop;
    if (scrollTop + clientHeight > scrollHeight - bottomTolerancePx) {
      isAtEnd.value = true;
      lineCount.value = linesPerPage;
    } else if (isUpwards) isAtEnd.value = false;
    if (!isAtEnd.value && scrollTop < clientHeight) lineCount.value += linesPerPage;
  };
  const scrollToEnd = (): void => {
    if (container.current !== null) container.current.scrollTop = container.current.scrollHeight;
  };
  useLayoutEffect(() => {
    if (isAtEnd.peek()) scrollToEnd();
  }, [lines.value, filter.value]);
  const names = (clusterState.value?.status.nodes ?? []).map(({ name }) => name);
  const nodeOrder = names.join(' ');
  return (
    <div class="log-frame">
      <div
        ref={container}
        class="log-lines"
        role="log"
        aria-label="Log lines"
        aria-live="off"
        tabIndex={0}
        onScroll={onScroll}
      >
        {blocks.length === 0 ? (
          <EmptyState>{getEmptyMessage()}</EmptyState>
        ) : (
          blocks.map((block) => (
            <Block key={block[0]?.id} lines={block} filter={filter.value} nodeOrder={nodeOrder} />
          ))
        )}
      </div>
      {!isAtEnd.value && (
        <div class="to-end">
          <Button onPress={scrollToEnd}>Jump to the latest lines</Button>
        </div>
      )}
    </div>
  );

  function getEmptyMessage(): string {
    if (terms.length > 0 && lines.value.count > 0) return 'No lines contain all of these words.';
    return isConnected ? 'No log lines yet. New lines will appear here.' : 'Waiting for the logs.';
  }
}

type BlockProps = {
  readonly lines: readonly DisplayLine[];
  readonly filter: string;
  /** The names of all nodes, separated by spaces. A node's position determines its color. */
  readonly nodeOrder: string;
};

function Block({ lines, filter, nodeOrder }: BlockProps) {
  return useMemo(() => {
    const terms = parseFilter(filter);
    const names = nodeOrder.split(' ');
    return (
      <div class="log-block">
        {lines
          .filter((line) => matchesFilter(line, terms))
          .map((line) => (
            <Line
              key={line.id}
              line={line}
              colorIndex={names.indexOf(line.node) % nodeColorCount}
            />
          ))}
      </div>
    );
  }, [lines, filter, nodeOrder]);
}

function Line({ line, colorIndex }: { readonly line: DisplayLine; readonly colorIndex: number }) {
  const { node, clock, level, message, facts: fields } = line;
  return (
    <p class={`log-line ${level}`}>
      <span class="clock">{clock}</span> <span class={`node colour-${colorIndex}`}>{node}</span>{' '}
      <span>
        {level !== 'info' && <b class="level">{level}</b>} {message}{' '}
        <span class="about">{fields}</span>
      </span>
    </p>
  );
}
