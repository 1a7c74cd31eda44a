// The key tree component. It renders only the visible rows, so a directory with thousands of keys
// costs no more than one screenful. The tree element holds the focus, and identifies its active row
// with `aria-activedescendant`.
import { useComputed, useSignal } from '@preact/signals';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { escapeControls } from '@corral/kit/page';
import { useSize } from '../../common/components.js';
import { now } from '../../common/state.js';
import { formatRemaining } from '../../format/time.js';
import { browserClock } from '../../common/clock.js';
import { basename } from './key-tree.js';
import type { V2KeysModel } from './v2-model.js';
import { findByPrefix, flattenTree, resolveKeyPress } from './rows.js';
import type { Row } from './rows.js';
import { formatPreview } from './value-format.js';

/** In pixels. Must match keys.css. */
const rowHeight = 28;
const flashMs = 1_500;
/** Extra rows rendered above and below the viewport, for fast scrolling. */
const overscanRows = 10;
const typeAheadTimeoutMs = 700;

type TreeViewProps = {
  readonly model: V2KeysModel;
  readonly onError: (error: unknown) => void;
};

export function TreeView({ model, onError }: TreeViewProps) {
  const container = useRef<HTMLDivElement>(null);
  const scrollTop = useSignal(0);
  const height = useSize(container, 'clientHeight', 600);
  const { selected, expanded, includeHidden } = model;
  // Memoized, so that scrolling does not rebuild the rows.
  const rows = useComputed(() =>
    model.revision.value === 0 ? [] : flattenTree(model.tree, expanded.value, includeHidden.value),
  ).value;

  useLayoutEffect(() => {
    const selectedIndex = rows.findIndex(({ key }) => key.path === selected.value);
    if (selectedIndex !== -1 && container.current !== null)
      scrollToRow(container.current, selectedIndex);
    // Scroll only when the selection changes. Do not follow a selected row that moves because other
    // rows are added or removed.
  }, [selected.value]);

  const toggle = (path: string, isExpanded: boolean): void => {
    if (isExpanded) model.collapse(path);
    else model.expand(path).catch(onError);
  };
  const rowsPerPage = Math.max(1, Math.floor(height.value / rowHeight) - 1);
  const onKeyDown = useKeyboardNavigation({ rows, selected, toggle, rowsPerPage });

  const firstIndex = Math.max(0, Math.floor(scrollTop.value / rowHeight) - overscanRows);
  const endIndex = Math.ceil((scrollTop.value + height.value) / rowHeight) + overscanRows;
  const visibleRows = rows.slice(firstIndex, endIndex);
  const activeRow = visibleRows.find(({ key }) => key.path === selected.value);
  return (
    <div
      ref={container}
      class="key-tree"
      role="tree"
      aria-label="Keys"
      tabIndex={0}
      aria-activedescendant={activeRow === undefined ? undefined : rowElementId(activeRow)}
      onScroll={(event) => {
        scrollTop.value = event.currentTarget.scrollTop;
      }}
      onKeyDown={onKeyDown}
    >
      <div role="presentation" style={{ height: `${rows.length * rowHeight}px` }}>
        <div role="presentation" style={{ transform: `translateY(${firstIndex * rowHeight}px)` }}>
          {visibleRows.map((row) => (
            <TreeRow
              key={`${row.key.path} ${model.changeTimes.get(row.key.path) ?? ''}`}
              row={row}
              isSelected={row === activeRow}
              changedAt={model.changeTimes.get(row.key.path)}
              onSelect={() => {
                selected.value = row.key.path;
                if (row.isExpanded !== undefined) toggle(row.key.path, row.isExpanded);
              }}
            />
          ))}
        </div>
      </div>
    </div>
  );
}

type NavigationOptions = {
  readonly rows: readonly Row[];
  readonly selected: V2KeysModel['selected'];
  readonly toggle: (path: string, isExpanded: boolean) => void;
  readonly rowsPerPage: number;
};

function useKeyboardNavigation({
  rows,
  selected,
  toggle,
  rowsPerPage,
}: NavigationOptions): (event: KeyboardEvent) => void {
  const typeAhead = useRef({ text: '', typedAt: 0 });
  return (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey) return;
    const row = rows.find(({ key }) => key.path === selected.value);
    const navigation = resolveKeyPress(event.key, rows, selected.value, rowsPerPage);
    if (navigation !== undefined) {
      if ('go' in navigation) selected.value = navigation.go;
      else if ('open' in navigation) toggle(navigation.open, false);
      else toggle(navigation.close, true);
    } else if (event.key === 'Enter' && row?.isExpanded !== undefined) {
      toggle(row.key.path, row.isExpanded);
    } else if (event.key.length === 1 && event.key !== ' ') {
      const { text, typedAt } = typeAhead.current;
      const isContinuation = event.timeStamp - typedAt < typeAheadTimeoutMs && text !== event.key;
      typeAhead.current = {
        text: isContinuation ? text + event.key : event.key,
        typedAt: event.timeStamp,
      };
      selected.value = findByPrefix(typeAhead.current.text, rows, selected.value) ?? selected.value;
    } else return;
    event.preventDefault();
  };
}

type RowProps = {
  readonly row: Row;
  readonly isSelected: boolean;
  readonly changedAt: number | undefined;
  readonly onSelect: () => void;
};

function TreeRow({ row, isSelected, changedAt = 0, onSelect }: RowProps) {
  const { key, level, position, siblingCount, isExpanded } = row;
  const name = escapeControls(basename(key.path));
  const isRecentlyChanged = browserClock.wallTime() - changedAt < flashMs;
  return (
    <div
      id={rowElementId(row)}
      class={isRecentlyChanged ? 'key-row changed' : 'key-row'}
      role="treeitem"
      aria-level={level}
      aria-posinset={position}
      aria-setsize={siblingCount}
      aria-expanded={isExpanded}
      aria-selected={isSelected}
      style={{ paddingLeft: `${(level - 1) * 1.1 + 0.5}rem` }}
      onClick={onSelect}
    >
      <span class="twist" aria-hidden="true">
        {isExpanded === undefined ? '' : isExpanded ? '▾' : '▸'}
      </span>
      <span class="name">{name}</span>
      {!key.isDirectory && (
        <span class="preview" aria-hidden="true">
          {formatPreview(key.value)}
        </span>
      )}
      {key.expiresAt !== undefined && (
        <span class="rest" aria-hidden="true">
          <Countdown expiresAt={key.expiresAt} />
        </span>
      )}
    </div>
  );
}

/** Call this when the focused element has been removed. */
export function focusTree(): void {
  document.querySelector<HTMLElement>('[role="tree"]')?.focus();
}

/** A separate component, so that only this text re-renders every second. */
export function Countdown({ expiresAt }: { readonly expiresAt: number }) {
  return <>{formatRemaining(expiresAt, now.value)}</>;
}

function rowElementId({ key }: Row): string {
  return `key-${encodeURIComponent(key.path)}`;
}

function scrollToRow(container: HTMLElement, index: number): void {
  const top = index * rowHeight;
  if (top < container.scrollTop) container.scrollTop = top;
  else if (top + rowHeight > container.scrollTop + container.clientHeight) {
    container.scrollTop = top + rowHeight - container.clientHeight;
  }
}
